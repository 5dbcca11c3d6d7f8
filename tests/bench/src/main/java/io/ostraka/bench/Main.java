package io.ostraka.bench;

import io.ostraka.bench.compare.CompareCommand;
import io.ostraka.bench.compare.HeadlineBench;
import io.ostraka.bench.compare.OutagesBench;
import io.ostraka.bench.floor.RocksFloor;
import io.ostraka.bench.lab.LabBench;
import io.ostraka.bench.load.LoadCommand;
import io.ostraka.bench.micro.RoutingMemory;
import io.ostraka.bench.moves.DrainBench;
import io.ostraka.bench.moves.MovesBench;
import io.ostraka.bench.moves.ReshardBench;
import io.ostraka.bench.network.NetworkBench;
import io.ostraka.bench.processes.BackupBench;
import io.ostraka.bench.processes.GlobalIndexBench;
import io.ostraka.bench.processes.HedgingBench;
import io.ostraka.bench.processes.HotShardBench;
import io.ostraka.bench.processes.SamplingBench;
import io.ostraka.bench.processes.SecurityBench;
import io.ostraka.bench.processes.SyncBench;
import io.ostraka.bench.processes.TransactionBench;
import io.ostraka.bench.replication.ReplicationBench;
import io.ostraka.bench.scale.ChunkCountBench;
import io.ostraka.bench.scale.ScaleBench;
import io.ostraka.bench.scale.ShardCountBench;
import io.ostraka.bench.size.SeriesBench;
import io.ostraka.bench.size.SizeBench;
import io.ostraka.bench.size.UndoBench;
import io.ostraka.bench.soak.SoakBench;
import io.ostraka.bench.stream.StreamLatency;
import io.ostraka.bench.stream.WatchersBench;
import java.nio.file.Path;
import java.util.Arrays;

/** {@code ./ostraka bench}. */
public final class Main {
    private static final String HELP = """
            Usage: ostraka bench headline DIR           the README's figures beside the MongoDB in DIR, as a table and a plot
                   ostraka bench load [OPTION ...]      load over the official Java driver; --help lists the options
                   ostraka bench compare DIR [SHAPE [ORDERS [PATTERN]]]  48 workloads beside the MongoDB in DIR; SHAPE is member, replicas, shards, or insertion for shards in that layout
                   ostraka bench concurrent DIR [SHAPE [ORDERS [WARM_UP]]]  single operations from 16 threads beside MongoDB
                   ostraka bench generated DIR [SHAPE [DOCUMENTS [SEED...]]]  random schemas and queries, beside MongoDB
                   ostraka bench standard DIR [SHAPE [RECORDS [SECONDS]]]  YCSB A to F and a TPC-C style mix, beside MongoDB
                   ostraka bench outages DIR [SEED ...]  a bystander during five kinds of overload, beside MongoDB or another release
                   ostraka bench scripts DIR [SHAPE [ORDERS [PATTERN]]]  $where, $function, $accumulator and mapReduce, beside MongoDB
                   ostraka bench rebalance DIR [shards ORDERS]  migration and resharding beside MongoDB
                   ostraka bench size DIR [CASE ...]   uncached (beside MongoDB), files, collections, apply, expiry, failover, stepdown, cold-stepdown, after-load
                   ostraka bench size DIR add|grow [NAME=VALUE ...]   add a shard, or go from three to six and back
                   ostraka bench size DIR spread [NAME=VALUE ...]     spread and reshard a collection that was loaded unsharded
                   ostraka bench size DIR tenants [NAME=VALUE ...]    uncached reads by shard key, after a load
                   ostraka bench undo CASE [NAME=VALUE ...]   ostraka undo: tenant, whole, or the cost of history
                   ostraka bench series DIR [NAME=VALUE ...]  time series beside the MongoDB in DIR: disk, inserts, dashboards
                   ostraka bench search DIR [OPTION ...]  vector search beside pgvector; DIR keeps the downloads
                   ostraka bench rocks [SECONDS]        RocksDB alone: the limit of the storage
                   ostraka bench replication [SECONDS]  inserts in one process: one member, one on Raft, three
                   ostraka bench reshard [MB]           a collection gets another key and back, under a writer
                   ostraka bench moves [MEMBERS [PART]] a chunk of 128 MB to and fro, and splits; members of each shard
                   ostraka bench drain [MB]             a shard that holds everything, much of it one chunk, is removed
                   ostraka bench transactions DIR [WARM_UP [WORKLOAD ...]]  transfers and ordered inserts beside the MongoDB in DIR
                   ostraka bench security [DIR]        the cost of access control and TLS, here or on the MongoDB in DIR
                   ostraka bench backup DIR [MB]  backup and restore beside the database tools in DIR
                   ostraka bench backup-s3 [MB [ROUNDS]]  backup to SeaweedFS beside backup to a directory
                   ostraka bench sync DIR [MB [SECONDS]]  a live move from the MongoDB in DIR, beside its database tools
                   ostraka bench network MS MBIT LOSS [DIR]  a cluster across slow links, or the MongoDB in DIR; needs root
                   ostraka bench shards [COUNT ...]    CPU time and messages of each role, from 1 to 50 shards
                   ostraka bench chunks [COUNT]        snapshot reads, migrations, zones and a resharding with 800 and 64,000 chunks
                   ostraka bench soak [MINUTES [DIR]]  checked load with kills, migrations and backups; plots resource use
                   ostraka bench hot-shard [DIR]       load on 5% of the keys: shares and bytes moved, beside the MongoDB in DIR
                   ostraka bench global [DIR]          global indexes and colocated joins on 12 shards, beside the MongoDB in DIR
                   ostraka bench hedging               read p99 with one slow secondary
                   ostraka bench streams [INSERTS]      how soon change streams tell of a write
                   ostraka bench watchers [DIR] [NAME=VALUE ...]  CPU time per insert beside 1,000 change streams, and beside the MongoDB in DIR
                   ostraka bench lab [DOCUMENTS]        the shard key lab ranks 20 keys
                   ostraka bench lab-database [N]       the lab plans N collections in a 1 GB heap
                   ostraka bench lab-file [MB]          the lab streams a large file in a 1 GB heap
                   ostraka bench sampling [PAIRS]       the cost of query sampling and key sampling
                   ostraka bench micro [JMH OPTION ...] JMH over the hot parts; -l lists them
                   ostraka bench routing-memory         heap of a routing table of a million chunks
                   ostraka bench scale                  a million chunks on a thousand shards: loads, refreshes, plans
            """;

    private Main() {}

    public static void main(String[] arguments) throws Exception {
        String what = arguments.length == 0 ? "help" : arguments[0];
        String[] rest = Arrays.copyOfRange(arguments, Math.min(1, arguments.length), arguments.length);
        switch (what) {
            case "headline" -> HeadlineBench.run(Arrays.asList(rest));
            case "load" -> System.exit(LoadCommand.run(rest));
            case "rocks" -> RocksFloor.run(rest.length == 0 ? 3 : Integer.parseInt(rest[0]));
            case "replication" -> ReplicationBench.run(rest.length == 0 ? 3 : Integer.parseInt(rest[0]));
            case "reshard" -> ReshardBench.run(rest.length == 0 ? 200 : Integer.parseInt(rest[0]));
            case "moves" ->
                MovesBench.run(rest.length == 0 ? 1 : Integer.parseInt(rest[0]), rest.length < 2 ? "all" : rest[1]);
            case "drain" -> DrainBench.run(rest.length == 0 ? 1_000 : Integer.parseInt(rest[0]));
            case "streams" -> StreamLatency.run(rest.length == 0 ? 500 : Integer.parseInt(rest[0]));
            case "watchers" -> WatchersBench.run(Arrays.asList(rest));
            case "micro" -> org.openjdk.jmh.Main.main(rest);
            case "routing-memory" -> RoutingMemory.run();
            case "transactions" -> TransactionBench.run(Arrays.asList(rest));
            case "security" -> SecurityBench.run(Arrays.stream(rest).findFirst().map(Path::of));
            case "outages" -> OutagesBench.run(Arrays.asList(rest));
            case "compare", "concurrent", "rebalance", "generated", "standard", "scripts" ->
                CompareCommand.run(what, Arrays.asList(rest));
            case "backup-s3" -> BackupBench.runS3(Arrays.asList(rest));
            case "backup" -> BackupBench.run(Arrays.asList(rest));
            case "sync" -> SyncBench.run(Arrays.asList(rest));
            case "network" -> NetworkBench.run(Arrays.asList(rest));
            case "shards" -> ShardCountBench.run(Arrays.asList(rest));
            case "size" -> SizeBench.run(Arrays.asList(rest));
            case "undo" -> UndoBench.run(Arrays.asList(rest));
            case "series" -> SeriesBench.run(Arrays.asList(rest));
            case "soak" -> SoakBench.run(Arrays.asList(rest));
            case "hot-shard" ->
                HotShardBench.run(Arrays.stream(rest).findFirst().map(Path::of));
            case "global" ->
                GlobalIndexBench.run(Arrays.stream(rest).findFirst().map(Path::of));
            case "hedging" -> HedgingBench.run();
            case "chunks" -> ChunkCountBench.run(rest.length == 0 ? 64_000 : Integer.parseInt(rest[0]));
            case "scale" -> ScaleBench.run();
            case "lab" -> LabBench.candidates(rest.length == 0 ? 100_000 : Integer.parseInt(rest[0]));
            case "lab-database" -> LabBench.database(rest.length == 0 ? 30 : Integer.parseInt(rest[0]));
            case "lab-file" -> LabBench.largeFile(rest.length == 0 ? 10_240 : Integer.parseInt(rest[0]));
            case "sampling" -> SamplingBench.run(Arrays.asList(rest));
            default -> System.out.print(HELP);
        }
    }
}
