package io.ostraka.bench;

import io.ostraka.bench.compare.BroadcastBench;
import io.ostraka.bench.compare.CompareCommand;
import io.ostraka.bench.compare.FeatureBench;
import io.ostraka.bench.compare.GrowthBench;
import io.ostraka.bench.compare.OutagesBench;
import io.ostraka.bench.compare.UniqueIdsBench;
import io.ostraka.bench.scale.ChunkCountBench;
import io.ostraka.bench.size.HostsBench;
import io.ostraka.bench.size.SeriesBench;
import io.ostraka.bench.size.SizeBench;
import io.ostraka.bench.size.UndoBench;
import io.ostraka.bench.soak.SoakBench;
import io.ostraka.bench.stream.WatchersBench;
import java.util.Arrays;
import java.util.List;
import org.slf4j.LoggerFactory;

/** {@code ./ostraka bench}. */
public final class Main {
    private static final String HELP = """
            Usage: ostraka bench all DIR [PATTERN] [OPTION ...]  every feature beside the MongoDB in DIR, worst first; see all --help
                   ostraka bench growth DIR [OPTION ...]  random requests whose input grows by ten, beside MongoDB; see growth --help
                   ostraka bench hosts DIR [RUNS [SECONDS]]  three hosts beside the 15 processes of the MongoDB in DIR: a mix, each kind of request, TLS, idle CPU time, memory, the loss of a host
                   ostraka bench concurrent DIR [SHAPE [ORDERS [WARM_UP]]]  single operations from 16 threads beside MongoDB; SHAPE is member, replicas, shards, or insertion for shards in that layout
                   ostraka bench generated DIR [SHAPE [DOCUMENTS [SEED...]]]  random schemas and queries, beside MongoDB
                   ostraka bench pipelines DIR [SHAPE [DOCUMENTS [SEED...]]]  CPU time of random pipelines, beside MongoDB
                   ostraka bench standard DIR [SHAPE [RECORDS [SECONDS]]]  YCSB A to F and a TPC-C style mix, beside MongoDB
                   ostraka bench broadcast DIR [ROUNDS [CASES]]  requests for all shards, alone and beside writes, beside MongoDB or another release
                   ostraka bench ids [SECONDS [CLIENTS [BATCH ...]]]  inserts of string _ids beside inserts of ObjectIds, on three shards
                   ostraka bench outages DIR [hosts] [SEED ...]  a bystander during five kinds of overload, beside MongoDB or another release
                   ostraka bench size DIR [CASE ...]   uncached, apply, stepdown, cold-stepdown, after-load
                   ostraka bench size DIR add [NAME=VALUE ...]        add a shard
                   ostraka bench size DIR spread [NAME=VALUE ...]     spread and reshard a collection that was loaded unsharded
                   ostraka bench size DIR tenants [NAME=VALUE ...]    uncached reads by shard key, after a load
                   ostraka bench undo CASE [NAME=VALUE ...]   ostraka undo: tenant, list, or the cost of history
                   ostraka bench series DIR [NAME=VALUE ...]  time series beside the MongoDB in DIR: disk, inserts, dashboards
                   ostraka bench search DIR --text [OPTION ...]  text search beside PostgreSQL; DIR keeps the downloads
                   ostraka bench chunks [COUNT]        snapshot reads, migrations, zones and a resharding with 800 and 64,000 chunks
                   ostraka bench soak [MINUTES [DIR]]  checked load on three hosts, with kills, overload, a backup and an undo; plots resource use
                   ostraka bench watchers [DIR] [NAME=VALUE ...]  CPU time per insert beside 1,000 change streams, and beside the MongoDB in DIR
            """;

    private Main() {}

    public static void main(String[] arguments) throws Exception {
        String what = arguments.length == 0 ? "help" : arguments[0];
        List<String> rest = Arrays.stream(arguments).skip(1).toList();
        // The driver logs every command by default, which would dominate the measurements.
        ((ch.qos.logback.classic.Logger) LoggerFactory.getLogger("ROOT")).setLevel(ch.qos.logback.classic.Level.OFF);
        switch (what) {
            case "all" -> System.exit(FeatureBench.run(rest));
            case "growth" -> System.exit(GrowthBench.run(rest));
            case "concurrent", "generated", "pipelines", "standard" -> CompareCommand.run(what, rest);
            case "broadcast" -> BroadcastBench.run(rest);
            case "hosts" -> HostsBench.run(rest);
            case "ids" -> UniqueIdsBench.run(rest);
            case "outages" -> OutagesBench.run(rest);
            case "size" -> SizeBench.run(rest);
            case "undo" -> UndoBench.run(rest);
            case "series" -> SeriesBench.run(rest);
            case "watchers" -> WatchersBench.run(rest);
            case "chunks" -> ChunkCountBench.run(rest.isEmpty() ? 64_000 : Integer.parseInt(rest.getFirst()));
            case "soak" -> SoakBench.run(rest);
            case "help", "--help" -> System.out.print(HELP);
            default -> {
                System.err.print("Unknown benchmark '" + what + "'.\n" + HELP);
                System.exit(2);
            }
        }
    }
}
