package io.ostraka.console;

import io.ostraka.command.admin.MonitoredProcess;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Converts {@code serverStatus} and {@code replSetGetStatus} to metrics. Single use. */
@NullMarked
final class StatusScrape {
    /** Buckets end at the powers of two from 32 µs to 33 s, which are also bounds of the server's histogram. */
    private static final int FIRST_EXPONENT = 5;

    private static final int FINITE_BUCKETS = 21;

    private final List<StatusMetric> definitions;
    private final Map<String, CounterSnapshot.Builder> counters = new HashMap<>();
    private final Map<String, GaugeSnapshot.Builder> gauges = new HashMap<>();
    private final HistogramSnapshot.Builder latencies =
            HistogramSnapshot.builder().name("ostraka_request_duration_seconds").help("Command latency");

    StatusScrape(List<StatusMetric> definitions) {
        this.definitions = definitions;
    }

    MetricSnapshots collect(List<MonitoredProcess> processes) {
        processes.forEach(this::addProcess);
        MetricSnapshots.Builder all = MetricSnapshots.builder().metricSnapshot(latencies.build());
        counters.values().forEach(counter -> all.metricSnapshot(counter.build()));
        gauges.values().forEach(gauge -> all.metricSnapshot(gauge.build()));
        return all.build();
    }

    private void addProcess(MonitoredProcess process) {
        BsonDocument status = process.inspect(
                new Document("serverStatus", 1).append("opLatencies", new Document("histograms", true)));
        if (status.isEmpty()) {
            return;
        }
        Labels labels = Labels.of(
                "process",
                process.address(),
                "role",
                process.role(),
                "replica_set",
                status.getDocument("repl", new BsonDocument())
                        .getString("setName", new BsonString(""))
                        .getValue());
        definitions.forEach(metric ->
                metric.read(status, labels, (series, value) -> add(metric.name(), metric.help(), series, value)));
        add(
                "build_version",
                "Always 1; the label holds the version",
                labels.add(
                        "version",
                        status.getDocument("ostraka").getString("version").getValue()),
                1);
        status.getDocument("directShardAccess", new BsonDocument())
                .getArray("clients", new BsonArray())
                .forEach(client -> addDirectClient(client.asDocument(), labels));
        for (String kind : List.of("reads", "writes", "commands")) {
            addLatencies(status.getDocument("opLatencies").getDocument(kind), labels.add("kind", kind));
        }
        BsonDocument replication =
                process.isRouter() ? new BsonDocument() : process.inspect(new Document("replSetGetStatus", 1));
        if (!replication.isEmpty()) {
            addReplication(replication, labels);
        }
    }

    private void addDirectClient(BsonDocument client, Labels process) {
        Labels labels = process.add("address", client.getString("address").getValue())
                .add("app_name", client.getString("appName").getValue());
        for (String kind : List.of("reads", "writes", "rejected")) {
            add(
                    "direct_shard_requests_total",
                    "Requests that bypassed the routers, by `address`, `app_name` and `kind`: reads, writes, and those of them that were rejected",
                    labels.add("kind", kind),
                    client.getNumber(kind).doubleValue());
        }
    }

    private void addReplication(BsonDocument status, Labels labels) {
        List<BsonDocument> members =
                status.getArray("members").stream().map(BsonValue::asDocument).toList();
        add(
                "replication_term",
                "The election term",
                labels,
                status.getNumber("term").doubleValue());
        add("replication_unreachable_members", "Members that this one cannot reach", labels, (double) members.stream()
                .filter(member -> member.getNumber("health").intValue() == 0)
                .count());
        long applied =
                status.getDocument("optimes").getDateTime("lastAppliedWallTime").getValue();
        members.stream()
                .filter(member -> member.getString("stateStr").getValue().equals("PRIMARY"))
                .findFirst()
                .ifPresent(primary -> add(
                        "replication_lag_seconds",
                        "Time between the last writes of the primary and this member",
                        labels,
                        Math.max(0, primary.getDateTime("optimeDate").getValue() - applied) / 1e3));
    }

    private void addLatencies(BsonDocument histogram, Labels labels) {
        double[] bounds = new double[FINITE_BUCKETS + 1];
        Arrays.setAll(
                bounds,
                i -> i == FINITE_BUCKETS ? Double.POSITIVE_INFINITY : Math.scalb(1.0, FIRST_EXPONENT + i) / 1e6);
        long[] counts = new long[bounds.length];
        for (BsonValue bucket : histogram.getArray("histogram")) {
            int exponent = Long.SIZE
                    - Long.numberOfLeadingZeros(
                            bucket.asDocument().getInt64("micros").getValue());
            counts[Math.clamp((long) exponent - FIRST_EXPONENT, 0, FINITE_BUCKETS)] +=
                    bucket.asDocument().getInt64("count").getValue();
        }
        latencies.dataPoint(HistogramSnapshot.HistogramDataPointSnapshot.builder()
                .labels(labels)
                .classicHistogramBuckets(ClassicHistogramBuckets.of(bounds, counts))
                .sum(histogram.getNumber("latency").doubleValue() / 1e6)
                .build());
    }

    private void add(String name, String help, Labels labels, double value) {
        if (name.endsWith("_total")) {
            counters.computeIfAbsent(
                            name,
                            _ -> CounterSnapshot.builder()
                                    .name("ostraka_" + name.replaceFirst("_total$", ""))
                                    .help(help))
                    .dataPoint(CounterSnapshot.CounterDataPointSnapshot.builder()
                            .labels(labels)
                            .value(value)
                            .build());
        } else {
            gauges.computeIfAbsent(
                            name,
                            _ -> GaugeSnapshot.builder().name("ostraka_" + name).help(help))
                    .dataPoint(GaugeSnapshot.GaugeDataPointSnapshot.builder()
                            .labels(labels)
                            .value(value)
                            .build());
        }
    }
}
