package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Action.EXISTS;
import static io.ostraka.acceptance.combination.Action.SHARDED;
import static io.ostraka.acceptance.combination.Action.UNSHARDED;
import static io.ostraka.acceptance.combination.Json.json;

import io.ostraka.acceptance.support.Layouts;
import io.ostraka.core.error.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;

/** The actions that give a collection a shard key, change it or remove it. */
final class KeyActions {
    private static final Predicate<Turn> REVERSIBLE =
            EXISTS.and(turn -> turn.collection().previousKey.isPresent());

    private static final List<String> KEYS = List.of(
            "{k: 1}",
            "{k: 'hashed'}",
            "{k: 1, t: 1}",
            "{_id: 1}",
            "{_id: 'hashed'}",
            "{k: 1, _id: 1}",
            "{g: 1, k: 'hashed'}",
            "{'nested.x': 1, u: 1}");
    private static final List<String> SERIES_KEYS = List.of("{k: 1}", "{k: 'hashed'}", "{k: 1, t: 1}", "{t: 1}");

    static final Action SHARD = new Action("shard", 5, "shardCollection", UNSHARDED, KeyActions::shard);

    static final List<Action> ALL = List.of(
            SHARD,
            new Action("shard with a default", 1, "setShardKey", EXISTS, KeyActions::setDefault),
            new Action("colocate", 2, "", SHARDED, KeyActions::colocate),
            new Action("refine", 2, "refineCollectionShardKey", SHARDED, KeyActions::refine),
            new Action("reshard", 3, "reshardCollection", SHARDED, turn -> changeKey(turn, resharding(turn))),
            new Action("reshard reversibly", 4, "", SHARDED, KeyActions::reshardReversibly),
            new Action(
                    "interrupt a resharding",
                    1,
                    "abortReshardCollection commitReshardCollection",
                    SHARDED.and(REVERSIBLE.negate()),
                    KeyActions::interruptResharding),
            new Action(
                    "abort a move",
                    1,
                    "abortMoveCollection abortUnshardCollection",
                    EXISTS.and(REVERSIBLE.negate()),
                    KeyActions::abortMove),
            new Action("revert", 12, "revertReshardCollection", REVERSIBLE, KeyActions::revert),
            new Action("finalize", 6, "finalizeReshardCollection", REVERSIBLE, KeyActions::finalizeResharding),
            new Action("unshard", 2, "unshardCollection", SHARDED, KeyActions::unshard),
            new Action("move the collection", 4, "moveCollection", UNSHARDED, KeyActions::moveCollection),
            new Action("untrack", 2, "untrackUnshardedCollection", UNSHARDED, KeyActions::untrack));

    private KeyActions() {}

    private static BsonDocument drawKey(Turn turn) {
        return json(turn.pick(
                turn.collection().isTimeSeries() ? SERIES_KEYS : KEYS, key -> isAllowed(turn, key.contains("u:"))));
    }

    /** Chunk bounds may leave a zone, so a run that looks for the values of {@code u} keeps it out of shard keys. */
    private static boolean isAllowed(Turn turn, boolean usesUniqueField) {
        return !usesUniqueField || !Residency.applies(turn.cluster());
    }

    /** Returns a command with a key, which has the simple collation, and with a drawn layout. */
    private static BsonDocument withKey(Turn turn, String name, BsonDocument key) {
        BsonDocument command = json("{%s: '%s', key: %s}", name, turn.slot(), key);
        if (turn.collection().kind() == CollectionKind.COLLATED) {
            command.put("collation", json("{locale: 'simple'}"));
        }
        if (!turn.collection().isTimeSeries() && turn.random().nextBoolean()) {
            command.put("layout", new BsonString(Layouts.draw(turn.random())));
        }
        return command.append(
                "globalUniqueIndexes", BsonBoolean.valueOf(turn.random().nextBoolean()));
    }

    private static void indexKey(Turn turn, BsonDocument key) {
        if (turn.collection().size() > 0 && !key.equals(json("{_id: 1}"))) {
            turn.cluster()
                    .attempt(
                            turn.database(),
                            json(
                                    "{createIndexes: '%s', indexes: [{key: %s, name: '%s', collation: {locale: 'simple'}}]}",
                                    turn.name(), key, key.toJson().replaceAll("\\W", "")));
        }
    }

    static void shard(Turn turn) {
        changeKey(turn, sharding(turn));
    }

    /** Shards an empty collection, all of whose keys are in one zone. */
    static void shardInZone(Turn turn) {
        BsonDocument key = turn.collection().kind() == CollectionKind.COLLATED ? json("{k: 1}") : drawKey(turn);
        BsonDocument range = json("{updateZoneKeyRange: '%s'}", turn.slot());
        range.putAll(Residency.wholeRange(key));
        turn.cluster().admin(range);
        turn.cluster().admin(withKey(turn, "shardCollection", key).append("globalUniqueIndexes", BsonBoolean.FALSE));
        turn.collection().shardKey = Optional.of(key);
    }

    /** Tries a few keys, without concurrent writes. */
    static void shardIfPossible(Turn turn) {
        for (int i = 0; i < 3 && !turn.collection().isSharded() && !turn.collection().isCapped; i++) {
            BsonDocument command = sharding(turn).append("globalUniqueIndexes", BsonBoolean.TRUE);
            if (turn.cluster().attempt("admin", command)) {
                turn.collection().shardKey = Optional.of(command.getDocument("key"));
            }
        }
    }

    private static BsonDocument sharding(Turn turn) {
        BsonDocument key = drawKey(turn);
        indexKey(turn, key);
        BsonDocument command = withKey(turn, "shardCollection", key);
        if (turn.collection().size() > 0) {
            command.remove("layout");
        }
        return command;
    }

    private static boolean changeKey(Turn turn, BsonDocument command, ErrorCode... refusals) {
        boolean changed = turn.underLoad(() -> turn.cluster().attempt("admin", command, refusals));
        if (changed) {
            turn.collection().shardKey = Optional.of(command.getDocument("key"));
        }
        return changed;
    }

    private static void setDefault(Turn turn) {
        BsonDocument key = turn.collection().shardKey.orElseGet(() -> json("{k: 1, _id: 1}"));
        indexKey(turn, key);
        changeKey(turn, json("{setShardKey: '%s', key: %s, default: {k: 2}}", turn.slot(), key));
    }

    private static void colocate(Turn turn) {
        Turn other = turn.onAnother();
        if (!other.exists()) {
            return;
        }
        BsonDocument key = other.collection()
                .shardKey
                .orElseGet(() -> turn.collection().shardKey.orElseThrow());
        indexKey(other, key);
        BsonDocument command = withKey(other, "shardCollection", key);
        command.keySet().retainAll(List.of("shardCollection", "key", "collation"));
        boolean leaves = other.collection().isSharded() && turn.random().nextBoolean();
        // A defragmentation stays unfinished while migrations are disabled.
        boolean busy = Stream.of(turn, other)
                .flatMap(each -> turn.cluster().tracked(each.slot()).stream())
                .anyMatch(entry -> entry.containsKey("defragmentCollection") || entry.containsKey("reshardingFields"));
        List<ErrorCode> refusals = new ArrayList<>();
        if (busy) {
            refusals.add(ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS);
        }
        // A default is part of the key, and shardCollection cannot name it.
        if (turn.cluster()
                .tracked(other.slot())
                .filter(entry -> entry.containsKey("keyDefaults"))
                .isPresent()) {
            refusals.add(ErrorCode.ALREADY_INITIALIZED);
        }
        changeKey(
                other,
                command.append(
                        "colocateWith",
                        leaves ? BsonBoolean.FALSE : new BsonString(turn.slot().toString())),
                refusals.toArray(ErrorCode[]::new));
    }

    private static void refine(Turn turn) {
        BsonDocument key = turn.collection().shardKey.orElseThrow().clone();
        key.putIfAbsent(
                turn.pick(List.of("t", "_id", "u"), field -> isAllowed(turn, field.equals("u"))), new BsonInt32(1));
        indexKey(turn, key);
        changeKey(turn, json("{refineCollectionShardKey: '%s', key: %s}", turn.slot(), key));
    }

    private static BsonDocument resharding(Turn turn) {
        BsonDocument command = withKey(turn, "reshardCollection", drawKey(turn));
        // Without new zones, the resharding must keep the old ones or be refused.
        if (Residency.applies(turn.cluster()) && turn.random().nextInt(4) > 0) {
            command.put("zones", Json.array(List.of(Residency.wholeRange(command.getDocument("key")))));
        }
        return command.append("forceRedistribution", BsonBoolean.TRUE)
                .append("numInitialChunks", new BsonInt32(1 + turn.random().nextInt(5)));
    }

    private static void reshardReversibly(Turn turn) {
        // Until a reversible resharding is finalized, only a repetition of its command succeeds, and that changes
        // nothing.
        Optional<BsonDocument> previous = turn.collection().previousKey.or(() -> turn.collection().shardKey);
        if (changeKey(turn, resharding(turn).append("reversible", BsonBoolean.TRUE))) {
            turn.collection().previousKey = previous;
        }
    }

    private static void interruptResharding(Turn turn) {
        BsonDocument command = resharding(turn);
        if (interrupt(turn, command, turn.pick(List.of("abortReshardCollection", "commitReshardCollection")))) {
            turn.collection().shardKey = Optional.of(command.getDocument("key"));
        }
    }

    private static void abortMove(Turn turn) {
        boolean sharded = turn.collection().isSharded();
        BsonDocument command = json(
                "{%s: '%s', toShard: '%s'}",
                sharded ? "unshardCollection" : "moveCollection", turn.slot(), turn.anyShard());
        if (interrupt(turn, command, sharded ? "abortUnshardCollection" : "abortMoveCollection")) {
            turn.collection().shardKey = Optional.empty();
        }
    }

    /** Sends a second command as soon as a resharding has started. Returns whether the resharding succeeded. */
    private static boolean interrupt(Turn turn, BsonDocument resharding, String interruption) {
        Cluster cluster = turn.cluster();
        CompletableFuture<Boolean> running = CompletableFuture.supplyAsync(
                () -> cluster.attempt("admin", resharding, ErrorCode.RESHARD_COLLECTION_ABORTED),
                Thread::startVirtualThread);
        cluster.await(
                "a resharding",
                () -> running.isDone()
                        || cluster.tracked(turn.slot())
                                .filter(entry -> entry.containsKey("reshardingFields"))
                                .isPresent());
        cluster.attempt(
                "admin",
                json("{%s: '%s'}", interruption, turn.slot()),
                ErrorCode.NO_SUCH_RESHARD_COLLECTION,
                ErrorCode.RESHARD_COLLECTION_COMMITTED);
        return running.join();
    }

    private static void revert(Turn turn) {
        BsonDocument command = json("{revertReshardCollection: '%s'}", turn.slot());
        turn.underLoad(() -> turn.cluster().admin(command).containsKey("ok"));
        turn.collection().shardKey = turn.collection().previousKey;
        turn.collection().previousKey = Optional.empty();
    }

    static void finalizeResharding(Turn turn) {
        turn.cluster().admin(json("{finalizeReshardCollection: '%s'}", turn.slot()));
        turn.collection().previousKey = Optional.empty();
    }

    private static void unshard(Turn turn) {
        BsonDocument command = json("{unshardCollection: '%s', toShard: '%s'}", turn.slot(), turn.anyShard());
        if (turn.underLoad(() -> turn.cluster().attempt("admin", command))) {
            turn.collection().shardKey = Optional.empty();
        }
    }

    private static void moveCollection(Turn turn) {
        BsonDocument command = json("{moveCollection: '%s', toShard: '%s'}", turn.slot(), turn.anyShard());
        turn.underLoad(() -> turn.cluster().attempt("admin", command));
    }

    private static void untrack(Turn turn) {
        turn.cluster()
                .attempt("admin", json("{untrackUnshardedCollection: '%s'}", turn.slot()), ErrorCode.OPERATION_FAILED);
    }
}
