package io.ostraka.bench.size;

import com.mongodb.client.model.UpdateOneModel;
import com.mongodb.client.model.Updates;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Measures the apply thread's share of a bulk insert, and a failover after sustained updates, on three members. */
@NullMarked
final class ReplicationCases {
    private static final int WARM_UP_EVENTS = 200_000;
    private static final int EVENTS = 1_000_000;

    private ReplicationCases() {}

    static void applyShare() throws IOException {
        try (Server a = SizeBench.large(0);
                Server b = SizeBench.large(1);
                Server c = SizeBench.large(2)) {
            Server primary = prepare(a, b, c);
            Events.load(primary.collection("events"), 0, WARM_UP_EVENTS);
            Map<String, Long> before = primary.threadMillis();
            long start = primary.cpuMillis();
            Events.load(primary.collection("events"), WARM_UP_EVENTS, EVENTS);
            primary.awaitIdle();
            Map<String, Long> spent = primary.threadMillis();
            spent.replaceAll((thread, millis) -> millis - before.getOrDefault(thread, 0L));
            long total = primary.cpuMillis() - start - sum(spent, "Compiler");
            long apply = sum(spent, primary.threadId("StateMachineUpdater") + " (");

            SizeBench.print(
                    "The apply thread takes %.1f microseconds per event, %.1f%% of the primary's CPU time without the JIT compiler",
                    apply * 1e3 / (EVENTS - WARM_UP_EVENTS), 100.0 * apply / total);
        }
    }

    private static long sum(Map<String, Long> threads, String name) {
        return threads.entrySet().stream()
                .filter(thread -> thread.getKey().contains(name))
                .mapToLong(Map.Entry::getValue)
                .sum();
    }

    static void failover() throws IOException {
        String[] cache = {"--wiredTigerCacheSizeGB", "0.15"};
        try (Server a = SizeBench.ostraka(0, cache);
                Server b = SizeBench.ostraka(1, cache);
                Server c = SizeBench.ostraka(2, cache);
                PageCacheEvictor _ = new PageCacheEvictor(a, b, c)) {
            Server primary = prepare(a, b, c);
            Events.load(primary.collection("events"), 0, EVENTS);
            int batch = 50;
            Clients.Result updates = Clients.run(
                    16,
                    600,
                    1,
                    random -> primary.collection("events")
                            .bulkWrite(random.longs(batch, 0, EVENTS)
                                    .mapToObj(number -> new UpdateOneModel<BsonDocument>(
                                            Events.key(number), Updates.inc("views", 1)))
                                    .toList()));
            long start = System.nanoTime();
            primary.kill();
            List<Server> survivors =
                    Stream.of(a, b, c).filter(server -> !server.equals(primary)).toList();
            Events.update(awaitPrimary(survivors).collection("events"), 0);
            SizeBench.print(
                    "After ten minutes at %.0f updates a second, the first write succeeds %.1f s after the primary is killed",
                    updates.perSecond() * batch, SizeBench.secondsSince(start));
        }
    }

    private static Server prepare(Server a, Server b, Server c) {
        a.initiate(b, c);
        Server primary = awaitPrimary(List.of(a, b, c));
        Events.createIndexes(primary.collection("events"));
        return primary;
    }

    private static Server awaitPrimary(List<Server> servers) {
        SizeBench.await(() -> servers.stream().anyMatch(Server::isPrimary));
        return servers.stream().filter(Server::isPrimary).findFirst().orElseThrow();
    }
}
