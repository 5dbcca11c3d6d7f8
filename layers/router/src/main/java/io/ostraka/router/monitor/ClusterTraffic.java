package io.ostraka.router.monitor;

import io.ostraka.command.dispatch.Fields;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Builds the reply of {@code clusterTraffic} from the records of all routers. */
@NullMarked
record ClusterTraffic(long seconds, boolean local, boolean history) {
    private static final int INTERVALS = 60;

    /** The current second is not in the history yet. */
    private static final long DELAY_MILLIS = 1_200;

    static ClusterTraffic parse(Fields fields) {
        return new ClusterTraffic(
                MonitorCommands.seconds("clusterTraffic", fields),
                fields.bool("local", false),
                fields.bool("history", false));
    }

    Document build(TrafficRecorder recorder, ClusterProbe probe, String self) {
        long step = seconds * 1_000 / INTERVALS;
        long start = recorder.millis() - DELAY_MILLIS - step * INTERVALS;
        long end = probe.services.clock().wallMillis() - DELAY_MILLIS;
        Document own = new Document("reads", recorder.reads.histograms(start, step, INTERVALS))
                .append("writes", recorder.writes.histograms(start, step, INTERVALS))
                .append("shapes", recorder.costs.shapes(history));
        if (local) {
            return own;
        }
        List<String> others = probe.otherRouters(self);
        Document request =
                new Document("clusterTraffic", 1).append("seconds", seconds).append("local", true);
        if (history) {
            request.append("history", true);
        }
        List<Optional<BsonDocument>> replies = probe.parallel(others, router -> probe.call(router, "admin", request));
        List<BsonDocument> all = Stream.concat(
                        Stream.of(own.toBsonDocument()), replies.stream().flatMap(Optional::stream))
                .toList();
        Document reply = history
                ? new Document("historyStart", new BsonDateTime(end - QueryCosts.GENERATION_MILLIS))
                : new Document();
        return reply.append("start", new BsonDateTime(end - step * INTERVALS))
                .append("end", new BsonDateTime(end))
                .append("reads", series(all, "reads", step))
                .append("writes", series(all, "writes", step))
                .append(
                        "shapes",
                        MonitorCommands.costliest(all.stream()
                                .flatMap(router -> Replies.list(router, "shapes").stream())
                                .toList()))
                .append(
                        "missingRouters",
                        IntStream.range(0, others.size())
                                .filter(i -> replies.get(i).isEmpty())
                                .mapToObj(others::get)
                                .toList());
    }

    private static Document series(List<BsonDocument> routers, String kind, long stepMillis) {
        double[][] merged = new double[INTERVALS][LatencyHistory.BUCKETS];
        for (BsonDocument router : routers) {
            for (int i = 0; i < INTERVALS; i++) {
                BsonArray counts = router.getArray(kind).get(i).asArray();
                double[] total = merged[i];
                Arrays.setAll(
                        total,
                        bucket -> total[bucket] + counts.get(bucket).asNumber().doubleValue());
            }
        }
        return new Document(
                        "perSecond",
                        Arrays.stream(merged)
                                .map(counts -> Arrays.stream(counts).sum() * 1_000 / stepMillis)
                                .toList())
                .append(
                        "p50Micros",
                        Arrays.stream(merged)
                                .map(counts -> LatencyHistory.quantile(counts, 0.5))
                                .toList())
                .append(
                        "p99Micros",
                        Arrays.stream(merged)
                                .map(counts -> LatencyHistory.quantile(counts, 0.99))
                                .toList());
    }
}
