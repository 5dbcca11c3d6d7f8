package io.ostraka.acceptance.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.reference.Server;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Runs combinations on a member or a router, of Ostraka or MongoDB. Each placement has its own database. */
final class Deployment implements AutoCloseable {
    /** The collection that a combination runs on. */
    record Subject(String database, String collection, List<BsonDocument> documents) {}

    private final Server server;
    private final List<String> shards;
    private final boolean ostraka;
    private final BsonDocument sessionId = new BsonDocument("id", new BsonBinary(UUID.randomUUID()));
    private final Map<Placement, List<BsonDocument>> contents = new EnumMap<>(Placement.class);
    private long txnNumber;
    private int freshNames;

    Deployment(String uri, boolean ostraka) throws IOException {
        this.ostraka = ostraka;
        server = new Server(uri, "admin");
        shards = server.run("{listShards: 1}").getArray("shards", new BsonArray()).stream()
                .map(shard -> shard.asDocument().getString("_id").getValue())
                .sorted()
                .toList();
        if (!shards.isEmpty()) {
            require("admin", "{balancerStop: 1}");
        }
    }

    /** Returns a collection in the state that the combination needs. */
    Subject prepare(Combination combination) {
        Placement placement = combination.placement();
        String database = placement.name();
        List<BsonDocument> present = contents.computeIfAbsent(placement, _ -> create(database, placement));
        return switch (combination.missing()) {
            case DATABASE -> new Subject("new" + freshNames++, "c", List.of());
            case COLLECTION -> new Subject(database, "new" + freshNames++, List.of());
            case NOTHING, KEY_FIELD, DOCUMENT, ALL_DOCUMENTS -> {
                List<BsonDocument> wanted =
                        combination.missing() == Missing.ALL_DOCUMENTS ? List.of() : placement.documents();
                restore(database, present, wanted);
                contents.put(placement, wanted);
                yield new Subject(database, "c", wanted);
            }
        };
    }

    private void restore(String database, List<BsonDocument> present, List<BsonDocument> wanted) {
        List<String> wantedTexts = wanted.stream().map(BsonDocument::toJson).toList();
        List<BsonValue> changedIds = present.stream()
                .filter(document -> !wantedTexts.contains(document.toJson()))
                .map(document -> document.get("_id"))
                .toList();
        if (!changedIds.isEmpty()) {
            String filter = new BsonDocument("$in", new BsonArray(changedIds)).toJson();
            require(database, "{delete: 'c', deletes: [{q: {_id: " + filter + "}, limit: 0}]}");
        }
        insert(
                database,
                wanted.stream()
                        .filter(document -> !present.contains(document) || changedIds.contains(document.get("_id")))
                        .toList());
    }

    private List<BsonDocument> create(String database, Placement placement) {
        if (!shards.isEmpty()) {
            require("admin", "{enableSharding: '" + database + "', primaryShard: '" + shards.getFirst() + "'}");
        }
        String collation = placement == Placement.COLLATED ? ", collation: " + Placement.IGNORE_CASE : "";
        require(database, "{create: 'c'" + collation + "}");
        require(database, "{create: 'c_view', viewOn: 'c', pipeline: [{$match: {n: 0}}]" + collation + "}");
        require(database, "{insert: 'other', documents: [{_id: 'u10'}, {_id: 'u40'}, {_id: 'u90'}]}");
        String namespace = "'" + database + ".c'";
        if (!shards.isEmpty() && placement.isSharded()) {
            require(
                    "admin",
                    "{shardCollection: " + namespace + ", key: " + placement.key + ", collation: {locale: 'simple'}}");
        }
        insert(database, placement.documents());
        if (!shards.isEmpty()) {
            distribute(database, namespace, placement);
        }
        return placement.documents();
    }

    /** On Ostraka, the donors keep their orphans, which no request may see or collide with. */
    private void distribute(String database, String namespace, Placement placement) {
        if (placement.isRanged()) {
            require("admin", "{split: " + namespace + ", middle: " + placement.bound(30) + "}");
            require("admin", "{split: " + namespace + ", middle: " + placement.bound(60) + "}");
            for (int shard = 1; shard <= 2; shard++) {
                require(
                        "admin",
                        "{moveRange: " + namespace + ", min: " + placement.bound(30 * shard) + ", toShard: '"
                                + shards.get(shard) + "', waitForDelete: " + !ostraka + "}");
            }
        }
        // MongoDB takes at least five minutes to move a collection.
        if (placement == Placement.MOVED && ostraka) {
            require("admin", "{moveCollection: " + namespace + ", toShard: '" + shards.get(1) + "'}");
        }
        if (placement == Placement.GLOBAL_INDEX && ostraka) {
            require(database, "{createIndexes: 'c', indexes: [{key: {u: 1}, name: 'u', global: true}]}");
        }
    }

    private void insert(String database, List<BsonDocument> documents) {
        if (!documents.isEmpty()) {
            require(database, "{insert: 'c', ordered: false, documents: " + documents + "}");
        }
    }

    private void require(String database, String command) {
        BsonDocument reply = run(database, BsonDocument.parse(command));
        assertThat(reply).as("%s: %s", command, reply).doesNotContainKeys("errmsg", "writeErrors");
    }

    private BsonDocument run(String database, BsonDocument command) {
        BsonDocument request = command.clone();
        request.putIfAbsent("$db", new BsonString(database));
        return server.run(request);
    }

    BsonDocument explain(Combination combination, Subject subject) {
        BsonDocument request = combination.request(subject.database(), subject.collection());
        request.remove("writeConcern");
        request.remove("readConcern");
        return run(
                subject.database(),
                new BsonDocument("explain", request).append("verbosity", new BsonString("queryPlanner")));
    }

    /** Sends the combination's request in its context, and returns each reply. */
    List<BsonDocument> send(Combination combination, Subject subject) {
        Context context = combination.context();
        BsonDocument session = new BsonDocument();
        if (context != Context.NONE) {
            session.put("lsid", sessionId);
        }
        if (context == Context.RETRY || context.isTransaction()) {
            session.put("txnNumber", new BsonInt64(++txnNumber));
        }
        if (context.isTransaction()) {
            session.put("autocommit", BsonBoolean.FALSE);
        }
        BsonDocument request = combination.request(subject.database(), subject.collection());
        request.putAll(session);
        if (context == Context.SNAPSHOT) {
            request.putAll(BsonDocument.parse("{readConcern: {level: 'snapshot'}}"));
        }
        if (context.isTransaction()) {
            request.put("startTransaction", BsonBoolean.TRUE);
        }
        List<BsonDocument> replies = new ArrayList<>(List.of(drain(subject.database(), request, session)));
        if (context == Context.RETRY) {
            replies.add(drain(subject.database(), request, session));
        }
        if (context.isTransaction()) {
            boolean commits = context == Context.TRANSACTION;
            BsonDocument end = BsonDocument.parse(commits ? "{commitTransaction: 1}" : "{abortTransaction: 1}");
            end.putAll(session);
            BsonDocument reply = run("admin", end);
            // Drivers ignore the reply to an abort.
            if (commits) {
                replies.add(reply);
            }
        }
        return replies;
    }

    /** Returns a reply with an array {@code documents} in place of its cursor. */
    private BsonDocument drain(String database, BsonDocument request, BsonDocument session) {
        BsonDocument reply = run(database, request);
        reply.remove("atClusterTime");
        if (!(reply.remove("cursor") instanceof BsonDocument first)) {
            return reply;
        }
        BsonArray documents = first.getArray("firstBatch");
        String[] namespace = first.getString("ns").getValue().split("\\.", 2);
        for (BsonDocument cursor = first; cursor.getNumber("id").longValue() != 0; ) {
            BsonDocument getMore =
                    new BsonDocument("getMore", cursor.get("id")).append("collection", new BsonString(namespace[1]));
            getMore.putAll(session);
            BsonDocument more = run(namespace[0], getMore);
            if (!more.containsKey("cursor")) {
                return more;
            }
            cursor = more.getDocument("cursor");
            documents.addAll(cursor.getArray("nextBatch"));
        }
        return reply.append("documents", documents);
    }

    /** Reads what the combination has stored. */
    Outcome outcome(Combination combination, Subject subject, List<BsonDocument> replies) {
        if (!combination.command().writes()) {
            return Outcome.of(combination, replies, List.of(), List.of());
        }
        List<BsonDocument> after = new ArrayList<>(read(subject.database(), subject.collection()));
        if (!combination.missing().isNamespace()) {
            contents.put(combination.placement(), List.copyOf(after));
        }
        if (combination.command() == Command.OUT) {
            String output = subject.collection() + "_out";
            after.addAll(read(subject.database(), output));
            require(subject.database(), "{delete: '" + output + "', deletes: [{q: {}, limit: 0}]}");
        }
        return Outcome.of(combination, replies, subject.documents(), after);
    }

    Outcome run(Combination combination) {
        Subject subject = prepare(combination);
        return outcome(combination, subject, send(combination, subject));
    }

    private List<BsonDocument> read(String database, String collection) {
        return drain(database, new BsonDocument("find", new BsonString(collection)), new BsonDocument())
                .getArray("documents")
                .stream()
                .map(BsonValue::asDocument)
                .toList();
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
