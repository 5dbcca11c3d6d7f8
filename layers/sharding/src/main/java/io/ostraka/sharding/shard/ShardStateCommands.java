package io.ostraka.sharding.shard;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.ORPHANED_RANGE_CLEAN_UP_FAILED;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.layout.ShardKeyIndex;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.consistency.LocalCollection;
import io.ostraka.sharding.protocol.MembershipRequests.LocalCatalogRequest;
import io.ostraka.sharding.state.MigrationRecipientDocument;
import io.ostraka.sharding.state.RangeDeletionTask;
import io.ostraka.sharding.state.StateCollection;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonTimestamp;

/**
 * What an administrator asks a shard itself, not a router.
 *
 * <pre>
 * { cleanupOrphaned: "db.coll" }   →  { }         deletes what moves have left behind, also what waits for its time
 * { shardingState: 1 }             →  { enabled, configServer, shardName, shardHost, clusterId, versions: { ns: { placementVersion, timestamp } } }
 * { _shardsvrLocalCatalog: "db" }  →  { collections: [LocalCollection ...] }
 * </pre>
 */
public final class ShardStateCommands {

    private final Snapshots snapshots;
    private final ReplicaSet set;
    private final RangeDeleter deleter;
    private final Supplier<Optional<ShardIdentity>> identity;

    /** @param identity of this shard, once it has joined a cluster */
    public ShardStateCommands(
            Snapshots snapshots, ReplicaSet set, RangeDeleter deleter, Supplier<Optional<ShardIdentity>> identity) {
        this.snapshots = snapshots;
        this.set = set;
        this.deleter = deleter;
        this.identity = identity;
    }

    public List<Command<?>> all() {
        return List.of(
                ShardingSpecs.CLEANUP_ORPHANED.withParser(this::namespace).handle(this::clean),
                ShardingSpecs.SHARDING_STATE.withParser(_ -> 1).handle(this::state),
                CommandSpec.internal(
                                LocalCatalogRequest.NAME, CommandRequirements.Kind.READ, LocalCatalogRequest::parse)
                        .handle((request, _) -> local(request.database())));
    }

    private BsonDocument local(String database) {
        List<LocalCollection> collections = new ArrayList<>();
        try (Snapshot snapshot = snapshots.open()) {
            Set<UUID> cleaning = StateCollection.RANGE_DELETIONS.all(snapshot).stream()
                    .map(RangeDeletionTask::collection)
                    .collect(Collectors.toSet());
            for (CollectionEntry entry : snapshot.catalog().ofDatabase(database)) {
                if (!entry.isView() && !ReshardPlan.isCopy(entry.namespace())) {
                    collections.add(local(snapshot, entry, cleaning));
                }
            }
        }
        return LocalCollection.toReply(collections);
    }

    private LocalCollection local(Snapshot snapshot, CollectionEntry entry, Set<UUID> cleaning) {
        boolean keyIndex = entry.ownership()
                .map(owned -> ShardKeyIndex.choose(entry, owned.key()).isPresent())
                .orElse(true);
        return new LocalCollection(
                identity.get().map(ShardIdentity::shard).orElse(ShardId.CONFIG),
                entry.namespace(),
                entry.uuid(),
                snapshot.totals(entry).owned(),
                entry.options(),
                entry.indexes().stream()
                        .filter(IndexEntry::isReady)
                        .map(index -> index.definition().toDocument().toBson())
                        .toList(),
                keyIndex,
                cleaning.contains(entry.uuid()));
    }

    private Namespace namespace(Fields fields) {
        IgnoredOptions.accept(fields, "startingFromKey"); // of releases that deleted one range at a time
        IgnoredOptions.accept(fields, "secondaryThrottle");
        return Namespace.parse(fields.ownString());
    }

    private BsonDocument clean(Namespace namespace, Operation operation) {
        if (identity.get().isEmpty()) {
            throw INVALID_OPTIONS.because("This server is not a shard; run cleanupOrphaned on a shard's primary");
        }
        operation.checkAlive();
        if (deleter.finish(namespace) > 0) {
            throw ORPHANED_RANGE_CLEAN_UP_FAILED.because(
                    "Orphaned documents of '%s' are locked by another operation or transaction. Retry later.",
                    namespace);
        }
        return new BsonDocument();
    }

    private BsonDocument state(int one, Operation operation) {
        Optional<ShardIdentity> mine = identity.get();
        BsonDocument reply = new BsonDocument("enabled", BsonBoolean.valueOf(mine.isPresent()));
        if (mine.isEmpty()) {
            return reply;
        }
        BsonDocument versions = new BsonDocument();
        try (Snapshot snapshot = snapshots.open()) {
            for (CollectionEntry entry : snapshot.catalog().all()) {
                entry.ownership()
                        .filter(owned -> !owned.isPrepared())
                        .ifPresent(owned -> versions.put(entry.namespace().toString(), version(owned)));
            }
            if (operation.client().ofCluster()) {
                reply.append("ownedRanges", ownedRanges(snapshot));
            }
        }
        return reply.append("configServer", new BsonString(mine.get().configConnectionString()))
                .append("shardName", new BsonString(mine.get().shard().name()))
                .append("shardHost", new BsonString(set.connectionString()))
                .append("clusterId", new BsonObjectId(mine.get().clusterId()))
                .append("versions", versions);
    }

    /** Maps each tracked collection's UUID to the checksum of its owned ranges, or to null while they are changing. */
    public static BsonDocument ownedRanges(Snapshot snapshot) {
        BsonDocument checksums = new BsonDocument();
        for (CollectionEntry entry : snapshot.catalog().all()) {
            entry.ownership()
                    .ifPresent(owned -> checksums.put(
                            entry.uuid().toString(),
                            owned.blocked().isEmpty()
                                    ? new BsonInt64(owned.owned().checksum())
                                    : BsonNull.VALUE));
        }
        StateCollection.MIGRATION_RECIPIENTS.all(snapshot).stream()
                .filter(MigrationRecipientDocument::isDrained)
                .forEach(recipient ->
                        checksums.put(recipient.migration().collection().toString(), BsonNull.VALUE));
        return checksums;
    }

    private static BsonDocument version(Ownership owned) {
        return new BsonDocument(
                        "placementVersion", new BsonTimestamp(owned.version().asLong()))
                .append("timestamp", owned.version().generation().timestamp());
    }
}
