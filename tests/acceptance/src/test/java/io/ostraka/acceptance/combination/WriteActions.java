package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Action.EXISTS;
import static io.ostraka.acceptance.combination.Documents.id;
import static io.ostraka.acceptance.combination.Documents.integer;
import static io.ostraka.acceptance.combination.Json.array;
import static io.ostraka.acceptance.combination.Json.json;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.acceptance.simulation.Deployment;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.error.ErrorLabels;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonNull;
import org.bson.BsonString;

/** The actions that write documents. Multi-document updates leave alone the fields that shard keys use. */
final class WriteActions {
    private static final Predicate<Turn> HAS_DOCUMENTS =
            EXISTS.and(turn -> turn.collection().size() > 0);
    private static final Predicate<Turn> TRANSACTIONAL = HAS_DOCUMENTS.and(turn -> !turn.collection().isCapped);
    private static final int MAX_INSERT_DOCUMENTS = 5_000;

    static final Action MIXED = new Action("delete, update and insert", 0, "", EXISTS, turn -> {
        deleteMany(turn);
        updateMany(turn);
        insertSome(turn);
    });

    static final List<Action> ALL = List.of(
            new Action("insert", 5, "insert", EXISTS, WriteActions::insertSome),
            new Action("insert a duplicate", 2, "", HAS_DOCUMENTS, WriteActions::insertDuplicate),
            new Action(
                    "repeat an _id",
                    3,
                    "",
                    HAS_DOCUMENTS.and(turn -> !turn.collection().isTimeSeries()),
                    WriteActions::repeatId),
            new Action("update many", 5, "update", EXISTS, WriteActions::updateMany),
            new Action("upsert", 2, "", EXISTS, WriteActions::upsert),
            new Action("upsert a batch", 3, "", EXISTS, WriteActions::upsertBatch),
            new Action(
                    "repeat an import",
                    2,
                    "",
                    HAS_DOCUMENTS.and(turn -> !turn.collection().isTimeSeries() && !turn.collection().isCapped),
                    WriteActions::repeatImport),
            new Action("change keys", 3, "findAndModify", HAS_DOCUMENTS, WriteActions::changeKeys),
            new Action("delete many", 5, "delete", EXISTS, WriteActions::deleteMany),
            new Action("bulk write", 2, "bulkWrite", HAS_DOCUMENTS, WriteActions::bulkWrite),
            new Action("apply an oplog entry", 1, "applyOps", Action.UNSHARDED, WriteActions::applyOps),
            new Action("transaction", 3, "commitTransaction abortTransaction", TRANSACTIONAL, WriteActions::transact));

    private WriteActions() {}

    static void any(Turn turn) {
        // A direct write to a shard is not protected from a concurrent move.
        turn.pick(
                        ALL,
                        action -> !action.commands().equals("applyOps")
                                && action.applies().test(turn))
                .perform()
                .accept(turn);
    }

    private static void insertSome(Turn turn) {
        insert(turn, 1 + turn.random().nextInt(Math.min(turn.model().scale().batch(), 1_500) / 2));
    }

    static void insert(Turn turn, int count) {
        for (int done = 0; done < count; done += MAX_INSERT_DOCUMENTS) {
            List<BsonDocument> documents = Stream.generate(() -> turn.model().newDocument(turn.random()))
                    .limit(Math.min(MAX_INSERT_DOCUMENTS, count - done))
                    .toList();
            // An ordered insert of random keys visits the shards one document at a time.
            boolean ordered = count < 100 && turn.random().nextBoolean();
            BsonDocument command =
                    json("{insert: '%s', ordered: %b}", turn.name(), ordered).append("documents", array(documents));
            assertCount(turn.cluster().write(turn.database(), command), "n", documents.size());
            documents.forEach(turn.collection()::put);
        }
    }

    private static void insertDuplicate(Turn turn) {
        CollectionModel collection = turn.collection();
        BsonDocument duplicate = collection.sample(turn.random()).orElseThrow().clone();
        if (collection.indexes.contains(IndexKind.UNIQUE) || collection.indexes.contains(IndexKind.GLOBAL_UNIQUE)) {
            duplicate = turn.model().newDocument(turn.random()).append("u", duplicate.get("u"));
        }
        BsonDocument command = json("{insert: '%s', documents: [%s]}", turn.name(), duplicate);
        assertDuplicate(() -> turn.cluster().write(turn.database(), command));
    }

    /** Inserts an existing {@code _id} with other values, and so usually on another shard, without a session. */
    private static void repeatId(Turn turn) {
        BsonDocument existing = turn.collection().sample(turn.random()).orElseThrow();
        BsonDocument document = turn.model().newDocument(turn.random()).append("_id", existing.get("_id"));
        BsonDocument command = json("{insert: '%s', documents: [%s]}", turn.name(), document);
        assertDuplicate(() -> turn.cluster().change(turn.database(), command));
    }

    private static void assertDuplicate(ThrowingCallable write) {
        assertThatThrownBy(write)
                .isInstanceOfSatisfying(
                        CommandException.class,
                        error -> assertThat(error.code()).as("%s", error).isEqualTo(ErrorCode.DUPLICATE_KEY));
    }

    private static void updateMany(Turn turn) {
        Selection selection = turn.random().nextInt(5) == 0
                ? Selection.ALL
                : turn.selections().any();
        BsonInt32 tag = new BsonInt32(turn.random().nextInt(Documents.TAGS));
        BsonString word = new BsonString(Documents.word(turn.random()));
        record Edit(BsonDocument statement, Consumer<BsonDocument> onModel) {}
        Edit edit = turn.pick(List.of(
                new Edit(json("{u: {$inc: {n: 1}}}"), WriteActions::increment),
                new Edit(
                        json("{u: {$push: {tags: %s}}}", tag),
                        document -> document.getArray("tags").add(tag)),
                new Edit(json("{u: {$unset: {optional: 1}}}"), document -> document.remove("optional")),
                new Edit(
                        json("{u: [{$set: {text: %s, optional: '$n'}}]}", word),
                        document -> document.append("text", word).append("optional", document.get("n")))));
        BsonDocument statement =
                edit.statement().append("q", selection.filter()).append("multi", BsonBoolean.TRUE);
        BsonDocument reply =
                turn.cluster().change(turn.database(), json("{update: '%s', updates: [%s]}", turn.name(), statement));
        List<BsonDocument> matched = selection.in(turn.collection().documents());
        assertCount(reply, "n", matched.size());
        matched.forEach(document -> turn.collection().put(edited(document, edit.onModel())));
    }

    private static BsonDocument edited(BsonDocument document, Consumer<BsonDocument> edit) {
        BsonDocument copy = document.clone();
        edit.accept(copy);
        return copy;
    }

    private static void increment(BsonDocument document) {
        document.put("n", new BsonInt32(integer(document, "n") + 1));
    }

    /** Replaces a document, or brings back the {@code _id} of a deleted one. Either can change the shard key. */
    private static void upsert(Turn turn) {
        BsonDocument document = Documents.draw(turn.model().earlierId(turn.random()), turn.model(), turn.random());
        BsonDocument command = json(
                "{update: '%s', updates: [{q: {_id: %d}, u: %s, upsert: true}]}", turn.name(), id(document), document);
        BsonDocument reply = turn.cluster().write(turn.database(), command);
        assertThat(reply.containsKey("upserted"))
                .as("%s", reply)
                .isEqualTo(turn.collection().find(id(document)).isEmpty());
        turn.collection().put(document);
    }

    /** Increments documents and inserts new ones in one batch, by their {@code _id} alone or with all possible key fields. */
    private static void upsertBatch(Turn turn) {
        Map<Integer, BsonDocument> documents = new LinkedHashMap<>();
        for (int i = turn.random().nextInt(2, 24); i > 0; i--) {
            BsonDocument document = turn.collection()
                    .sample(turn.random())
                    .filter(_ -> turn.random().nextBoolean() && !turn.collection().isCapped)
                    .map(stored -> edited(stored, WriteActions::increment))
                    .orElseGet(() -> turn.model().newDocument(turn.random()));
            documents.put(id(document), document);
        }
        boolean byId = turn.random().nextBoolean();
        List<BsonDocument> updates = new ArrayList<>();
        for (BsonDocument document : documents.values()) {
            BsonDocument filter = json("{_id: %d}", id(document));
            if (!byId) {
                filter.append("k", document.get("k", BsonNull.VALUE)).append("g", document.get("g"));
            }
            updates.add(json("{q: %s, u: %s, upsert: true}", filter, document));
        }
        BsonDocument command = json(
                        "{update: '%s', ordered: %b}",
                        turn.name(), turn.random().nextBoolean())
                .append("updates", array(updates));
        assertCount(turn.cluster().write(turn.database(), command), "n", updates.size());
        documents.values().forEach(turn.collection()::put);
    }

    /** Inserts new documents among stored ones and repeated {@code _id}s, without an order. */
    private static void repeatImport(Turn turn) {
        List<BsonDocument> added = new ArrayList<>();
        List<BsonDocument> documents = new ArrayList<>();
        for (int i = turn.random().nextInt(1, 10); i > 0; i--) {
            BsonDocument stored = turn.collection().sample(turn.random()).orElseThrow();
            added.add(turn.model().newDocument(turn.random()));
            documents.add(added.getLast());
            documents.add(
                    turn.random().nextBoolean()
                            ? stored
                            : turn.model().newDocument(turn.random()).append("_id", stored.get("_id")));
        }
        BsonDocument command =
                json("{insert: '%s', ordered: false}", turn.name()).append("documents", array(documents));
        assertDuplicate(() -> turn.cluster().write(turn.database(), command));
        added.forEach(turn.collection()::put);
    }

    private static void changeKeys(Turn turn) {
        for (int i = 0; i < 3; i++) {
            BsonDocument before = turn.collection().sample(turn.random()).orElseThrow();
            BsonDocument changes = json(
                    "{k: %d, g: '%s'}",
                    turn.random().nextInt(turn.model().scale().keys()), Documents.group(turn.random()));
            BsonDocument command = json(
                    "{findAndModify: '%s', query: {_id: %d}, update: {$set: %s}}", turn.name(), id(before), changes);
            assertThat(turn.cluster().write(turn.database(), command).get("value"))
                    .isEqualTo(before);
            turn.collection().put(edited(before, document -> document.putAll(changes)));
        }
    }

    private static void deleteMany(Turn turn) {
        Selection selection = turn.random().nextInt(30) == 0
                ? Selection.ALL
                : turn.selections().any();
        BsonDocument command = json("{delete: '%s', deletes: [{q: %s, limit: 0}]}", turn.name(), selection.filter());
        assertCount(
                turn.cluster().change(turn.database(), command),
                "n",
                selection.in(turn.collection().documents()).size());
        turn.collection().remove(selection.matches());
    }

    private static void bulkWrite(Turn turn) {
        BsonDocument old = turn.collection().sample(turn.random()).orElseThrow();
        BsonDocument added = turn.model().newDocument(turn.random());
        BsonDocument command = json(
                "{bulkWrite: 1, nsInfo: [{ns: '%s'}], ops: [{delete: 0, filter: {_id: %d}}, {insert: 0, document: %s},"
                        + " {update: 0, filter: {_id: %d}, updateMods: {$inc: {n: 1}}}]}",
                turn.slot(), id(old), added, id(added));
        BsonDocument reply = turn.cluster().write("admin", command);
        Stream.of("nDeleted", "nInserted", "nModified").forEach(count -> assertCount(reply, count, 1));
        turn.collection().remove(document -> id(document) == id(old));
        turn.collection().put(added);
        turn.collection().put(edited(added, WriteActions::increment));
    }

    private static void applyOps(Turn turn) {
        Cluster cluster = turn.cluster();
        BsonDocument stats = cluster.query(turn.database(), json("{collStats: '%s'}", turn.name()));
        BsonDocument document = turn.model().newDocument(turn.random());
        BsonDocument command = json("{applyOps: [{op: 'i', ns: '%s', o: %s}]}", turn.slot(), document);
        String shard = cluster.hasRouters() ? stats.getDocument("shards").getFirstKey() : Deployment.FIRST_SHARD;
        if (cluster.attempt(cluster.primary(shard), "admin", command)) {
            turn.collection().put(document);
        }
    }

    /** Writes to one or two collections. A transient error, which a concurrent migration can cause, aborts it. */
    private static void transact(Turn first) {
        Cluster cluster = first.cluster();
        String address = cluster.router();
        BsonDocument session = cluster.nextTransaction().append("autocommit", BsonBoolean.FALSE);
        List<Runnable> effects = new ArrayList<>();
        boolean commits = first.random().nextInt(4) > 0;
        try {
            for (Turn turn :
                    Stream.of(first, first.onAnother()).filter(TRANSACTIONAL).toList()) {
                BsonDocument added = turn.model().newDocument(turn.random());
                Selection selection = turn.selections().ids();
                BsonDocument insert = json("{insert: '%s', documents: [%s]}", turn.name(), added);
                if (effects.isEmpty()) {
                    insert.put("startTransaction", BsonBoolean.TRUE);
                }
                cluster.change(address, turn.database(), within(session, insert));
                BsonDocument update = json(
                        "{update: '%s', updates: [{q: %s, u: {$inc: {n: 1}}, multi: true}]}",
                        turn.name(), selection.filter());
                cluster.change(address, turn.database(), within(session, update));
                effects.add(() -> {
                    turn.collection().put(added);
                    selection
                            .in(turn.collection().documents())
                            .forEach(document -> turn.collection().put(edited(document, WriteActions::increment)));
                });
            }
            cluster.change(
                    address,
                    "admin",
                    within(session, json(commits ? "{commitTransaction: 1}" : "{abortTransaction: 1}")));
        } catch (CommandException error) {
            if (!error.labels().contains(ErrorLabels.TRANSIENT)) {
                throw error;
            }
            cluster.attempt(
                    address, "admin", within(session, json("{abortTransaction: 1}")), ErrorCode.NO_SUCH_TRANSACTION);
            return;
        }
        if (commits) {
            effects.forEach(Runnable::run);
        }
    }

    private static BsonDocument within(BsonDocument session, BsonDocument command) {
        command.putAll(session);
        return command;
    }

    private static void assertCount(BsonDocument reply, String field, int expected) {
        assertThat(integer(reply, field)).as("%s in %s", field, reply).isEqualTo(expected);
    }
}
