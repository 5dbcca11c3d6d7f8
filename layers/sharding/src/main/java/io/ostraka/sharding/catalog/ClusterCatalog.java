package io.ostraka.sharding.catalog;

import static io.ostraka.core.error.ErrorCode.DATABASE_DIFFER_CASE;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_EXISTS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_SHARDED;
import static io.ostraka.core.error.ErrorCode.SHARD_NOT_FOUND;

import io.ostraka.command.watch.StreamPlacement;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.sharding.lock.LockTable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;

/**
 * Who owns what, and the only place where that changes. Shards and databases are read from the store each time;
 * collections' placements are kept in memory beside it, and read again by a new leader.
 */
public final class ClusterCatalog {
    public static final String SHARDS = "shards";
    public static final String DATABASES = "databases";
    public static final String COLLECTIONS = "collections";
    public static final String CHUNKS = "chunks";
    public static final String SETTINGS = "settings";
    public static final String COORDINATORS = "coordinators";

    private final CatalogStore store;
    private final Changelog changelog;
    private final Clock clock;
    private final Ids ids;
    private final PlacementHistory history;
    private final NamespaceLocks mutexes = new NamespaceLocks();
    private final LockTable locks;
    private final GlobalIndexLocks indexLocks;

    /** Shared from choosing the shard of a new database until that choice is stored. */
    private final ReentrantReadWriteLock databaseCreation = new ReentrantReadWriteLock();

    private final PlacementCache placements;
    private final ChunkDeletions chunkDeletions;

    public ClusterCatalog(CatalogStore store, Changelog changelog, Clock clock, Ids ids) {
        this.store = store;
        this.changelog = changelog;
        this.clock = clock;
        this.ids = ids;
        this.history = new PlacementHistory(store, ids);
        placements = new PlacementCache(store);
        chunkDeletions = new ChunkDeletions(store);
        locks = new LockTable(clock);
        indexLocks = new GlobalIndexLocks(locks);
    }

    /** Returns the catalog of a past time, for reading databases and collections. {@link PastTables} has its chunks. */
    public ClusterCatalog at(BsonTimestamp time) {
        return new ClusterCatalog(store.at(time), changelog, clock, ids);
    }

    /** Since when what is where. */
    public PlacementHistory history() {
        return history;
    }

    /** The locks that operations hold across their writes to the catalog. */
    public LockTable locks() {
        return locks;
    }

    public ChunkDeletions chunkDeletions() {
        return chunkDeletions;
    }

    GlobalIndexLocks indexLocks() {
        return indexLocks;
    }

    /** Writes an entry of {@code config.changelog} that accompanies no catalog change. */
    public void log(String what, String namespace, BsonDocument details) {
        store.commit(List.of(changelogEntry(what, namespace, details)));
    }

    CatalogStore store() {
        return store;
    }

    /** Returns an entry of {@code config.changelog}. It names the shard that writes it in MongoDB, if that still exists. */
    CatalogStore.Change changelogEntry(String what, String namespace, BsonDocument details) {
        return ChangelogAuthor.of(
                        what, namespace, details, name -> database(name).map(DatabaseRow::primary))
                .flatMap(shard -> store.get(SHARDS, new BsonString(shard.name())))
                .map(shard -> changelog.ofShard(ShardRow.of(shard), what, namespace, details))
                .orElseGet(() -> changelog.change(what, namespace, details));
    }

    Ids ids() {
        return ids;
    }

    /** Runs one read and write of a collection's documents under its mutex. */
    <T> T locked(Namespace namespace, Supplier<T> body) {
        return mutexes.with(namespace.toString(), body);
    }

    <T> T lockedAll(Collection<Namespace> namespaces, Supplier<T> body) {
        return mutexes.withAll(namespaces.stream().map(Namespace::toString).toList(), body);
    }

    /** All shards, by name. */
    public List<ShardRow> shards() {
        return store.find(SHARDS, new BsonDocument()).stream()
                .map(ShardRow::of)
                .sorted((a, b) -> a.id().compareTo(b.id()))
                .toList();
    }

    /** @throws io.ostraka.core.error.CommandException 70 ShardNotFound */
    public ShardRow shard(ShardId id) {
        return store.get(SHARDS, new BsonString(id.name()))
                .map(ShardRow::of)
                .orElseThrow(
                        () -> SHARD_NOT_FOUND.because("Shard '%s' does not exist; sh.status() lists the shards", id));
    }

    /** Translates a shard's connection string or a member's address to its name. Anything else is returned unchanged. */
    public ShardId resolve(ShardId given) {
        if (store.get(SHARDS, new BsonString(given.name())).isPresent()) {
            return given;
        }
        return shards().stream()
                .filter(shard -> shard.connectionString().equals(given.name())
                        || shard.hosts().contains(given.name()))
                .map(ShardRow::id)
                .findFirst()
                .orElse(given);
    }

    /**
     * A shard that a user wants to give data to.
     *
     * @throws io.ostraka.core.error.CommandException 70 ShardNotFound; IllegalOperation if it is draining or dedicated
     */
    public ShardRow taker(ShardId id) {
        ShardRow shard = shard(id);
        shard.checkNotDraining();
        shard.checkNotDedicated();
        return shard;
    }

    public Optional<DatabaseRow> database(String name) {
        return store.get(DATABASES, new BsonString(name)).map(DatabaseRow::of);
    }

    public List<DatabaseRow> databases() {
        return store.find(DATABASES, new BsonDocument()).stream()
                .map(DatabaseRow::of)
                .toList();
    }

    /**
     * The database, made if it does not exist, on the given shard or on the one with the fewest databases.
     *
     * @throws io.ostraka.core.error.CommandException 70 without shards; 13297 if another spelling exists; 48 if it has another primary than asked for
     */
    public DatabaseRow createDatabase(String name, Optional<ShardId> primary) {
        return createDatabaseIf(name, primary, () -> true).orElseThrow();
    }

    /** Returns the database. If it is missing, creates it only if {@code allowed}, which is checked afterwards. */
    public Optional<DatabaseRow> createDatabaseIf(String name, Optional<ShardId> primary, BooleanSupplier allowed) {
        Namespace.checkDatabase(name);
        return whileCreating(name, () -> {
            Optional<DatabaseRow> existing = database(name);
            if (existing.isPresent()) {
                if (primary.isPresent() && !primary.get().equals(existing.get().primary())) {
                    throw NAMESPACE_EXISTS.because(
                            "database already created on a primary which is different from %s: '%s' has the primary shard '%s'. Use movePrimary to change it.",
                            primary.get(), name, existing.get().primary());
                }
                return existing;
            }
            if (!allowed.getAsBoolean()) {
                return Optional.empty();
            }
            refuseOtherSpelling(name);
            ShardId shard = primary.map(id -> shard(id).id()).orElseGet(this::leastUsed);
            DatabaseRow row = new DatabaseRow(name, shard, ids.uuid(), store.tick(), 1);
            store.commit(List.of(
                    new CatalogStore.Change.Put(DATABASES, row.toBson()),
                    history.of(name, List.of(shard)),
                    changelog.change(
                            "createDatabase", name, new BsonDocument("primary", new BsonString(shard.name())))));
            return Optional.of(row);
        });
    }

    private <T> T whileCreating(String database, Supplier<T> body) {
        return lockedDatabase(database, () -> {
            databaseCreation.readLock().lock();
            try {
                return body.get();
            } finally {
                databaseCreation.readLock().unlock();
            }
        });
    }

    /** Runs a change while no database is being created, so that a shard gets none once it is draining or dedicated. */
    public <T> T betweenDatabaseCreations(Supplier<T> change) {
        databaseCreation.writeLock().lock();
        try {
            return change.get();
        } finally {
            databaseCreation.writeLock().unlock();
        }
    }

    private void refuseOtherSpelling(String name) {
        for (DatabaseRow row : databases()) {
            if (row.name().equalsIgnoreCase(name)) {
                throw DATABASE_DIFFER_CASE.because(
                        "Cannot create database '%s': '%s' already exists and differs only in case", name, row.name());
            }
        }
    }

    private ShardId leastUsed() {
        List<DatabaseRow> databases = databases();
        return shards().stream()
                .filter(shard -> shard.takes(Optional.empty()))
                .map(ShardRow::id)
                .min(Comparator.comparingLong((ShardId id) -> databases.stream()
                                .filter(row -> row.primary().equals(id))
                                .count())
                        .thenComparing(Comparator.naturalOrder()))
                .orElseThrow(() -> SHARD_NOT_FOUND.because(
                        "Cannot create the database: the cluster has no available shard. Add one with "
                                + "sh.addShard(\"set/host:port\")."));
    }

    /** The tracked collections of a database, or of all databases if none is named. */
    public List<CollectionRow> collections(Optional<String> database) {
        return store.find(COLLECTIONS, new BsonDocument()).stream()
                .map(CollectionRow::of)
                .filter(row -> database.isEmpty() || row.namespace().database().equals(database.get()))
                .toList();
    }

    /** The row of a tracked collection, as stored now: clients may have changed switches in it. */
    public Optional<CollectionRow> collection(Namespace namespace) {
        return store.get(COLLECTIONS, new BsonString(namespace.toString())).map(CollectionRow::of);
    }

    /** The placement of a tracked collection. */
    public Optional<RoutingTable> table(Namespace namespace) {
        return placement(namespace).map(CollectionPlacement::table);
    }

    /** Returns a collection's table with every change that the store has applied. It waits for a running commit. */
    public Optional<RoutingTable> appliedTable(Namespace namespace) {
        return locked(namespace, () -> {
            Optional<RoutingTable> table = placement(namespace).map(CollectionPlacement::table);
            var _ = store.appliedTime(); // Throws on a former primary.
            return table;
        });
    }

    /** Returns a collection's current placement together with its time. */
    public StreamPlacement streamPlacement(Namespace namespace) {
        // The lock keeps the cached table and the store in step.
        return locked(namespace, () -> {
            Optional<PlacementVersion> version =
                    placement(namespace).map(found -> found.table().highest());
            BsonTimestamp time = store.appliedTime();
            ClusterCatalog then = at(time);
            return new StreamPlacement(
                    time.getValue(),
                    version,
                    then.database(namespace.database()).map(DatabaseRow::primary),
                    then.store.raw(COORDINATORS, new BsonDocument()).stream()
                            .anyMatch(coordinator -> StreamPlacement.writesEvents(
                                    coordinator.get("_id").asDocument(),
                                    Optional.ofNullable(coordinator.get("to")),
                                    namespace)));
        });
    }

    /** The rows of a collection's chunks in order of keys; none if it is not tracked. */
    public List<ChunkRow> chunks(Namespace namespace) {
        return placement(namespace).map(CollectionPlacement::rows).orElse(List.of());
    }

    /** Returns a collection's jumbo chunks in key order, without visiting the others. */
    public List<ChunkRow> jumboChunks(Namespace namespace) {
        return placement(namespace).map(CollectionPlacement::jumbo).orElse(List.of());
    }

    /** The row of the chunk that holds a key; empty if the collection is not tracked. */
    public Optional<ChunkRow> chunk(Namespace namespace, byte[] key) {
        return placement(namespace).map(placement -> placement.at(key));
    }

    Optional<CollectionPlacement> placement(Namespace namespace) {
        // An untracked name need not wait until all chunks are loaded.
        return placements
                .find(namespace)
                .or(() -> locked(namespace, () -> collection(namespace).flatMap(_ -> load(namespace))));
    }

    /** Returns a placement to a caller that holds the collection's lock, and may go on to change or create it. */
    Optional<CollectionPlacement> load(Namespace namespace) {
        return placements.load(namespace);
    }

    /** @throws io.ostraka.core.error.CommandException 118 NamespaceNotSharded */
    CollectionPlacement require(Namespace namespace) {
        return placement(namespace)
                .orElseThrow(() -> NAMESPACE_NOT_SHARDED.because(
                        "Collection '%s' is not sharded; shard it with sh.shardCollection(\"%s\", key)",
                        namespace, namespace));
    }

    /** Stores rows that replace others, and what belongs to the same change. Only under the collection's lock. */
    CollectionPlacement replace(
            CollectionPlacement old, List<ChunkRow> gone, List<ChunkRow> come, List<CatalogStore.Change> also) {
        List<CatalogStore.Change> changes = new ArrayList<>();
        Set<ObjectId> kept = come.stream().map(ChunkRow::id).collect(Collectors.toSet());
        for (ChunkRow chunk : gone) {
            if (!kept.contains(chunk.id())) {
                changes.add(new CatalogStore.Change.Delete(CHUNKS, new BsonObjectId(chunk.id())));
            }
        }
        for (ChunkRow chunk : come) {
            changes.add(new CatalogStore.Change.Put(CHUNKS, chunk.toBson()));
        }
        changes.addAll(also);
        CollectionPlacement now = old.with(gone, come);
        if (!now.table().shards().equals(old.table().shards())) {
            changes.add(history.of(
                    old.row().namespace(), old.row().uuid(), now.table().shards()));
        }
        store.commit(changes);
        return placements.put(now);
    }

    /** Keeps what was stored for a collection. Only under its lock. */
    void remember(CollectionPlacement placement) {
        var _ = placements.put(placement);
    }

    /** Forgets a collection that is no longer tracked. Only under its lock. */
    void forget(Namespace namespace) {
        placements.remove(namespace);
    }

    /** Runs under the lock of a database. */
    <T> T lockedDatabase(String name, Supplier<T> body) {
        return mutexes.with(name.toLowerCase(Locale.ROOT), body);
    }

    /** Runs something while none of these databases is made or dropped by others. */
    public void lockedDatabases(List<String> names, Runnable body) {
        List<String> order = names.stream()
                .map(name -> name.toLowerCase(Locale.ROOT))
                .distinct()
                .sorted()
                .toList();
        lockedInOrder(order, body);
    }

    private void lockedInOrder(List<String> names, Runnable body) {
        if (names.isEmpty()) {
            body.run();
            return;
        }
        Void unused = mutexes.with(names.getFirst(), () -> {
            lockedInOrder(names.subList(1, names.size()), body);
            return null;
        });
    }

    Clock clock() {
        return clock;
    }
}
