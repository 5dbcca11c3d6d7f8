package io.ostraka.sharding.shard;

import static io.ostraka.core.error.ErrorCode.RESHARD_COLLECTION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.STALE_CONFIG;
import static io.ostraka.core.error.ErrorCode.STALE_DB_VERSION;
import static io.ostraka.sharding.state.StateCollection.RESHARD_DONORS;

import io.ostraka.command.dispatch.QueryRules;
import io.ostraka.command.request.cluster.RoutingReply;
import io.ostraka.command.request.cluster.RoutingRequests.GetDatabaseRequest;
import io.ostraka.command.request.cluster.RoutingRequests.GetRoutingRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.command.transaction.GlobalIndexRequests.ExpireRequest;
import io.ostraka.command.transaction.GlobalIndexRequests.WriteEntriesRequest;
import io.ostraka.command.transaction.OneStepCommit;
import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.SharedCall;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.PastPlacements;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.view.CatalogWatch;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.query.output.OutCollection;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.placement.Departures;
import io.ostraka.sharding.placement.Ownerships;
import io.ostraka.sharding.state.StateCollection;
import io.ostraka.sharding.stats.ShardCount;
import io.ostraka.sharding.stats.ShardCounters;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;

/**
 * Lets an operation run only under the placement it was sent with. A request that knows less than this shard is
 * refused; one that knows more makes this shard look at the config servers first. Requests without versions come from
 * clients that speak to the shard itself: they see what the shard owns.
 */
public final class ShardGuard implements PlacementGuard {
    /** What the guard works with, known only after the member is open. */
    public record Parts(
            Snapshots snapshots,
            PlacementRefresher refresher,
            ConfigLink config,
            Supplier<Optional<ShardIdentity>> identity,
            Splitter splitter,
            TenantZoneGuard tenants,
            ShardCounters counters,
            BooleanSupplier isPrimary,

            Consumer<Operation> requestNoop) {}

    /** The next TTL pass deletes what is left after this time. */
    private static final long EXPIRE_MILLIS = 60_000;

    /** After this time the router tries another member. */
    private static final long CATCH_UP_NANOS = 1_000_000_000;

    private final boolean ofConfigServer;

    private final PastPlacements<PastPlacement> past = new PastPlacements<>(
            placement -> placement.table().map(RoutingTable::size).orElse(0));
    private final CompletableFuture<Parts> first = new CompletableFuture<>();
    private volatile Parts parts;
    private volatile Optional<DirectAccessGate> direct = Optional.empty();
    private volatile Optional<EntryCommitter> transactions = Optional.empty();
    private final DatabaseCache databases = new DatabaseCache();

    private final SharedCall<String, KnownDatabase> databaseRefreshes = new SharedCall<>();
    private final SharedCall<String, Boolean> databaseChecks = new SharedCall<>();

    /** The next such check makes the router refresh instead, because its deadlines may never allow a check to finish. */
    private final Set<Namespace> failedRouterChecks = ConcurrentHashMap.newKeySet();

    /** @param ofConfigServer whether the member is a config server, which may be a shard as well */
    public ShardGuard(boolean ofConfigServer) {
        this.ofConfigServer = ofConfigServer;
    }

    @Override
    public boolean isOfShard() {
        return !ofConfigServer;
    }

    /**
     * Called when the member is open and before anybody may send it requests, and again whenever this member begins or ends
     * to lead: what it remembers is of the time before.
     */
    public void open(Parts opened) {
        parts = opened;
        databases.clear();
        first.complete(opened);
    }

    /** Sets the gate that also checks the writes of direct clients where the versions of routers are checked. */
    public void checkDirectWritesWith(DirectAccessGate gate) {
        direct = Optional.of(gate);
    }

    /** Coordinates the commit of an insert and its entry on another shard. */
    public interface EntryCommitter {
        void commitWithEntry(OneStepCommit commit, WriteEntriesRequest entry, Operation operation);
    }

    /** Sets the two-phase commit of the current term. */
    public void commitWith(EntryCommitter service) {
        transactions = Optional.of(service);
    }

    @Override
    public void commitWithEntry(OneStepCommit commit, WriteEntriesRequest entry, Operation operation) {
        transactions.orElseThrow(TransactionId.of(operation)::notFound).commitWithEntry(commit, entry, operation);
    }

    Parts parts() {
        Parts now = parts;
        return now != null ? now : first.join();
    }

    public DatabaseCache databases() {
        return databases;
    }

    @Override
    public void arrive(Operation operation, Namespace namespace) {
        Optional<RawDocument> version = operation.options().shardVersion();
        if (version.isPresent()) {
            checkVersion(operation, namespace, PlacementVersion.of(version.get()));
        }
        Optional<RawDocument> database = operation.options().databaseVersion();
        if (database.isPresent()
                && checkDatabase(operation, namespace, database.get().toBson())) {
            if (version.isPresent()
                    && parts().snapshots().catalog().find(namespace).isEmpty()) {
                var _ = confirmAbsent(
                        operation,
                        namespace.database(),
                        Optional.of(namespace.collection()),
                        parts().snapshots().time());
            }
        }
    }

    @Override
    public void check(Operation operation, Namespace namespace, Optional<CollectionEntry> collection) {
        Optional<RawDocument> version = operation.options().shardVersion();
        if (version.isEmpty()) {
            if (!operation.client().ofCluster() && collection.isPresent()) {
                direct.ifPresent(gate -> gate.checkWrite(operation, collection.get()));
            }
            return;
        }
        PlacementVersion received = PlacementVersion.of(version.get());
        Optional<Ownership> ownership = collection.flatMap(CollectionEntry::ownership);
        PlacementVersion mine = ownership
                .map(Ownership::version)
                .orElseGet(() -> collection.isPresent() ? PlacementVersion.UNTRACKED : elsewhere(namespace));
        boolean decided = ownership.map(owned -> owned.committing().isEmpty()).orElse(true);
        if (!decided || !received.agreesWith(mine)) {
            throw stale(namespace, received, mine);
        }
    }

    @Override
    public void checkChange(Operation operation, Namespace namespace, Optional<CollectionEntry> collection) {
        check(operation, namespace, collection);
        operation.options().databaseVersion().ifPresent(sent -> {
            checkNotForgotten(namespace.database(), sent.toBson());
            // movePrimary has already copied the views.
            if (collection.map(CollectionEntry::isView).orElse(true)
                    && databases.closedVersion(namespace.database()).isPresent()) {
                throw staleDatabase(namespace.database(), sent.toBson(), Optional.of(sent.toBson()));
            }
        });
        Optional<RawDocument> version = operation.options().shardVersion();
        Optional<Ownership> ownership = collection.flatMap(CollectionEntry::ownership);
        // Creating an existing collection changes nothing, and many applications do it at startup.
        if (version.isPresent()
                && !(collection.isPresent() && operation.command().equals("create"))) {
            refuseWhileResharded(namespace);
        }
        if (version.isPresent() && ownership.isPresent() && ownership.get().isPrepared()) {
            throw stale(
                    namespace,
                    PlacementVersion.of(version.get()),
                    ownership.get().version());
        }
    }

    /** A request's versions describe only its source. Its target may have moved since the router looked it up. */
    @Override
    public void checkRename(Operation operation, Namespace from, Namespace to) {
        if (operation.options().databaseVersion().isEmpty()) {
            return;
        }
        BsonDocument reply = parts().config().ask(new GetDatabaseRequest(to.database(), true).toBson(), operation);
        // Within one database, movePrimary finds the collection under either name.
        boolean leaving = !from.database().equals(to.database())
                && reply.getBoolean("closed", BsonBoolean.FALSE).getValue();
        if (leaving
                || versionIfPrimaryShard(RoutingReply.Database.in(reply)).isEmpty()
                || reply.getDocument("collections").containsKey(to.collection())) {
            throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "Cannot rename %s to %s: the target or its database was moved, sharded or dropped. Retry the operation.",
                    from, to);
        }
    }

    /** Returns a database's version if this shard is its primary. */
    private Optional<BsonDocument> versionIfPrimaryShard(Optional<RoutingReply.Database> database) {
        Optional<ShardId> self = parts().identity().get().map(ShardIdentity::shard);
        return database.filter(found -> self.equals(Optional.of(found.primary())))
                .map(RoutingReply.Database::version);
    }

    /** Asked with the collection locked, of a request whose version was right when it came. */
    private void checkNotForgotten(String database, BsonDocument received) {
        if (!databases.version(database).equals(Optional.of(received))
                && !databases.closedVersion(database).equals(Optional.of(received))) {
            throw staleDatabase(database, received, Optional.empty());
        }
    }

    /** The copy has the options and indexes of when it was begun. */
    private void refuseWhileResharded(Namespace namespace) {
        if (RESHARD_DONORS.all(parts().snapshots()).stream()
                .anyMatch(donor -> donor.namespace().equals(namespace))) {
            throw RESHARD_COLLECTION_IN_PROGRESS.because(
                    "Cannot change the options or indexes of '%s' while it is being resharded", namespace);
        }
    }

    @Override
    public void wrote(CollectionEntry collection, byte[] shardKey, int bytes) {
        parts().splitter().wrote(collection.namespace(), shardKey, bytes);
    }

    /** The target of an {@code $out} gets its documents under a temporary name, for which {@code moveTenant} has no skip. */
    @Override
    public void checkZone(
            Operation operation, CollectionEntry collection, Optional<RawDocument> before, RawDocument after) {
        Namespace namespace = collection.namespace();
        if (!QueryRules.INTERNAL_DATABASES.contains(namespace.database())
                && !namespace.isSystem()
                && !OutCollection.isOne(namespace)
                && parts().isPrimary().getAsBoolean()) {
            parts().tenants().check(operation, collection, before.orElse(null), after);
        }
    }

    @Override
    public void waits(Operation operation, Namespace namespace) {
        parts().counters().waits(namespace, CrudSpecs.isDocumentWrite(operation.command()));
    }

    private void checkVersion(Operation operation, Namespace namespace, PlacementVersion received) {
        PlacementVersion mine = awaitDecided(operation, namespace);
        if (!received.agreesWith(mine) && mayBeNewer(received, mine)) {
            if (!parts().isPrimary().getAsBoolean()) {
                rejectStaleRouter(operation, namespace, received, mine);
            }
            parts().refresher().refreshForRequest(namespace, operation);
            mine = awaitDecided(operation, namespace);
        }
        if (!received.agreesWith(mine)) {
            throw stale(namespace, received, mine);
        }
        if (isStoredUnderAnotherName(namespace)) {
            throw stale(namespace, received, PlacementVersion.UNTRACKED);
        }
    }

    /** Between a rename's commit and its arrival on this shard, the new name would read as an empty collection. */
    private boolean isStoredUnderAnotherName(Namespace namespace) {
        var catalog = parts().snapshots().catalog();
        return catalog.find(namespace).isEmpty()
                && parts().refresher()
                        .known(namespace)
                        .flatMap(RoutingReply::table)
                        .flatMap(table -> catalog.find(table.head().uuid()))
                        .filter(entry -> !ReshardPlan.isCopy(entry.namespace()))
                        .isPresent();
    }

    @Override
    public boolean confirmAbsent(Operation operation, String name, Optional<String> collection, long snapshotTime) {
        // Routers send a database version only for untracked collections.
        Optional<BsonDocument> received = operation.options().databaseVersion().map(RawDocument::toBson);
        if (received.isEmpty()) {
            return true;
        }
        String namespace = collection.map(each -> name + "." + each).orElse(name);
        KnownDatabase database = databases.find(name).orElse(null);
        // Departures only accumulate, so this view has all those of the caller's snapshot.
        try (Snapshot snapshot = parts().snapshots().open()) {
            if (database == null
                    || !database.version().equals(received.get())
                    || database.tracks(collection)
                    || !database.isCurrent(name, snapshot)
                    || !database.isCurrent(namespace, snapshot)) {
                database = refreshDatabase(operation, name, received.get());
            }
            if (database.tracks(collection)) {
                parts().counters().increment(ShardCount.STALE);
                throw STALE_CONFIG
                        .because("Collection %s is on other shards than its database's primary", namespace)
                        .with(new BsonDocument("ns", new BsonString(namespace)));
            }
            // An untracked collection comes from another shard with its database, or by returning.
            boolean mayHaveArrived =
                    database.hasMoved() || (collection.isPresent() && Departures.latest(snapshot, namespace) > 0);
            if (parts().isPrimary().getAsBoolean()
                    || Long.compareUnsigned(snapshotTime, database.configTime()) >= 0
                    || !mayHaveArrived) {
                return true;
            }
        }
        catchUp(operation, namespace, database.configTime());
        return false;
    }

    private void catchUp(Operation operation, String namespace, long time) {
        parts().requestNoop().accept(operation);
        operation.await(
                parts().snapshots().progress().reaches(time),
                CATCH_UP_NANOS,
                () -> ErrorCode.NOT_PRIMARY_OR_SECONDARY.because(
                        "Cannot read %s: this secondary may not have replicated its move to this shard yet",
                        namespace));
    }

    /** On a secondary a refresh fails because it writes, and a stale router would only resend the request to another member. */
    private void rejectStaleRouter(
            Operation operation, Namespace namespace, PlacementVersion received, PlacementVersion mine) {
        if (failedRouterChecks.remove(namespace)) {
            throw stale(namespace, received, mine);
        }
        PlacementVersion current;
        try {
            current = parts().config()
                    .versionOf(namespace, parts().identity().get().orElseThrow().shard(), operation);
        } catch (CommandException error) {
            failedRouterChecks.add(namespace);
            throw error;
        }
        if (!received.agreesWith(current)) {
            throw stale(namespace, received, current);
        }
    }

    /** Whether the sender may know more than this shard. */
    private static boolean mayBeNewer(PlacementVersion received, PlacementVersion mine) {
        if (received.generation().equals(mine.generation())) {
            return received.major() > mine.major();
        }
        return received.generation().isUntracked()
                || mine.generation().isUntracked()
                || received.generation().timestamp().compareTo(mine.generation().timestamp()) > 0;
    }

    /** This shard's version, once no range of the collection is between two owners. */
    PlacementVersion awaitDecided(Operation operation, Namespace namespace) {
        CatalogWatch watch = parts().snapshots().watch(operation, () -> waits(operation, namespace));
        while (true) {
            watch.note();
            Optional<CollectionEntry> entry = parts().snapshots().catalog().find(namespace);
            Optional<Ownership> ownership = entry.flatMap(CollectionEntry::ownership);
            if (ownership.isEmpty()) {
                return entry.isPresent() ? PlacementVersion.UNTRACKED : elsewhere(namespace);
            }
            if (ownership.get().committing().isEmpty()) {
                return ownership.get().version();
            }
            watch.await();
        }
    }

    /** The version of a collection that is not here: what is known of it, if it is tracked. */
    private PlacementVersion elsewhere(Namespace namespace) {
        Optional<RoutingTable> table = parts().refresher().known(namespace).flatMap(RoutingReply::table);
        Optional<ShardId> shard = parts().identity().get().map(ShardIdentity::shard);
        return table.isPresent() && shard.isPresent() ? table.get().versionOf(shard.get()) : PlacementVersion.UNTRACKED;
    }

    private CommandException stale(Namespace namespace, PlacementVersion received, PlacementVersion mine) {
        parts().counters().increment(ShardCount.STALE);
        BsonDocument fields = new BsonDocument("ns", new BsonString(namespace.toString()))
                .append("vReceived", received.toRaw().toBson())
                .append("vWanted", mine.toRaw().toBson());
        parts().identity()
                .get()
                .ifPresent(identity ->
                        fields.append("shardId", new BsonString(identity.shard().name())));
        return STALE_CONFIG
                .because(
                        "Shard version mismatch for %s: this shard has %s, but the request has %s",
                        namespace, mine, received)
                .with(fields);
    }

    /**
     * Whether a request can use an untracked collection although the config servers have no primary. A secondary's reply can be out
     * of date, so it is never cached, and never shows that a collection is absent. It suffices for a collection that is here,
     * because a collection becomes tracked before it moves.
     */
    private boolean servesWithoutConfigPrimary(Operation operation, Namespace namespace, BsonDocument received) {
        String database = namespace.database();
        BooleanSupplier isHere = () -> parts().snapshots()
                .catalog()
                .find(namespace)
                .filter(entry -> entry.ownership().isEmpty())
                .isPresent();
        return databases.closedVersion(database).isEmpty()
                && isHere.getAsBoolean()
                && parts().config()
                        .askSecondaryIfNoPrimary(new GetRoutingRequest(namespace, Optional.empty()).toBson(), operation)
                        .map(reply -> RoutingReply.parse(namespace, reply, Optional.empty()))
                        .filter(routing -> routing.table().isEmpty())
                        .flatMap(routing -> versionIfPrimaryShard(routing.database()))
                        .equals(Optional.of(received))
                && isHere.getAsBoolean();
    }

    /** Throws StaleDbVersion for a wrong version. Returns false if only a config secondary has confirmed it. */
    private boolean checkDatabase(Operation operation, Namespace namespace, BsonDocument received) {
        String database = namespace.database();
        return databases.version(database).equals(Optional.of(received))
                || databaseChecks.runUnshared(database, operation, loading -> {
                    if (servesWithoutConfigPrimary(loading, namespace, received)) {
                        return false;
                    }
                    var _ = loadDatabase(loading, database, received);
                    return true;
                });
    }

    /** Whether the config servers list a database now. */
    boolean databaseExists(String database, Operation operation) {
        return parts().config()
                .ask(new GetDatabaseRequest(database, false).toBson(), operation)
                .containsKey("database");
    }

    /** Returns the config servers' reply about a database and its tracked collections. Caches it if this shard is the primary. */
    BsonDocument describeDatabase(String database, Operation operation) {
        BsonDocument reply = parts().config().ask(new GetDatabaseRequest(database, true).toBson(), operation);
        Optional<BsonDocument> version = versionIfPrimaryShard(RoutingReply.Database.in(reply));
        if (version.isEmpty()) {
            return reply;
        }
        try {
            var _ = refreshDatabase(operation, database, version.get());
            return reply;
        } catch (CommandException e) {
            if (e.code() != STALE_DB_VERSION) {
                throw e;
            }
            return describeDatabase(database, operation);
        }
    }

    private KnownDatabase refreshDatabase(Operation operation, String database, BsonDocument received) {
        return databaseRefreshes.runUnshared(database, operation, loading -> loadDatabase(loading, database, received));
    }

    private KnownDatabase loadDatabase(Operation operation, String database, BsonDocument received) {
        return databases.load(database, () -> confirmDatabase(operation, database, received));
    }

    /** Throws StaleDbVersion unless the config servers list this shard as the primary, with the version of the request. */
    private DatabaseCache.Loaded confirmDatabase(Operation operation, String database, BsonDocument received) {
        long term;
        long departures;
        try (Snapshot snapshot = parts().snapshots().open()) {
            term = snapshot.position().term();
            departures = Departures.latest(snapshot);
        }
        BsonDocument reply = parts().config().ask(new GetDatabaseRequest(database, true).toBson(), operation);
        Optional<RoutingReply.Database> listed = RoutingReply.Database.in(reply);
        if (!versionIfPrimaryShard(listed).equals(Optional.of(received))) {
            databases.evict(database);
            throw staleDatabase(database, received, listed.map(RoutingReply.Database::version));
        }
        KnownDatabase known = new KnownDatabase(
                received,
                Set.copyOf(reply.getDocument("collections").keySet()),
                reply.getTimestamp("operationTime").getValue(),
                term,
                departures);
        return new DatabaseCache.Loaded(
                known, reply.getBoolean("closed", BsonBoolean.FALSE).getValue());
    }

    private static CommandException staleDatabase(
            String database, BsonDocument received, Optional<BsonDocument> wanted) {
        BsonDocument fields = new BsonDocument("db", new BsonString(database)).append("vReceived", received);
        wanted.ifPresent(version -> fields.append("vWanted", version));
        return STALE_DB_VERSION
                .because("Database version mismatch for %s: the request's routing information is stale", database)
                .with(fields);
    }

    @Override
    public void checkImplicitCreate(Operation operation, Namespace namespace) {
        if (!operation.client().ofCluster()) {
            direct.ifPresent(gate -> gate.checkImplicitCreate(operation, namespace));
        }
        Optional<PlacementVersion> received = operation.options().shardVersion().map(PlacementVersion::of);
        if (received.isPresent() && !received.get().generation().isUntracked()) {
            // Whoever owns chunks has the collection: it was dropped since, and one made here would have another UUID.
            throw stale(namespace, received.get(), PlacementVersion.UNTRACKED);
        }
        if (received.isPresent() && parts().refresher().known(namespace).isEmpty()) {
            // It may be tracked and lie on other shards alone: what were made here would be seen by nobody.
            parts().refresher().refreshForRequest(namespace, operation);
        }
        arrive(operation, namespace);
    }

    @Override
    public CommandException unowned(Operation operation, CollectionEntry collection) {
        PlacementVersion mine = collection.ownership().map(Ownership::version).orElse(PlacementVersion.UNTRACKED);
        PlacementVersion received =
                operation.options().shardVersion().map(PlacementVersion::of).orElse(PlacementVersion.UNTRACKED);
        return stale(collection.namespace(), received, mine);
    }

    @Override
    public Optional<Ownership> ownershipAt(Operation operation, Namespace namespace, BsonTimestamp time) {
        return placementAt(operation, namespace, time).ownership();
    }

    @Override
    public boolean heldUntrackedAt(Operation operation, Namespace namespace, BsonTimestamp time) {
        PastPlacement placement = placementAt(operation, namespace, time);
        return placement.ownership().isEmpty() && placement.isPrimaryShard();
    }

    private record PastPlacement(Optional<RoutingTable> table, Optional<Ownership> ownership, boolean isPrimaryShard) {}

    private PastPlacement placementAt(Operation operation, Namespace namespace, BsonTimestamp time) {
        return past.get(namespace, time, () -> {
            // A secondary has no current table.
            Optional<RoutingTable> known = parts().refresher()
                    .known(namespace)
                    .flatMap(RoutingReply::table)
                    .or(() -> past.findAny(namespace).flatMap(PastPlacement::table));
            RoutingReply routing = parts().config().routing(namespace, known, Optional.of(time), operation);
            ShardId shard = parts().identity().get().orElseThrow().shard();
            return new PastPlacement(
                    routing.table(),
                    routing.table().map(table -> Ownerships.ranges(table, shard)),
                    versionIfPrimaryShard(routing.database()).isPresent());
        });
    }

    @Override
    public long expire(Operation operation, Namespace namespace, BsonDocument filter, BsonDocument collation) {
        BsonDocument request = new ExpireRequest(
                        namespace,
                        parts().identity().get().orElseThrow().shard(),
                        RawDocument.of(filter),
                        RawDocument.of(collation))
                .toBson();
        // The call runs aside, so that a step-down does not wait for it.
        return operation
                .await(Async.supply(
                        "ttl-deletion",
                        () -> parts().config()
                                .call(request, operation.deadline().atMost(EXPIRE_MILLIS))))
                .getInt64("n")
                .getValue();
    }

    @Override
    public List<Namespace> rangeTaskCollections() {
        return StateCollection.namespaces();
    }
}
