package io.ostraka.bench.compare;

import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.bson.Document;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Queries that are many times slower without block summaries, sort pushdown, replanning, union plans or batched joins. */
@NullMarked
final class HardQueries {
    private static final int MEASUREMENTS = 500_000;
    private static final int HOSTS = 100;

    private HardQueries() {}

    static void load(Deployment on, int size) {
        on.run("{create: 'metrics', timeseries: {timeField: 't', metaField: 'm'}}");
        var _ = Comparison.fill(
                on,
                "metrics",
                MEASUREMENTS,
                i -> RawBsonDocument.parse("{t: {$date: " + 10_000L * (i / HOSTS) + "}, m: {host: 'h" + i % HOSTS
                        + "', zone: " + i % 4 + "}, cpu: " + i % 97 + ".5}"));
        on.shardOrders("events", "_id");
        var _ = Comparison.fill(
                on,
                "events",
                size,
                i -> RawBsonDocument.parse(
                        "{_id: " + i + ", a: " + (i % 2 == 0 ? 0 : i) + ", b: " + (i % 2 == 0 ? i : 0) + ", x: "
                                + i % 1_000 + ", y: " + i / 1_000 + ", ref: " + 7L * i % size + "}"));
        Stream.of("{a: 1}", "{b: 1}", "{x: 1, y: 1}")
                .forEach(key -> on.collection("events").createIndex(Document.parse(key)));
    }

    static Map<String, List<String>> all(int size) {
        String pipeline =
                "{aggregate: 'events', cursor: {}, pipeline: [{$match: {x: {$lt: 20}}}, {$lookup: {from: 'events', as: 'j', ";
        return new TreeMap<>(Map.of(
                "time series: one minute of all hosts",
                        List.of("{find: 'metrics', filter: {t: {$gte: {$date: 30000000}, $lt: {$date: 30060000}}}}"),
                "time series: latest five of one host",
                        List.of("{find: 'metrics', filter: {'m.host': 'h7'}, sort: {t: -1}, limit: 5}"),
                "$lookup, $sort and $limit",
                        List.of(pipeline
                                + "localField: 'ref', foreignField: '_id'}}, {$sort: {ref: 1}}, {$limit: 10}]}"),
                "correlated $lookup",
                        List.of(
                                pipeline
                                        + "let: {r: '$ref'}, pipeline: [{$match: {$expr: {$eq: ['$_id', '$$r']}}}, {$project: {a: 1}}]}}]}"),
                "alternating common and rare values",
                        List.of("{find: 'events', filter: {a: 0, b: 10}}", "{find: 'events', filter: {a: 11, b: 0}}"),
                "$or of 500 pairs",
                        List.of("{find: 'events', filter: {$or: "
                                + new Random(1)
                                        .ints(500, 0, size)
                                        .mapToObj(i -> "{x: " + i % 1_000 + ", y: " + i / 1_000 + "}")
                                        .toList()
                                + "}}")));
    }
}
