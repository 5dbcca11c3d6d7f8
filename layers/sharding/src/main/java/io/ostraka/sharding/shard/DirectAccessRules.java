package io.ostraka.sharding.shard;

import io.ostraka.command.request.cluster.RoutingReply;
import io.ostraka.command.request.cluster.RoutingRequests.GetShardsRequest;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.placement.Ownerships;
import java.util.Optional;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Decides whether a shard holds all of what a direct client asks for. Thread-safe. */
@NullMarked
record DirectAccessRules(ShardGuard guard) {
    static final String PARTIAL = "holds only part of it";
    private static final String ELSEWHERE = "does not hold it";
    private static final String TRACKED = "would remove a collection that the config servers track";

    /** Limits the delay of a request for local data while the config servers are down. */
    private static final long OPTIONAL_CHECK_MILLIS = 1_000;

    /** Returns why a client must use a router, as the end of a sentence about this shard. It may wait, so the caller holds no lock. */
    Optional<String> objection(DirectTarget target, Operation operation) {
        if (target.database().isEmpty()) {
            BsonDocument reply = guard.parts().config().ask(new GetShardsRequest().toBson(), operation);
            return Optional.of(PARTIAL).filter(_ -> reply.getArray("shards").size() > 1);
        }
        return target.collection().isEmpty() ? ofDatabase(target, operation) : ofCollection(target, operation);
    }

    /** Whether a tracked collection has keys that other shards own. */
    static boolean isPartial(CollectionEntry entry) {
        return tracked(entry)
                .filter(ownership -> !ownership.owned().covers(Ownerships.allKeys(ownership.key())))
                .isPresent();
    }

    private static Optional<Ownership> tracked(CollectionEntry entry) {
        return entry.ownership().filter(ownership -> !ownership.isPrepared());
    }

    /** Waits while the owner of one of the collection's ranges is being decided. */
    private Optional<CollectionEntry> settled(String name, Operation operation) {
        Optional<CollectionEntry> entry = guard.parts().snapshots().catalog().find(name);
        if (entry.flatMap(CollectionEntry::ownership)
                .filter(ownership -> !ownership.committing().isEmpty())
                .isEmpty()) {
            return entry;
        }
        var _ = guard.awaitDecided(operation, entry.orElseThrow().namespace());
        return guard.parts().snapshots().catalog().find(name);
    }

    private Optional<String> ofCollection(DirectTarget target, Operation operation) {
        Optional<CollectionEntry> entry = settled(target.name(), operation);
        if (entry.flatMap(DirectAccessRules::tracked).isPresent()) {
            return isPartial(entry.orElseThrow())
                    ? Optional.of(PARTIAL)
                    : Optional.of(TRACKED).filter(_ -> target.use().removes());
        }
        if (isKnownAsUntracked(target)) {
            return Optional.empty();
        }
        // A collection becomes tracked before it moves, so one that is here stays usable without the config servers.
        return describe(target.database(), entry.isPresent(), operation)
                .flatMap(reply -> ofUntracked(target, entry.isPresent(), reply));
    }

    private Optional<String> ofUntracked(DirectTarget target, boolean exists, BsonDocument reply) {
        boolean creates = !exists && target.use().creates();
        Optional<RoutingReply.Database> database = RoutingReply.Database.in(reply);
        if (database.isEmpty()) {
            return Optional.of("would create it in a database that the cluster does not have")
                    .filter(_ -> creates);
        }
        BsonString self = self();
        boolean isTracked = reply.getDocument("collections").containsKey(target.collection());
        // The config servers track a collection shortly before its shard learns of that.
        boolean here = database.get().primary().name().equals(self.getValue())
                && (!isTracked
                        || (exists
                                && self.equals(reply.getDocument("collections").get(target.collection()))));
        boolean leaving = reply.getBoolean("closed", BsonBoolean.FALSE).getValue();
        return !here || (leaving && creates)
                ? Optional.of(ELSEWHERE)
                : Optional.of(TRACKED).filter(_ -> isTracked && target.use().removes());
    }

    private Optional<String> ofDatabase(DirectTarget target, Operation operation) {
        String name = target.database();
        if (guard.parts().snapshots().catalog().ofDatabase(name).stream()
                .anyMatch(entry -> isPartial(entry.namespace().toString(), operation))) {
            return Optional.of(PARTIAL);
        }
        BsonDocument reply = describe(name, false, operation).orElseThrow();
        return RoutingReply.Database.in(reply)
                .filter(database -> !database.primary().name().equals(self().getValue())
                        || !reply.getDocument("collections").values().stream().allMatch(self()::equals))
                .map(_ -> PARTIAL)
                .or(() -> Optional.of(TRACKED)
                        .filter(_ -> target.use().removes()
                                && !reply.getDocument("collections", new BsonDocument())
                                        .isEmpty()));
    }

    private boolean isPartial(String name, Operation operation) {
        return settled(name, operation)
                .filter(entry -> !ReshardPlan.isCopy(entry.namespace()) && isPartial(entry))
                .isPresent();
    }

    private BsonString self() {
        return new BsonString(
                guard.parts().identity().get().orElseThrow().shard().name());
    }

    /** Uses the cache that serves the requests of routers. */
    private boolean isKnownAsUntracked(DirectTarget target) {
        Optional<KnownDatabase> known = guard.databases().find(target.database());
        if (known.isEmpty() || known.get().tracks(Optional.of(target.collection()))) {
            return false;
        }
        try (Snapshot snapshot = guard.parts().snapshots().open()) {
            return known.get().isCurrent(target.database(), snapshot)
                    && known.get().isCurrent(target.name(), snapshot);
        }
    }

    /** Returns the config servers' description of a database. It is empty only if it is {@code optional} and they do not reply. */
    private Optional<BsonDocument> describe(String database, boolean optional, Operation operation) {
        Deadline deadline = optional ? operation.deadline().atMost(OPTIONAL_CHECK_MILLIS) : operation.deadline();
        try {
            return Optional.of(guard.describeDatabase(database, operation.task(operation.command(), deadline)));
        } catch (CommandException e) {
            operation.checkAlive();
            if (!optional) {
                throw e;
            }
            return Optional.empty();
        }
    }
}
