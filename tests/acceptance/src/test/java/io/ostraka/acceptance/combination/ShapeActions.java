package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Action.ALWAYS;
import static io.ostraka.acceptance.combination.Action.EXISTS;
import static io.ostraka.acceptance.combination.Action.REAL;
import static io.ostraka.acceptance.combination.Action.UNSHARDED;
import static io.ostraka.acceptance.combination.Json.array;
import static io.ostraka.acceptance.combination.Json.json;

import io.ostraka.core.error.ErrorCode;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.bson.BsonDocument;

/** The actions that create, copy, rename and drop collections, and change their indexes and options. */
final class ShapeActions {
    private static final Predicate<Turn> INDEXED =
            EXISTS.and(turn -> !turn.collection().indexes.isEmpty());
    private static final String SEARCH_DEFINITION = "{mappings: {fields: {text: {type: 'string'},"
            + " point: {type: 'vector', numDimensions: 2, similarity: 'euclidean'}, %s: {type: 'number'},"
            + " g: {type: 'token'}}}}";

    static final Action CREATE = new Action("create", 20, "create", EXISTS.negate(), ShapeActions::create);
    static final Action CREATE_INDEX =
            new Action("create indexes", 6, "createIndexes", EXISTS, ShapeActions::createIndexes);
    static final Action CHANGE_SEARCH_INDEX = new Action(
            "change the search index",
            8,
            "createSearchIndexes updateSearchIndex dropSearchIndex",
            REAL.and(EXISTS),
            ShapeActions::changeSearchIndex);

    static final Action DROP = new Action("drop", 1, "drop", EXISTS, ShapeActions::drop);

    static final List<Action> ALL = List.of(
            CREATE,
            CREATE_INDEX,
            new Action("drop an index", 2, "dropIndexes", INDEXED, ShapeActions::dropIndex),
            new Action("hide an index", 1, "collMod", INDEXED, ShapeActions::toggleHidden),
            new Action("change options", 1, "", EXISTS, ShapeActions::changeOptions),
            new Action("create a view", 1, "", ALWAYS, ShapeActions::createView),
            DROP,
            new Action("drop the database", 1, "dropDatabase", EXISTS, ShapeActions::dropDatabase),
            new Action("rename", 3, "renameCollection", EXISTS, ShapeActions::rename),
            new Action("convert to capped", 1, "convertToCapped", UNSHARDED, ShapeActions::convertToCapped),
            new Action("clone as capped", 1, "cloneCollectionAsCapped", UNSHARDED, ShapeActions::cloneAsCapped),
            new Action("$out", 2, "aggregate", EXISTS, ShapeActions::out),
            new Action("$merge", 2, "", EXISTS, ShapeActions::merge),
            CHANGE_SEARCH_INDEX);

    private ShapeActions() {}

    /** A third of the collections are sharded while they are empty, which can store them in key order. */
    private static void create(Turn turn) {
        // Only one collection is large, because every step reads all of them.
        Setup.Scale scale =
                turn.slot().equals(Slot.ALL.getFirst()) ? turn.model().scale() : Setup.Scale.SMALL;
        boolean zoned = Residency.applies(turn.cluster());
        CollectionKind kind = turn.pick(scale.kinds(), each -> !zoned || each != CollectionKind.CAPPED);
        BsonDocument command = json("{create: '%s'}", turn.name());
        command.putAll(json(kind.options));
        turn.cluster().change(turn.database(), command);
        turn.model().create(turn.slot(), kind);
        if (zoned) {
            KeyActions.shardInZone(turn);
        } else if (turn.cluster().hasRouters() && turn.random().nextInt(3) == 0) {
            KeyActions.shard(turn);
        }
        WriteActions.insert(turn, scale.batch());
    }

    private static void createIndexes(Turn turn) {
        for (int i = turn.random().nextInt(3); i >= 0; i--) {
            createIndex(turn, turn.pick(List.of(IndexKind.values())));
        }
    }

    static void createIndex(Turn turn, IndexKind kind) {
        BsonDocument definition = kind.definition();
        if (Residency.applies(turn.cluster()) && turn.random().nextBoolean()) {
            definition.replace("global", json("{zone: '%s'}", Residency.ZONE));
        }
        BsonDocument command = json("{createIndexes: '%s', indexes: [%s]}", turn.name(), definition);
        if (!turn.collection().indexes.contains(kind)
                && turn.underLoad(() -> turn.cluster().attempt(turn.database(), command))) {
            turn.collection().indexes.add(kind);
        }
    }

    private static void dropIndex(Turn turn) {
        IndexKind kind = turn.pick(List.copyOf(turn.collection().indexes));
        BsonDocument command = json("{dropIndexes: '%s', index: '%s'}", turn.name(), kind.indexName());
        if (turn.cluster().attempt(turn.database(), command, ErrorCode.CANNOT_DROP_SHARD_KEY_INDEX)) {
            turn.collection().indexes.remove(kind);
            turn.collection().hidden.remove(kind);
        }
    }

    private static void toggleHidden(Turn turn) {
        IndexKind kind = turn.pick(List.copyOf(turn.collection().indexes));
        boolean hides = !turn.collection().hidden.contains(kind);
        BsonDocument command =
                json("{collMod: '%s', index: {name: '%s', hidden: %b}}", turn.name(), kind.indexName(), hides);
        if (turn.cluster().attempt(turn.database(), command)
                && !turn.collection().hidden.remove(kind)) {
            turn.collection().hidden.add(kind);
        }
    }

    private static void changeOptions(Turn turn) {
        String option = turn.pick(List.of(
                "changeStreamPreAndPostImages: {enabled: true}",
                "changeStreamPreAndPostImages: {enabled: false}",
                "validator: {n: {$gte: 0}}",
                "timeseries: {granularity: 'hours'}"));
        turn.cluster().attempt(turn.database(), json("{collMod: '%s', %s}", turn.name(), option));
    }

    private static void createView(Turn turn) {
        if (turn.model().views.add(turn.slot())) {
            turn.cluster()
                    .change(
                            turn.database(),
                            json(
                                    "{create: '%s', viewOn: '%s', pipeline: [{$match: %s}]}",
                                    turn.slot().viewName(), turn.name(), QueryReaders.VIEW.filter()));
        }
    }

    private static void drop(Turn turn) {
        turn.cluster().change(turn.database(), json("{drop: '%s'}", turn.name()));
        turn.model().collections.remove(turn.slot());
    }

    private static void dropDatabase(Turn turn) {
        turn.cluster().change(turn.database(), json("{dropDatabase: 1}"));
        turn.model().collections.keySet().removeIf(slot -> slot.database().equals(turn.database()));
        turn.model().views.removeIf(slot -> slot.database().equals(turn.database()));
    }

    private static void rename(Turn turn) {
        Slot target = turn.onAnother().slot();
        BsonDocument command = json("{renameCollection: '%s', to: '%s', dropTarget: true}", turn.slot(), target);
        if (turn.cluster().attempt("admin", command, ErrorCode.COMMAND_FAILED)) {
            CollectionModel renamed = turn.model().collections.remove(turn.slot());
            // A rename aborts a resharding that can still be reverted.
            renamed.previousKey = Optional.empty();
            turn.model().collections.put(target, renamed);
        }
    }

    private static void convertToCapped(Turn turn) {
        turn.collection().isCapped |= turn.collection().kind() != CollectionKind.CAPPED
                && turn.cluster().attempt(turn.database(), json("{convertToCapped: '%s', size: 1e9}", turn.name()));
    }

    /** The clone keeps the source's collation and its limit of documents. */
    private static void cloneAsCapped(Turn turn) {
        Turn target = turn.onAnother();
        if (!target.database().equals(turn.database())) {
            return;
        }
        if (target.exists()) {
            drop(target);
        }
        BsonDocument command =
                json("{cloneCollectionAsCapped: '%s', toCollection: '%s', size: 1e9}", turn.name(), target.name());
        if (turn.cluster().attempt(turn.database(), command)) {
            CollectionKind kind = turn.collection().kind();
            boolean inherited = kind == CollectionKind.COLLATED || kind == CollectionKind.CAPPED;
            CollectionModel clone = turn.model().create(target.slot(), inherited ? kind : CollectionKind.PLAIN);
            clone.isCapped = true;
            turn.collection().documents().forEach(clone::put);
        }
    }

    private static void out(Turn turn) {
        Turn target = turn.onAnother();
        List<BsonDocument> copied = copyable(turn, _ -> true);
        if (copy(turn, copied, json("{$out: {db: '%s', coll: '%s'}}", target.database(), target.name()))) {
            CollectionModel replaced =
                    target.exists() ? target.collection() : turn.model().create(target.slot(), CollectionKind.PLAIN);
            replaced.remove(_ -> true);
            copied.forEach(replaced::put);
            replaced.replacements++;
        }
    }

    private static void merge(Turn turn) {
        Turn target = turn.onAnother();
        if (!target.exists() || target.collection().isCapped) {
            return;
        }
        // $merge matches on the shard key, so it needs one, and would repeat an _id under another key.
        List<BsonDocument> copied = copyable(
                turn,
                document -> document.isNumber("k")
                        && target.collection().find(Documents.id(document)).isEmpty());
        if (copy(turn, copied, json("{$merge: {into: {db: '%s', coll: '%s'}}}", target.database(), target.name()))) {
            copied.forEach(target.collection()::put);
        }
    }

    /** Selects up to 200 documents that no collection would expire. */
    private static List<BsonDocument> copyable(Turn turn, Predicate<BsonDocument> allowed) {
        long first = Documents.dayMillis(turn.model().firstDay());
        return turn.collection().documents().stream()
                .filter(allowed.and(document -> Documents.time(document) >= first))
                .limit(200)
                .toList();
    }

    private static boolean copy(Turn turn, List<BsonDocument> documents, BsonDocument stage) {
        BsonDocument command = json(
                "{aggregate: '%s', pipeline: [%s, %s], cursor: {}}",
                turn.name(),
                json(
                        "{$match: {_id: {$in: %s}}}",
                        array(documents.stream().map(each -> each.get("_id")).toList())),
                stage);
        return turn.cluster()
                .attempt(
                        turn.database(),
                        command,
                        ErrorCode.OUT_CANNOT_BE_CAPPED,
                        ErrorCode.NAMESPACE_CANNOT_BE_SHARDED);
    }

    private static void changeSearchIndex(Turn turn) {
        BsonDocument definition = json(SEARCH_DEFINITION, turn.pick(List.of("n", "k")));
        CollectionModel collection = turn.collection();
        if (!collection.hasSearchIndex) {
            collection.hasSearchIndex = turn.cluster()
                    .attempt(
                            turn.database(),
                            json(
                                    "{createSearchIndexes: '%s', indexes: [{name: 'default', definition: %s}]}",
                                    turn.name(), definition));
        } else if (turn.random().nextBoolean()) {
            turn.cluster()
                    .attempt(
                            turn.database(),
                            json(
                                    "{updateSearchIndex: '%s', name: 'default', definition: %s}",
                                    turn.name(), definition));
        } else {
            collection.hasSearchIndex = !turn.cluster()
                    .attempt(turn.database(), json("{dropSearchIndex: '%s', name: 'default'}", turn.name()));
        }
    }
}
