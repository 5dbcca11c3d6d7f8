package io.ostraka.bench.compare;

import com.mongodb.client.FindIterable;
import com.mongodb.client.model.Aggregates;
import com.mongodb.client.model.Filters;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongBiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.Document;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** The queries of the comparison. */
@NullMarked
final class ReadWorkloads {

    private static final BsonDocument SUM_OF_VALUES =
            BsonDocument.parse("{$group: {_id: null, sum: {$sum: '$value'}}}");

    private ReadWorkloads() {}

    static List<Workload> finds(int size) {
        return List.of(
                repeated(
                        "find by _id",
                        500,
                        size,
                        (on, id) -> Workload.checksum(on.orders().find(new Document("_id", id)), false)),
                repeated(
                        "latest orders of a customer",
                        500,
                        size / Orders.PER_CUSTOMER,
                        (on, id) -> on.orders()
                                .find(new Document("customer", id))
                                .sort(new Document("at", -1))
                                .limit(5)
                                .map(order -> order.getInt32("_id"))
                                .into(new ArrayList<>())
                                .hashCode()),
                find(
                        "$in of 5,000 ids",
                        "orders",
                        "{_id: {$in: "
                                + new SplittableRandom(1)
                                        .ints(5_000, 0, size)
                                        .boxed()
                                        .toList() + "}}",
                        "{}",
                        query -> query),
                find("index range", "orders", "{total: {$lt: 5000}}", "{}", query -> query),
                find(
                        "covered index range",
                        "orders",
                        "{total: {$lt: 20000}}",
                        "{}",
                        query -> query.projection(Document.parse("{_id: 0, total: 1}"))),
                find(
                        "$or of two indexes",
                        "orders",
                        "{$or: [{total: {$lt: 2000}}, {customer: {$lt: 200}}], status: 'paid'}",
                        "{}",
                        query -> query),
                find("scan with a filter", "orders", "{'address.city': 'city7', status: 'paid'}", "{}", query -> query),
                find(
                        "scan with $elemMatch",
                        "orders",
                        "{items: {$elemMatch: {sku: 7, quantity: {$gt: 2}}}}",
                        "{}",
                        query -> query),
                find(
                        "scan with a regex",
                        "orders",
                        "{'address.street': {$regex: 'word12[0-3]7'}}",
                        "{}",
                        query -> query),
                find(
                        "scan with a case-insensitive regex",
                        "orders",
                        "{note: {$regex: 'WORD123 ', $options: 'i'}, status: 'paid'}",
                        "{}",
                        query -> query),
                find(
                        "index range with an exclusion",
                        "orders",
                        "{total: {$lt: 5000}}",
                        "{}",
                        query -> query.projection(Document.parse("{items: 0, note: 0}"))),
                find(
                        "export with a projection",
                        "orders",
                        "{}",
                        "{}",
                        query -> query.projection(Document.parse("{status: 1, total: 1}"))),
                find(
                        "top 20 without an index",
                        "orders",
                        "{}",
                        "{'address.city': 1, at: -1}",
                        query -> query.limit(20)),
                find("sort without an index", "orders", "{tags: 't3'}", "{number: 1}", query -> query),
                find(
                        "skip a quarter",
                        "orders",
                        "{}",
                        "{_id: 1}",
                        query -> query.skip(size / 4).limit(20)),
                new Workload(
                        "count an index range",
                        Workload.Kind.AGGREGATE,
                        _ -> on -> on.orders().countDocuments(Document.parse("{total: {$lt: 50000}}"))),
                new Workload(
                        "distinct",
                        Workload.Kind.FIND,
                        _ -> on -> on.orders()
                                .distinct("address.city", String.class)
                                .into(new TreeSet<>())),
                new Workload(
                        "distinct from an index",
                        Workload.Kind.FIND,
                        _ -> on -> on.orders()
                                .distinct("customer", Document.parse("{customer: {$lt: 10000}}"), Integer.class)
                                .into(new TreeSet<>())),
                repeated(
                        "text search",
                        50,
                        5_000,
                        (on, word) -> Workload.checksum(
                                on.collection("customers").find(Filters.text("word" + word + " word1")), false)),
                repeated(
                        "$near",
                        50,
                        1_000,
                        (on, x) -> Workload.checksum(
                                on.collection("customers")
                                        .find(Document.parse("{home: {$near: {$geometry: {type: 'Point', coordinates: ["
                                                + x / 100.0 + ", 45]}}}}"))
                                        .limit(20),
                                true)),
                find(
                        "$geoWithin",
                        "customers",
                        "{home: {$geoWithin: {$centerSphere: [[5, 45], 0.03]}}}",
                        "{}",
                        query -> query),
                repeated(
                        "find through a view",
                        20,
                        size,
                        (on, id) ->
                                Workload.checksum(on.collection("summaries").find(new Document("_id", id)), false)));
    }

    static List<Workload> pipelines() {
        return List.of(
                pipeline(
                        "$group, few groups",
                        "orders",
                        "{$group: {_id: '$status', n: {$sum: 1}, top: {$max: '$total'}}}"),
                pipeline(
                        "$group, many groups",
                        "orders",
                        "{$group: {_id: '$customer', spent: {$sum: '$total'}}}, {$sort: {spent: -1, _id: 1}}, {$limit: 10}"),
                pipeline(
                        "latest order of each customer",
                        "orders",
                        "{$match: {customer: {$lt: 10000}}}, {$sort: {customer: 1, at: -1}}, {$group: {_id: '$customer', total: {$first: '$total'}}}"),
                pipeline(
                        "$push of whole documents",
                        "orders",
                        "{$match: {total: {$lt: 2000}}}, {$group: {_id: '$address.city', orders: {$push: '$$ROOT'}}}, {$project: {top: {$max: '$orders.total'}}}"),
                pipeline(
                        "$unwind and $group",
                        "orders",
                        "{$match: {status: 'paid'}}, {$unwind: '$items'}, {$group: {_id: '$items.sku', sold: {$sum: {$multiply: ['$items.quantity', '$items.price']}}}}"),
                pipeline(
                        "$lookup",
                        "orders",
                        "{$match: {total: {$lt: 1000}}}, {$lookup: {from: 'customers', localField: 'customer', foreignField: '_id', as: 'buyer'}}, {$unwind: '$buyer'}, {$group: {_id: '$buyer.region', n: {$sum: 1}}}"),
                pipeline(
                        "$graphLookup",
                        "customers",
                        "{$match: {_id: {$gt: 500, $lt: 700}}}, {$graphLookup: {from: 'customers', startWith: '$referrer', connectFromField: 'referrer', connectToField: '_id', as: 'chain'}}, {$project: {n: {$size: '$chain'}}}"),
                pipeline(
                        "$facet",
                        "orders",
                        "{$match: {total: {$lt: 10000}}}, {$facet: {states: [{$group: {_id: '$status', n: {$sum: 1}}}, {$sort: {_id: 1}}], sizes: [{$bucket: {groupBy: '$total', boundaries: [0, 100, 1000, 10000]}}]}}"),
                pipeline(
                        "$setWindowFields",
                        "orders",
                        "{$match: {total: {$lt: 5000}}}, {$setWindowFields: {partitionBy: '$address.city', sortBy: {at: 1}, output: {sum: {$sum: '$total', window: {documents: [-5, 0]}}}}}, {$project: {sum: 1}}"),
                pipeline(
                        "time series by hour",
                        "readings",
                        "{$group: {_id: {$dateTrunc: {date: '$at', unit: 'hour'}}, top: {$max: '$value'}}}"),
                new Workload(
                        "time series of one sensor",
                        Workload.Kind.AGGREGATE,
                        _ -> on -> IntStream.range(0, 20)
                                .mapToLong(sensor -> Workload.checksum(
                                        on.collection("readings")
                                                .aggregate(List.of(
                                                        Aggregates.match(Filters.eq("sensor", sensor)), SUM_OF_VALUES)),
                                        false))
                                .sum()),
                repeated(
                        "$sample of 100",
                        20,
                        1,
                        (on, _) -> on.orders()
                                .aggregate(List.of(Document.parse("{$sample: {size: 100}}")))
                                .into(new ArrayList<>())
                                .size()));
    }

    static Workload repeated(String name, int times, int bound, ToLongBiFunction<Deployment, Integer> query) {
        return new Workload(
                name,
                Workload.Kind.FIND,
                round -> on -> new SplittableRandom(round)
                        .ints(times, 0, bound)
                        .mapToLong(key -> query.applyAsLong(on, key))
                        .sum());
    }

    static Workload find(
            String name,
            String collection,
            String filter,
            String sort,
            UnaryOperator<FindIterable<RawBsonDocument>> options) {
        RawBsonDocument query = RawBsonDocument.parse(filter);
        RawBsonDocument order = RawBsonDocument.parse(sort);
        return new Workload(
                name,
                Workload.Kind.FIND,
                _ -> on -> Workload.checksum(
                        options.apply(on.collection(collection).find(query).sort(order)), !order.isEmpty()));
    }

    static Workload pipeline(String name, String collection, String stages) {
        List<BsonDocument> parsed = BsonArray.parse("[" + stages + "]").stream()
                .map(BsonValue::asDocument)
                .toList();
        return new Workload(
                name,
                Workload.Kind.AGGREGATE,
                _ -> on -> Workload.checksum(
                        on.collection(collection)
                                .aggregate(parsed)
                                .maxTime(on.pipelineTimeoutSeconds(), TimeUnit.SECONDS),
                        false));
    }
}
