package io.ostraka.acceptance.reference;

import static io.ostraka.acceptance.support.Templates.format;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonElement;
import org.bson.BsonInt64;
import org.bson.BsonValue;

/** Transactions of several statements on three shards, including shard key updates, errors and aborts. */
final class TransactionFamily implements Family {
    private final BsonDocument session = new BsonDocument("id", new BsonBinary(UUID.randomUUID()));
    private final AtomicLong number = new AtomicLong();

    @Override
    public int weight() {
        return 3;
    }

    @Override
    public Case generate(Draw draw, Draw shared) {
        List<String> statements = new ArrayList<>();
        for (int i = draw.between(1, 4); i > 0; i--) {
            statements.add(statement(draw, 100 * i));
        }
        statements.add(
                draw.between(0, 4) == 0
                        ? "{abortTransaction: 1, $db: 'admin'}"
                        : "{commitTransaction: 1, $db: 'admin'}");
        return Case.of(
                        IntStream.range(0, 9)
                                .mapToObj(i -> Draw.document("{_id: %d, k: %d, n: %d}", i, i, i % 4))
                                .toList(),
                        Draw.document("{statements: %s}", statements))
                .shardedBy("{k: 1}")
                .withSetup(
                        "{moveRange: '@db.@coll', min: {k: 3}, max: {k: 6}, toShard: '@shard1', $db: 'admin'}",
                        "{moveRange: '@db.@coll', min: {k: 6}, max: {k: 99}, toShard: '@shard2', $db: 'admin'}")
                .with(Case.Trait.WRITES, Case.Trait.ANY_FIELD_ORDER);
    }

    private static String statement(Draw draw, int newId) {
        int id = draw.between(0, 8);
        int key = draw.between(0, 8);
        String one =
                draw.between(0, 1) == 0 ? format("{_id: %d, k: %d}", id, id) : format("{_id: {$in: [%d, -1]}}", id);
        String many =
                List.of("{}", "{k: {$gte: " + key + "}}", "{n: " + id % 4 + "}").get(draw.between(0, 2));
        String update = List.of(
                        "{$inc: {n: 1}}",
                        "{$set: {k: " + key + "}}",
                        "{k: " + key + ", n: 7}",
                        "[{$set: {k: '$n'}}]",
                        "{$unset: {k: 1}}")
                .get(draw.between(0, 4));
        String absent = format("{_id: %d, k: %d}", newId, id);
        return switch (draw.between(0, 13)) {
            case 0 -> format("{find: '@coll', filter: %s, sort: {_id: 1}}", many);
            case 1 ->
                format(
                        "{aggregate: '@coll', pipeline: [{$match: %s}, {$group: {_id: null, sum: {$sum: '$n'}, count: {$sum: 1}}}], cursor: {}}",
                        many);
            case 2 ->
                format(
                        "{aggregate: '@coll', pipeline: [{$match: %s}, {$lookup: {from: '@coll', localField: 'n', foreignField: '_id', as: 'r'}}, {$project: {'r.k': 1}}], cursor: {}}",
                        one);
            case 3 ->
                format(
                        "{insert: '@coll', documents: [{_id: %d, k: %d, n: 1}, {_id: %d, k: %d, n: 2}]}",
                        newId, id, newId + 1, key);
            case 4 -> format("{insert: '@coll', documents: [%s, %s]}", absent, absent);
            case 5, 6 -> format("{update: '@coll', updates: [{q: %s, u: %s}]}", one, update);
            case 7 -> format("{update: '@coll', updates: [{q: %s, u: {$inc: {n: 1}}, multi: true}]}", many);
            case 8 -> format("{update: '@coll', updates: [{q: %s, u: %s, upsert: true}]}", absent, update);
            case 9 -> format("{delete: '@coll', deletes: [{q: %s, limit: 1}]}", one);
            case 10 -> format("{delete: '@coll', deletes: [{q: %s, limit: 0}]}", many);
            case 11 ->
                format(
                        "{findAndModify: '@coll', query: %s, sort: {_id: -1}, update: %s, new: %s}",
                        many, update, id % 2 == 0);
            case 12 ->
                format(
                        "{findAndModify: '@coll', query: %s, update: %s, upsert: true, new: %s}",
                        absent, update, key % 2 == 0);
            default -> format("{findAndModify: '@coll', query: %s, remove: true}", one);
        };
    }

    @Override
    public synchronized BsonDocument observe(Server server, BsonDocument command) {
        // MongoDB aborts a transaction if a shard has to load its routing table.
        server.drain(Draw.document(
                "{aggregate: '@coll', pipeline: [{$lookup: {from: '@coll', pipeline: [], as: 'r'}}], cursor: {}}"));
        BsonInt64 txnNumber = new BsonInt64(number.incrementAndGet());
        BsonArray replies = new BsonArray();
        for (BsonValue value : command.getArray("statements", new BsonArray())) {
            // MongoDB still runs statements on other shards after a write error; see
            // docs/reference/differences-in-detail.md.
            if (!replies.isEmpty()
                    && replies.getLast().asDocument().containsKey("writeErrors")
                    && !value.asDocument().containsKey("$db")) {
                continue;
            }
            BsonDocument statement = value.asDocument()
                    .clone()
                    .append("lsid", session)
                    .append("txnNumber", txnNumber)
                    .append("autocommit", BsonBoolean.FALSE);
            BsonDocument reply = server.drain(
                    replies.isEmpty() ? statement.append("startTransaction", BsonBoolean.TRUE) : statement);
            reply.getArray("writeErrors", new BsonArray())
                    .forEach(error -> error.asDocument().keySet().retainAll(Set.of("index", "code")));
            // mongos adds this field to some removes that match nothing; see docs/reference/differences-in-detail.md.
            if (statement.containsKey("remove")) {
                reply.getDocument("lastErrorObject", new BsonDocument()).remove("updatedExisting", BsonBoolean.FALSE);
            }
            reply.keySet()
                    .retainAll(Set.of(
                            "ok",
                            "code",
                            "errorLabels",
                            "n",
                            "nModified",
                            "upserted",
                            "writeErrors",
                            "value",
                            "lastErrorObject",
                            "documents"));
            replies.add(new BsonDocument(new TreeMap<>(reply)
                    .entrySet().stream()
                            .map(field -> new BsonElement(field.getKey(), field.getValue()))
                            .toList()));
        }
        // MongoDB replies to a commit before all shards have applied it. A snapshot read waits for them.
        server.drain(Draw.document("{find: '@coll', readConcern: {level: 'snapshot'}}"));
        return new BsonDocument("replies", replies).append("ok", new BsonDouble(1));
    }

    @Override
    public boolean shrinks(String field) {
        return false;
    }
}
