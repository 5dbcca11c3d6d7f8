package io.ostraka.sharding.lock;

import static io.ostraka.sharding.lock.Lock.Mode.EXCLUSIVE;
import static io.ostraka.sharding.lock.Lock.Mode.INTENT_EXCLUSIVE;
import static io.ostraka.sharding.lock.Lock.Mode.SHARED;
import static io.ostraka.sharding.lock.Lock.Resource.CHUNKS;
import static io.ostraka.sharding.lock.Lock.Resource.COLLECTION;
import static io.ostraka.sharding.lock.Lock.Resource.DATABASE;
import static io.ostraka.sharding.lock.Lock.Resource.DONOR;
import static io.ostraka.sharding.lock.Lock.Resource.PRIMARY;
import static io.ostraka.sharding.lock.Lock.Resource.RECIPIENT;
import static io.ostraka.sharding.lock.Lock.Resource.SHARD;
import static io.ostraka.sharding.lock.Lock.Resource.TOPOLOGY;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** All the locks of one operation. The factory methods are the table in docs/internals/ddl.md. Immutable. */
@NullMarked
public final class LockRequest {
    /** For an operation whose steps take their own locks. */
    public static final LockRequest NONE = new LockRequest("", "", Kind.OTHER, Stream.empty());

    /** Decides which operations abort which. */
    private enum Kind {
        MIGRATION,
        INDEX_BUILD,
        RESHARDING,
        DROP_OR_RENAME,
        OTHER
    }

    private final String operation;
    private final String target;
    private final Kind kind;
    private final List<Lock> locks;

    private LockRequest(String operation, Object target, Kind kind, Stream<Lock> locks) {
        this.operation = operation;
        this.target = target.toString();
        this.kind = kind;
        this.locks = locks.distinct().toList();
    }

    private LockRequest and(Stream<Lock> more) {
        return new LockRequest(operation, target, kind, Stream.concat(locks.stream(), more));
    }

    private static Stream<Lock> collection(Namespace namespace, Lock.Mode chunks) {
        return Stream.of(
                SHARED.on(DATABASE, namespace.database()),
                EXCLUSIVE.on(COLLECTION, namespace),
                chunks.on(CHUNKS, namespace));
    }

    private static Stream<Lock> shards(Collection<ShardId> shards) {
        return shards.stream().map(shard -> SHARED.on(SHARD, shard.name()));
    }

    public static LockRequest migration(Namespace namespace, ShardId from, ShardId to) {
        return migration(namespace, from, to, EXCLUSIVE);
    }

    /** For the migrations of a balancer round, which may share their shards with each other. */
    public static LockRequest concurrentMigration(Namespace namespace, ShardId from, ShardId to) {
        return migration(namespace, from, to, INTENT_EXCLUSIVE);
    }

    private static LockRequest migration(Namespace namespace, ShardId from, ShardId to, Lock.Mode slots) {
        return migrations(List.of(namespace))
                .and(Stream.of(slots.on(DONOR, from.name()), slots.on(RECIPIENT, to.name())))
                .and(shards(List.of(from, to)));
    }

    /** The locks that any migrations of these collections need, whichever their shards. */
    public static LockRequest migrations(List<Namespace> namespaces) {
        return new LockRequest(
                "moveRange",
                namespaces.getFirst(),
                Kind.MIGRATION,
                namespaces.stream().map(namespace -> INTENT_EXCLUSIVE.on(CHUNKS, namespace)));
    }

    public static LockRequest shardCollection(Namespace namespace, List<ShardId> candidates) {
        return new LockRequest("shardCollection", namespace, Kind.OTHER, collection(namespace, SHARED))
                .and(shards(candidates));
    }

    public static LockRequest indexBuild(Namespace namespace) {
        return new LockRequest("createIndexes", namespace, Kind.INDEX_BUILD, collection(namespace, SHARED));
    }

    /** For any other change of a collection's options or indexes. */
    public static LockRequest modification(String command, Namespace namespace) {
        return new LockRequest(command, namespace, Kind.OTHER, collection(namespace, SHARED));
    }

    /** For comparing definitions with the shards' indexes, which is possible during a resharding. */
    public static LockRequest indexComparison(Namespace namespace) {
        return new LockRequest("createIndexes", namespace, Kind.OTHER, Stream.of(EXCLUSIVE.on(COLLECTION, namespace)));
    }

    /** Held while any global index of the collection is being built, changed or dropped. */
    public static LockRequest globalIndexChange(Namespace namespace) {
        return new LockRequest("a global index change", namespace, Kind.OTHER, Stream.of(SHARED.on(CHUNKS, namespace)));
    }

    /** For a new member of a colocation group, whose running migrations ignore the group. */
    public static LockRequest joinGroup(Namespace namespace) {
        return new LockRequest("shardCollection", namespace, Kind.OTHER, Stream.of(SHARED.on(CHUNKS, namespace)));
    }

    /** For a change of the shard key that moves no documents. */
    public static LockRequest keyChange(String command, Namespace namespace) {
        return new LockRequest(command, namespace, Kind.OTHER, collection(namespace, EXCLUSIVE));
    }

    public static LockRequest resharding(String command, Namespace namespace, List<ShardId> recipients) {
        return new LockRequest(command, namespace, Kind.RESHARDING, Stream.of(EXCLUSIVE.on(CHUNKS, namespace)))
                .and(shards(recipients));
    }

    public static LockRequest untrack(Namespace namespace) {
        return modification("untrackUnshardedCollection", namespace)
                .and(Stream.of(SHARED.on(PRIMARY, namespace.database())));
    }

    public static LockRequest drop(Namespace namespace) {
        return new LockRequest("drop", namespace, Kind.DROP_OR_RENAME, collection(namespace, SHARED));
    }

    public static LockRequest rename(Namespace from, Namespace to) {
        return new LockRequest("renameCollection", from, Kind.DROP_OR_RENAME, collection(from, EXCLUSIVE))
                .and(collection(to, SHARED));
    }

    public static LockRequest dropDatabase(String database) {
        return new LockRequest(
                "dropDatabase",
                database,
                Kind.DROP_OR_RENAME,
                Stream.of(EXCLUSIVE.on(DATABASE, database), EXCLUSIVE.on(PRIMARY, database)));
    }

    /** For the holder of {@link #dropDatabase}, to drop a collection that was tracked just before it got that lock. */
    public static LockRequest dropWithDatabase(Namespace namespace) {
        return new LockRequest("dropDatabase", namespace, Kind.DROP_OR_RENAME, Stream.of(SHARED.on(CHUNKS, namespace)));
    }

    public static LockRequest metadataCheck(String database) {
        return new LockRequest(
                "checkMetadataConsistency", database, Kind.OTHER, Stream.of(EXCLUSIVE.on(DATABASE, database)));
    }

    public static LockRequest movePrimary(String database, ShardId from, ShardId to) {
        return new LockRequest("movePrimary", database, Kind.OTHER, Stream.of(EXCLUSIVE.on(PRIMARY, database)))
                .and(shards(List.of(from, to)));
    }

    /** For the holder of {@link #movePrimary}, to untrack the collections that it has moved. */
    public static LockRequest movePrimaryCommit(String database, Collection<Namespace> moved) {
        return new LockRequest(
                "movePrimary", database, Kind.OTHER, moved.stream().flatMap(each -> collection(each, SHARED)));
    }

    public static LockRequest topologyChange(String command) {
        return new LockRequest(command, "config.shards", Kind.OTHER, Stream.of(EXCLUSIVE.on(TOPOLOGY, "cluster")));
    }

    public static LockRequest shardRemoval(ShardId shard) {
        return new LockRequest("removeShard", shard.name(), Kind.OTHER, Stream.of(EXCLUSIVE.on(SHARD, shard.name())));
    }

    /** Whether the operation can block writes to a collection, other than in a critical section. */
    public boolean covers(Namespace namespace) {
        return locks.contains(EXCLUSIVE.on(COLLECTION, namespace))
                || locks.contains(EXCLUSIVE.on(DATABASE, namespace.database()));
    }

    public boolean isEmpty() {
        return locks.isEmpty();
    }

    /** Whether this operation aborts a conflicting one, instead of waiting for it to finish. */
    boolean aborts(LockRequest other) {
        return switch (other.kind) {
            case MIGRATION -> kind != Kind.MIGRATION;
            case INDEX_BUILD, RESHARDING -> kind == Kind.DROP_OR_RENAME;
            case DROP_OR_RENAME, OTHER -> false;
        };
    }

    /** Returns a lock of the other request that conflicts with this one. */
    Optional<Lock> conflict(LockRequest other) {
        return other.locks.stream()
                .filter(theirs -> locks.stream().anyMatch(theirs::conflictsWith))
                .findFirst();
    }

    /** MongoDB reports the conflicts of a migration with ConflictingOperationInProgress, which scripts retry. */
    ErrorCode timeoutCode() {
        return kind == Kind.MIGRATION ? ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS : ErrorCode.LOCK_TIMEOUT;
    }

    List<Lock> locks() {
        return locks;
    }

    /** The command name, or a description of the operation. */
    public String operation() {
        return operation;
    }

    String target() {
        return target;
    }

    @Override
    public String toString() {
        return operation + " on '" + target + "'";
    }
}
