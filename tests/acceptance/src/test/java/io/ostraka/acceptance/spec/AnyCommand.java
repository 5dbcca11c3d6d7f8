package io.ostraka.acceptance.spec;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Random commands on the collection {@code things}, whose answers do not depend on the order of documents. */
final class AnyCommand {
    static final String COLLECTION = "things";

    /** Letters are equal in both cases. */
    static final String COLLATION = "{locale: 'en', strength: 2}";

    /** More documents than there are. */
    static final int BATCH = 10_000;

    private static final List<String> PATHS = List.of("a", "b", "c", "a.b", "b.a", "a.0", "c.a");
    /** Those that are asked for: {@code k} is a small number in every document and never changed. */
    private static final List<String> ASKED = List.of("a", "b", "c", "a.b", "b.a", "a.0", "c.a", "k", "k");

    private static final List<String> VALUES = List.of(
            "0",
            "1",
            "2",
            "3",
            "-1",
            "2.5",
            "NumberLong(2)",
            "NumberDecimal('1.0')",
            "NaN",
            "-0.0",
            "null",
            "'a'",
            "'ab'",
            "'B'",
            "'b'",
            "'AB'",
            "''",
            "true",
            "false",
            "[]",
            "[1, 2]",
            "[null, 'a']",
            "[[1]]",
            "{}",
            "{a: 1}",
            "{b: 2, a: [1, 3]}",
            "[{a: 1}, {b: 'a'}]",
            "ISODate('2024-01-01T00:00:00Z')",
            "MinKey",
            "MaxKey");
    private static final List<String> TESTS = List.of(
            "%s",
            "{$eq: %s}",
            "{$ne: %s}",
            "{$gt: %s}",
            "{$gte: %s}",
            "{$lt: %s}",
            "{$lte: %s}",
            "{$in: [%s, %s]}",
            "{$nin: [%s, %s]}",
            "{$gt: %s, $lte: %s}",
            "{$all: [%s]}",
            "{$elemMatch: {$gte: %s}}",
            "{$not: {$gt: %s}}",
            "{$exists: true}",
            "{$exists: false}",
            "{$type: 'number'}",
            "{$size: 2}",
            "{$regex: '^a'}",
            "{$mod: [2, 1]}");
    private static final List<String> CHANGES = List.of(
            "{$set: {P: V}}",
            "{$unset: {P: 1}}",
            "{$inc: {P: 2}}",
            "{$mul: {P: 2}}",
            "{$min: {P: V}}",
            "{$max: {P: V}}",
            "{$push: {P: V}}",
            "{$push: {P: {$each: [V, V], $sort: 1, $slice: 3}}}",
            "{$addToSet: {P: V}}",
            "{$pop: {P: 1}}",
            "{$pull: {P: V}}",
            "{$pull: {P: {$gt: 1}}}",
            "{$rename: {a: 'c'}}",
            "{$set: {'a.$[]': V}}",
            "[{$set: {a: '$b'}}]",
            "[{$set: {c: {$ifNull: ['$a', V]}}}, {$unset: 'a'}]",
            "{a: V, b: V}");
    private static final List<String> STAGES = List.of(
            "{$project: {a: 1, 'b.a': 1}}",
            "{$project: {c: 0}}",
            "{$addFields: {x: {$cond: [{$gt: ['$a', '$b']}, '$a', '$c']}}}",
            "{$unwind: '$P'}",
            "{$unwind: {path: '$P', preserveNullAndEmptyArrays: true}}",
            "{$group: {_id: '$P', n: {$sum: 1}, m: {$max: '$a'}, s: {$sum: '$b'}}}",
            "{$sortByCount: '$P'}",
            "{$group: {_id: null, n: {$count: {}}, x: {$min: '$P'}, v: {$avg: '$P'}}}",
            "{$match: {P: {$gt: V}}}",
            "{$replaceWith: {p: '$P', q: {$type: '$b'}}}",
            "{$count: 'n'}",
            "{$lookup: {from: 'things', localField: 'P', foreignField: '_id', as: 'l'}}",
            "{$bucket: {groupBy: {$type: '$P'}, boundaries: ['a', 'm', 'z']}}",
            "{$facet: {x: [{$match: {P: V}}, {$count: 'n'}], y: [{$group: {_id: null, t: {$max: '$P'}}}]}}");

    private final Random random;

    AnyCommand(long seed) {
        random = new Random(seed);
    }

    private String one(List<String> of) {
        return of.get(random.nextInt(of.size()));
    }

    /** A template with a random path for each P and a random value for each V and %s. */
    private BsonValue filled(String template, List<String> paths) {
        String text = template;
        for (String gap : List.of("%s", "V")) {
            int at = text.indexOf(gap);
            while (at >= 0) {
                String value = one(VALUES);
                text = text.substring(0, at) + value + text.substring(at + gap.length());
                at = text.indexOf(gap, at + value.length());
            }
        }
        String path = one(paths);
        return BsonDocument.parse(
                        "{v: " + text.replace("'$P'", "'$" + path + "'").replace("{P:", "{'" + path + "':") + "}")
                .get("v");
    }

    BsonDocument document(int id) {
        BsonDocument document = new BsonDocument("_id", new BsonInt32(id));
        for (String name : List.of("a", "b", "c")) {
            if (random.nextInt(4) > 0) {
                document.put(name, filled("V", PATHS));
            }
        }
        return document.append("k", new BsonInt32(random.nextInt(9)));
    }

    BsonDocument filter() {
        BsonDocument filter = new BsonDocument();
        for (int i = random.nextInt(3); i > 0; i--) {
            if (random.nextInt(4) == 0) {
                BsonArray parts = new BsonArray(List.of(condition(), condition()));
                filter.put(one(List.of("$and", "$or", "$or", "$nor")), parts);
            } else {
                filter.putAll(condition());
            }
        }
        return filter;
    }

    private BsonDocument condition() {
        return new BsonDocument(one(ASKED), filled(one(TESTS), ASKED));
    }

    /** A read; one with a sort ends it with {@code _id}, so that its order is one. Some have a collation. */
    BsonDocument read() {
        BsonDocument read = simpleRead();
        return random.nextInt(4) == 0 ? read.append("collation", BsonDocument.parse(COLLATION)) : read;
    }

    private BsonDocument simpleRead() {
        BsonString things = new BsonString(COLLECTION);
        return switch (random.nextInt(5)) {
            case 0, 1 -> {
                BsonDocument find = new BsonDocument("find", things)
                        .append("filter", filter())
                        .append("batchSize", new BsonInt32(BATCH));
                if (random.nextBoolean()) {
                    BsonDocument sort = new BsonDocument(one(ASKED), new BsonInt32(random.nextBoolean() ? 1 : -1));
                    find.append("sort", sort.append("_id", new BsonInt32(1)));
                    if (random.nextBoolean()) {
                        find.append("skip", new BsonInt32(random.nextInt(3)))
                                .append("limit", new BsonInt32(1 + random.nextInt(9)));
                    }
                }
                yield find;
            }
            case 2 -> new BsonDocument("count", things).append("query", filter());
            case 3 ->
                new BsonDocument("distinct", things)
                        .append("key", new BsonString(one(ASKED)))
                        .append("query", filter());
            default -> {
                List<BsonValue> stages = new ArrayList<>(List.of(new BsonDocument("$match", filter())));
                for (int i = random.nextInt(4); i > 0; i--) {
                    stages.add(filled(one(STAGES), ASKED));
                }
                yield new BsonDocument("aggregate", things)
                        .append("pipeline", new BsonArray(stages))
                        .append("cursor", new BsonDocument("batchSize", new BsonInt32(BATCH)));
            }
        };
    }

    BsonDocument write(int id) {
        BsonString things = new BsonString(COLLECTION);
        BsonDocument byId = new BsonDocument("_id", new BsonInt32(random.nextInt(Math.max(1, id))));
        return switch (random.nextInt(8)) {
            case 0 ->
                new BsonDocument("delete", things)
                        .append(
                                "deletes",
                                new BsonArray(List.of(new BsonDocument("q", filter().append("_id", someOf(id)))
                                        .append("limit", new BsonInt32(0)))));
            case 1 ->
                new BsonDocument("findAndModify", things)
                        .append("query", byId)
                        .append("update", filled(one(CHANGES), PATHS))
                        .append("new", BsonBoolean.TRUE);
            case 2, 3, 4 -> {
                BsonValue change = filled(one(CHANGES.subList(0, CHANGES.size() - 1)), PATHS);
                yield update(
                        things,
                        new BsonDocument("q", filter()).append("u", change).append("multi", BsonBoolean.TRUE));
            }
            case 5 ->
                update(
                        things,
                        new BsonDocument("q", new BsonDocument("_id", new BsonInt32(id)))
                                .append("u", filled(one(CHANGES), PATHS))
                                .append("upsert", BsonBoolean.TRUE));
            default -> new BsonDocument("insert", things).append("documents", new BsonArray(List.of(document(id))));
        };
    }

    /** A few ids. */
    private BsonDocument someOf(int below) {
        int from = random.nextInt(Math.max(1, below));
        return new BsonDocument("$gte", new BsonInt32(from)).append("$lt", new BsonInt32(from + 4));
    }

    private static BsonDocument update(BsonString things, BsonDocument statement) {
        return new BsonDocument("update", things).append("updates", new BsonArray(List.of(statement)));
    }
}
