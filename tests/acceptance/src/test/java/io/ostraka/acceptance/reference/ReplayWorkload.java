package io.ostraka.acceptance.reference;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Draws the writes and DDL operations of one oplog replay. Steps that fail on the source simply log nothing. */
final class ReplayWorkload {
    static final String SETUP = """
        {insert: 'a', documents: [{_id: 0, n: 0, l: [1, 2, 3], o: {x: 1, y: {z: 1}}}, {_id: 1, n: 1}, {_id: 2, n: 2, o: 5}]}
        {createIndexes: 'a', indexes: [{key: {at: 1}, name: 'at_1', expireAfterSeconds: 100}, {key: {n: 1}, name: 'n_1'}]}
        {create: 'capped', capped: true, size: 8192, max: 3}
        {create: 'clustered', clusteredIndex: {key: {_id: 1}, unique: true}}
        {create: 'view', viewOn: 'a', pipeline: [{$match: {n: 1}}]}
        {create: 'series', timeseries: {timeField: 't', metaField: 'm'}}
        {insert: 'series', documents: [{_id: -1, t: {$date: 1700000000000}, m: 1, x: 1}, {_id: -2, t: {$date: 1700000001000}, m: 2, x: 1}]}
        """;

    private final Draw random;
    private final String session;
    private long txnNumber;
    private int nextId = 10;

    ReplayWorkload(Draw random) {
        this.random = random;
        // Servers remember sessions, so a repeated seed needs a new one.
        session = "lsid: {id: {$uuid: '" + UUID.randomUUID() + "'}}";
    }

    /** Returns the commands of one step, without their outer braces. */
    List<String> step() {
        return switch (random.below(10)) {
            case 0, 1 -> List.of(write(collection()));
            case 2 -> List.of(write(collection()) + ", " + nextNumber());
            case 3 -> transaction();
            case 4, 5 -> List.of(measurements());
            default -> List.of(ddl());
        };
    }

    private String nextNumber() {
        return session + ", txnNumber: {$numberLong: '" + ++txnNumber + "'}";
    }

    private String collection() {
        return random.word("a a a b capped clustered");
    }

    private String id() {
        return random.word("0 0 1 2 3 10 11 'text' {k:1}");
    }

    private String write(String collection) {
        String name = ": '" + collection + "', ";
        return switch (random.below(9)) {
            case 0, 1, 2 ->
                "insert" + name + "documents: "
                        + random.array(1, 4, () -> "{_id: " + nextId++ + ", n: " + nextId + ", l: [1]}");
            case 3, 4 ->
                "update" + name + "updates: "
                        + random.array(
                                1,
                                2,
                                () -> "{q: {_id: " + id() + "}, u: " + update() + ", upsert: " + random.percent(50)
                                        + "}");
            case 5 -> "update" + name + "updates: [{q: {}, u: " + update() + ", multi: true}]";
            case 6 ->
                "delete" + name + "deletes: ["
                        + random.pick("{q: {_id: " + id() + "}, limit: 1}", "{q: {n: {$gt: 1}}, limit: 0}") + "]";
            case 7 ->
                "findAndModify" + name + "query: {_id: " + id() + "}, "
                        + random.pick("remove: true", "update: " + update() + ", upsert: true, new: true");
            default ->
                "bulkWrite: 1, $db: 'admin', nsInfo: [{ns: '@db." + collection
                        + "'}, {ns: '@db.b'}], ops: [{insert: 1, document: {_id: " + nextId++
                        + "}}, {update: 0, filter: {_id: " + id() + "}, updateMods: " + update() + "}]";
        };
    }

    private String update() {
        return random.pick(
                "{$inc: {n: 100}}",
                "{$set: {'o.y.w': {$timestamp: {t: 0, i: 0}}, z: 1, b: 1}}",
                "{$unset: {'o.x': 1, l: 1}}",
                "{$push: {l: {$each: [9, 8], $position: 0, $slice: 3}}}",
                "{$set: {'l.5': 1}}",
                "{$pop: {l: 1}}",
                "{$rename: {o: 'p'}}",
                "{n: 7, replaced: true}",
                "[{$set: {l: {$slice: [{$ifNull: ['$l', []]}, 1]}, o: {y: 1, x: 2}}}]",
                "[{$replaceWith: {$setField: {field: 'd.e', input: '$$ROOT', value: {$literal: {$f: 1}}}}}]");
    }

    private List<String> transaction() {
        List<String> statements = new ArrayList<>(random.list(1, 3, () -> write(random.word("a b clustered"))));
        if (random.percent(25)) {
            statements.add("createIndexes: 'fresh" + nextId++ + "', indexes: [{key: {k: 1}, name: 'k'}]");
        }
        if (random.percent(5)) {
            for (int i = 0; i < 3; i++) {
                statements.add(
                        "insert: 'b', documents: [{_id: " + nextId++ + ", text: '" + "x".repeat(6 << 20) + "'}]");
            }
        }
        statements.add(random.word("commitTransaction commitTransaction commitTransaction abortTransaction")
                + ": 1, $db: 'admin'");
        String options = ", autocommit: false, " + nextNumber();
        statements.replaceAll(statement -> statement + options);
        statements.set(0, statements.getFirst() + ", startTransaction: true");
        return statements;
    }

    private String measurements() {
        String name = ": '" + random.word("series series series later") + "', ";
        String meta = "{m: " + random.below(3) + "}";
        return switch (random.below(10)) {
            case 0 ->
                "update" + name + "updates: [{q: " + meta + ", u: {$set: {m: " + random.below(4) + "}}, multi: true}]";
            case 1 -> "delete" + name + "deletes: [{q: " + random.pick(meta, "{x: 1}") + ", limit: 0}]";
            case 2 ->
                "createIndexes" + name + "indexes: ["
                        + random.pick(
                                "{key: {x: -1, 'm.a': 1, t: 1}, name: 'x'}",
                                "{key: {m: 1, t: -1}, name: 'recent'}",
                                "{key: {t: 1}, name: 't_1', expireAfterSeconds: 900000000, partialFilterExpression: {m: 1}}")
                        + "]";
            case 3 ->
                "collMod" + name
                        + random.pick(
                                "expireAfterSeconds: 999999999",
                                "expireAfterSeconds: 'off'",
                                "timeseries: {granularity: 'hours'}",
                                "index: {name: 'm_1_t_1', hidden: true}");
            default ->
                "insert" + name + "documents: "
                        + random.array(
                                1,
                                4,
                                () -> "{_id: " + nextId++ + ", t: {$date: "
                                        + (1_700_000_000_000L + random.below(5_000_000)) + "}, m: " + random.below(3)
                                        + ", x: " + random.word("1 2 3") + random.maybe(30, ", y: 'text'") + "}");
        };
    }

    private String ddl() {
        String name = ": '" + collection() + "'";
        return random.pick(
                "create: 'b', "
                        + random.pick(
                                "collation: {locale: 'fr'}",
                                "capped: true, size: 4096",
                                "validator: {n: {$gt: 0}}, validationAction: 'warn'",
                                "changeStreamPreAndPostImages: {enabled: true}"),
                "create: 'later', timeseries: {timeField: 't', metaField: 'm', granularity: 'minutes'}, expireAfterSeconds: 1000000000",
                "create: 'second', pipeline: [{$project: {n: 1}}], viewOn: "
                        + random.pick("'view'", "'a'", "'a', collation: {locale: 'fr'}"),
                "collMod: 'view', viewOn: 'b', pipeline: [{$limit: 5}]",
                "drop: '" + random.word("a b view second series capped") + "'",
                "createIndexes" + name + ", indexes: ["
                        + random.pick(
                                "{key: {n: 1, _id: 1}, name: 'unique', unique: true}",
                                "{key: {absent: 1}, name: 'failing', unique: true}",
                                "{key: {s: 'text'}, name: 'text'}, {key: {'$**': 1}, name: 'all'}",
                                "{key: {n: 'hashed'}, name: 'hashed'}",
                                "{key: {p: '2dsphere'}, name: 'geo', partialFilterExpression: {absent: 1}}",
                                "{key: {s: 1}, name: 'collated', sparse: true, hidden: true, collation: {locale: 'de'}}")
                        + "]",
                "dropIndexes" + name + ", index: " + random.word("'*' 'n_1' {at:1} ['n_1','at_1']"),
                "collMod: 'a', index: {" + random.pick("name: 'at_1'", "keyPattern: {at: 1.0}") + ", "
                        + random.pick("expireAfterSeconds: 7200", "expireAfterSeconds: 50.0, hidden: 1", "hidden: true")
                        + "}" + random.maybe(30, ", validationLevel: 'moderate'"),
                "collMod: 'a', index: {name: 'n_1', " + random.pick("prepareUnique: true", "expireAfterSeconds: 5")
                        + "}",
                "collMod" + name + ", "
                        + random.pick("validator: {n: {$ne: 7}}", "changeStreamPreAndPostImages: {enabled: true}"),
                random.pick(
                        "collMod: 'capped', cappedMax: 2, cappedSize: 4096",
                        "collMod: 'clustered', expireAfterSeconds: 500"),
                "renameCollection: '@db." + collection() + "', to: '" + random.word("@db.b @db.c @db_other.c")
                        + "', dropTarget: true, $db: 'admin'",
                "aggregate: 'a', cursor: {}, pipeline: ["
                        + random.pick(
                                "{$out: 'b'}",
                                "{$merge: 'b'}",
                                "{$project: {t: {$toDate: 1700000000000}, m: '$n'}}, {$out: {db: '@db', coll: 'later', timeseries: {timeField: 't', metaField: 'm'}}}")
                        + "]",
                random.pick(
                        "convertToCapped: 'a', size: 4096",
                        "cloneCollectionAsCapped: 'a', toCollection: 'c', size: 4096",
                        "dropDatabase: 1"));
    }
}
