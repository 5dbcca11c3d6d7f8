package io.ostraka.sharding.shard;

import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.member.Member;
import io.ostraka.node.view.View;
import io.ostraka.node.write.CollectionWriter;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.command.InternalCommand;
import io.ostraka.wire.command.Command;
import io.ostraka.wire.command.Fields;
import io.ostraka.wire.command.Needs;
import io.ostraka.wire.command.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * What the config servers ask of a shard about collections.
 *
 * <pre>
 * { _shardsvrJoin: shard, clusterId, configsvrConnectionString, onlyAsk? } →  { databases: [name ...] }
 * { _shardsvrPrepareCollection: ns, key, unique, implicitlyCreateIndex, enforceUniquenessCheck, simpleCollation,
 *   unsplittable }
 *                                                                      →  { uuid, options, indexes, empty }
 * { _shardsvrCheckKeyIndex: ns, key, unique, enforceUniquenessCheck }   →  { }
 * { _shardsvrCreateCollection: ns, uuid, options, indexes, key? }       →  { }
 * { _shardsvrCreateLike: ns, like: ns }                                  →  { }
 * { _shardsvrRefreshPlacement: ns, release: bool }                      →  { }
 * { _shardsvrDropCollection: ns, uuid, unseen? }                         →  { }
 * { _shardsvrReserveName: ns, uuid, key }                              →  { }
 * { _shardsvrRenameCollection: ns, to, uuid, reserved?, unseen? }       →  { }
 * { _shardsvrDropDatabase: db, unseen? }                                →  { }
 * { _shardsvrDataSizes: 1 }                                             →  { bytes: {ns: owned bytes ...}, withoutKeyIndex: [ns ...] }
 * { _shardsvrLeaveDatabase: db, version }   another shard is about to be its primary; no collection is made here  →  { }
 * { _shardsvrLeaveDatabase: db }            it is, or will not be  →  { }   when who made collections here has ended
 * { _shardsvrUntracked: db, tracked: [ns ...] }                         →  { collections: [{ns, uuid} ...], views: [{ns, uuid, options} ...] }
 * { _shardsvrDropEmptied: ns, uuid }                                    →  { }
 * { _shardsvrCleanUp: 1 }                                               →  { pending: ranges still to clean up, preparedTransactions, reshardings }
 * { _shardsvrDropLeft: 1 }                                              →  { }   drops collections without documents
 * </pre>
 *
 * Each may be asked twice. Prepare, and create with a key, block writers of the collection until refresh releases them.
 * With {@code unseen} change streams skip what it does: one shard, the last, tells of it.
 */
public final class PlacementCommands {
    private static final String UNSEEN = "unseen";

    private final Member member;
    private final PlacementRefresher refresher;
    private final ShardGuard guard;
    private final Identities identities;
    private final RangeDeleter deleter;
    private final CollectionPreparation preparation;

    /** Where this shard remembers who it is. */
    public interface Identities {
        Optional<ShardIdentity> get();

        void put(ShardIdentity identity, Operation operation);
    }

    public PlacementCommands(
            Member member,
            PlacementRefresher refresher,
            ShardGuard guard,
            Identities identities,
            RangeDeleter deleter,
            CollectionPreparation preparation) {
        this.member = member;
        this.deleter = deleter;
        this.preparation = preparation;
        this.refresher = refresher;
        this.guard = guard;
        this.identities = identities;
    }

    private record PrepareRequest(
            Namespace namespace, SupportingIndex index, boolean simpleCollation, boolean unsplittable) {
        void checkCollation(CollectionEntry entry) {
            if (!unsplittable) {
                index.checkCollation(entry, simpleCollation);
            }
        }
    }

    /** @param key by which the collection is about to be sharded, if it is */
    private record CreateRequest(
            Namespace namespace,
            UUID uuid,
            BsonDocument options,
            List<IndexDefinition> indexes,
            Optional<ShardKey> key) {}

    private record ReserveRequest(Namespace namespace, UUID uuid, ShardKey key) {}

    private record LikeRequest(Namespace namespace, Namespace like) {}

    private record NamedRequest(
            Namespace namespace,
            UUID uuid,
            Optional<Namespace> to,
            Optional<UUID> reserved,
            Optional<UUID> replaced,
            boolean unseen) {}

    private record JoinRequest(ShardIdentity identity, boolean onlyAsk) {}

    private record UntrackedRequest(String database, List<BsonValue> tracked) {}

    /** @param closed whether no collection is made in it meanwhile; answered when those that were being made are there */
    private record LeaveRequest(String database, Optional<BsonDocument> version) {}

    private record DatabaseRequest(String database, boolean unseen) {}

    private record RefreshRequest(Namespace namespace, boolean release) {}

    public List<Command<?>> all() {
        return List.of(
                InternalCommand.of(
                        "_shardsvrJoin",
                        Needs.Kind.WRITE,
                        fields -> new JoinRequest(
                                new ShardIdentity(
                                        new ShardId(fields.ownString()),
                                        fields.requiredValue("clusterId")
                                                .asObjectId()
                                                .getValue(),
                                        fields.requiredString("configsvrConnectionString")),
                                fields.bool("onlyAsk", false)),
                        this::join),
                InternalCommand.of(
                        "_shardsvrPrepareCollection", Needs.Kind.WRITE, PlacementCommands::prepare, this::prepare),
                InternalCommand.of(
                        "_shardsvrCheckKeyIndex", Needs.Kind.WRITE, PlacementCommands::prepare, this::checkIndex),
                InternalCommand.of(
                        "_shardsvrCreateCollection", Needs.Kind.WRITE, PlacementCommands::create, this::create),
                InternalCommand.of(
                        "_shardsvrRefreshPlacement",
                        Needs.Kind.WRITE,
                        fields ->
                                new RefreshRequest(Namespace.parse(fields.ownString()), fields.bool("release", false)),
                        this::refresh),
                InternalCommand.of("_shardsvrDropCollection", Needs.Kind.WRITE, PlacementCommands::named, this::drop),
                InternalCommand.of(
                        "_shardsvrReserveName",
                        Needs.Kind.WRITE,
                        fields -> new ReserveRequest(
                                Namespace.parse(fields.ownString()),
                                fields.requiredValue("uuid").asBinary().asUuid(),
                                ShardKey.of(fields.requiredDocument("key").toBson())),
                        this::reserve),
                InternalCommand.of(
                        "_shardsvrRenameCollection", Needs.Kind.WRITE, PlacementCommands::named, this::rename),
                InternalCommand.of(
                        "_shardsvrDropDatabase",
                        Needs.Kind.WRITE,
                        fields -> new DatabaseRequest(fields.ownString(), fields.bool(UNSEEN, false)),
                        this::dropDatabase),
                InternalCommand.of("_shardsvrDataSizes", Needs.Kind.READ, _ -> 1, this::sizes),
                InternalCommand.of(
                        "_shardsvrLeaveDatabase",
                        Needs.Kind.WRITE,
                        fields -> new LeaveRequest(
                                fields.ownString(), fields.document("version").map(RawDocument::toBson)),
                        this::leave),
                InternalCommand.of(
                        "_shardsvrCreateLike",
                        Needs.Kind.WRITE,
                        fields -> new LikeRequest(
                                Namespace.parse(fields.ownString()), Namespace.parse(fields.requiredString("like"))),
                        this::createLike),
                InternalCommand.of(
                        "_shardsvrUntracked",
                        Needs.Kind.WRITE,
                        fields -> new UntrackedRequest(fields.ownString(), fields.array("tracked")),
                        this::untracked),
                InternalCommand.of(
                        "_shardsvrDropEmptied",
                        Needs.Kind.WRITE,
                        PlacementCommands::named,
                        (request, operation) -> dropEmptied(request.namespace, request.uuid, operation)),
                InternalCommand.of("_shardsvrCleanUp", Needs.Kind.CONTROL, _ -> 1, this::cleanUp),
                InternalCommand.of("_shardsvrDropLeft", Needs.Kind.WRITE, _ -> 1, this::dropLeft));
    }

    private static PrepareRequest prepare(Fields fields) {
        Namespace namespace = Namespace.parse(fields.ownString());
        return new PrepareRequest(
                namespace,
                new SupportingIndex(
                        namespace,
                        ShardKey.of(fields.requiredDocument("key").toBson()),
                        fields.bool("unique", false),
                        fields.bool("implicitlyCreateIndex", true),
                        fields.bool("enforceUniquenessCheck", true)),
                fields.bool("simpleCollation", true),
                fields.bool("unsplittable", false));
    }

    private static CreateRequest create(Fields fields) {
        Optional<ShardKey> key = fields.document("key").map(stored -> ShardKey.of(stored.toBson()));
        List<IndexDefinition> indexes = new ArrayList<>();
        for (BsonValue index : fields.array("indexes")) {
            IndexDefinition definition = IndexDefinition.parse(RawDocument.of(index.asDocument()));
            indexes.add(key.map(definition::assignHash).orElse(definition));
        }
        return new CreateRequest(
                Namespace.parse(fields.ownString()),
                fields.requiredValue("uuid").asBinary().asUuid(),
                fields.requiredDocument("options").toBson(),
                indexes,
                key);
    }

    private static NamedRequest named(Fields fields) {
        fields.value("tracked");
        return new NamedRequest(
                Namespace.parse(fields.ownString()),
                fields.requiredValue("uuid").asBinary().asUuid(),
                fields.string("to").map(Namespace::parse),
                fields.value("reserved").map(uuid -> uuid.asBinary().asUuid()),
                fields.value("replaced").map(uuid -> uuid.asBinary().asUuid()),
                fields.bool(UNSEEN, false));
    }

    private BsonDocument join(JoinRequest request, Operation operation) {
        ShardIdentity identity = request.identity;
        Optional<ShardIdentity> mine = identities.get();
        if (mine.isPresent()) {
            boolean same = mine.get().shard().equals(identity.shard())
                    && mine.get().clusterId().equals(identity.clusterId());
            if (!same) {
                throw ILLEGAL_OPERATION.because(
                        "This server is shard '%s' of cluster %s; it cannot join another one",
                        mine.get().shard(), mine.get().clusterId().toHexString());
            }
        }
        if (!request.onlyAsk && !mine.equals(Optional.of(identity))) {
            identities.put(identity, operation);
        }
        BsonArray databases = new BsonArray();
        for (String name : member.views().catalog().databases()) {
            if (!List.of("admin", "config", "local").contains(name)) {
                databases.add(new BsonString(name));
            }
        }
        return new BsonDocument("databases", databases);
    }

    private BsonDocument prepare(PrepareRequest request, Operation operation) {
        member.views().catalog().find(request.namespace).ifPresent(request::checkCollation);
        return preparation.prepare(request.index, request.unsplittable, operation);
    }

    /** Whether the collection has what another key needs. Only what a client could not make is made: the index of defaults. */
    private BsonDocument checkIndex(PrepareRequest request, Operation operation) {
        preparation.makeIndexOfDefaults(request.index, operation);
        CollectionEntry entry = member.views().catalog().get(request.namespace);
        if (!request.index.missing(Optional.of(entry), false).isEmpty()) {
            throw INVALID_OPTIONS.because(
                    "'%s' has no index for the shard key %s", request.namespace, request.index.key());
        }
        return new BsonDocument();
    }

    private BsonDocument create(CreateRequest request, Operation operation) {
        // An empty collection of another life may be left from a change that was stopped.
        Optional<UUID> other = member.views()
                .catalog()
                .find(request.namespace)
                .map(CollectionEntry::uuid)
                .filter(uuid -> !uuid.equals(request.uuid));
        if (other.isPresent() && !dropUnused(request.namespace, other.get(), true, operation)) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "Shard '%s' already has a different collection named '%s' that is in use",
                    identities.get().map(ShardIdentity::shard).orElse(ShardId.CONFIG), request.namespace);
        }
        if (request.key.isPresent()) {
            long unused = preparation.begin(request.namespace);
        }
        CollectionWriter.Definition definition = new CollectionWriter.Definition(
                Optional.of(request.uuid),
                request.options,
                request.indexes,
                request.key.map(CollectionPreparation::blocked));
        boolean made = member.unseenCollections().createAlike(request.namespace, definition, operation);
        if (!made && !request.indexes.isEmpty()) {
            // Left from a time when all of it was given away: the collection may have got indexes since.
            var ignored = member.unseenIndexes().create(request.namespace, request.indexes, operation);
        }
        if (!made && request.key.isPresent()) {
            preparation.participate(request.namespace, request.uuid, request.key.get(), operation);
        }
        return new BsonDocument();
    }

    private BsonDocument refresh(RefreshRequest request, Operation operation) {
        if (operation.options().comment().orElse(null) instanceof BsonDocument event) {
            // Logged before writes resume, so that the shardCollection event precedes theirs.
            member.transact(List.of(), List.of(), operation, evaluation -> {
                evaluation.noop(request.namespace, event);
                return null;
            });
        }
        if (request.release) {
            preparation.end(request.namespace);
        }
        KnownPlacement ignored = request.release
                ? refresher.refreshAndRelease(request.namespace, operation)
                : refresher.refresh(request.namespace, operation);
        return new BsonDocument();
    }

    private boolean isHere(Namespace namespace, UUID uuid) {
        return member.views()
                .catalog()
                .find(namespace)
                .map(entry -> entry.uuid().equals(uuid))
                .orElse(false);
    }

    private BsonDocument drop(NamedRequest request, Operation operation) {
        if (isHere(request.namespace, request.uuid)) {
            boolean ignored = writer(request.unseen).drop(request.namespace, request.uuid, operation);
        }
        preparation.end(request.namespace);
        refresher.forget(request.namespace);
        return new BsonDocument();
    }

    private BsonDocument reserve(ReserveRequest request, Operation operation) {
        preparation.reserve(request.namespace, request.uuid, request.key, operation);
        return new BsonDocument();
    }

    private BsonDocument rename(NamedRequest request, Operation operation) {
        Namespace to = request.to.orElseThrow();
        if (isHere(request.namespace, request.uuid)) {
            // What has the name here is reserved for this, or the client wants it dropped.
            writer(request.unseen).rename(request.namespace, to, true, operation);
        } else if (request.replaced.filter(old -> isHere(to, old)).isPresent()) {
            boolean ignored = writer(request.unseen).drop(to, request.replaced.get(), operation);
        }
        Optional<UUID> other = member.views()
                .catalog()
                .find(to)
                .map(CollectionEntry::uuid)
                .filter(found -> !found.equals(request.uuid) && !request.reserved.equals(Optional.of(found)));
        refresher.forget(request.namespace);
        refresher.forget(to);
        boolean hasName = refresher
                .refreshAndRelease(to, operation)
                .table()
                .filter(table -> table.head().uuid().equals(request.uuid))
                .isPresent();
        if (hasName && other.isPresent()) {
            // A target that was not sharded, on a shard that has nothing of the collection which takes its place.
            boolean ignored = member.unseenCollections().drop(to, other.get(), operation);
        }
        // Only now, so that nobody who knows the old placement can make a collection of the name.
        request.reserved.ifPresent(uuid -> preparation.release(to, uuid, operation));
        return new BsonDocument();
    }

    private CollectionWriter writer(boolean unseen) {
        return unseen ? member.unseenCollections() : member.collections();
    }

    private BsonDocument dropDatabase(DatabaseRequest request, Operation operation) {
        String database = request.database;
        for (CollectionEntry entry : member.views().catalog().ofDatabase(database)) {
            refresher.forget(entry.namespace());
        }
        guard.forget(database);
        int ignored = writer(request.unseen).dropDatabase(database, operation);
        if (!request.unseen) {
            member.collections().databaseDropped(database, operation);
        }
        return new BsonDocument();
    }

    private BsonDocument leave(LeaveRequest request, Operation operation) {
        if (request.version.isPresent()) {
            guard.leave(request.database, request.version.get());
        } else {
            guard.forget(request.database);
        }
        member.collections().awaitMade(request.database, operation);
        return new BsonDocument();
    }

    /** For {@code $out}: where it is written, to be renamed when it is whole. */
    private BsonDocument createLike(LikeRequest request, Operation operation) {
        guard.arrive(operation, request.like);
        member.collections().createLike(request.namespace, request.like, operation);
        return new BsonDocument();
    }

    private BsonDocument untracked(UntrackedRequest request, Operation operation) {
        for (CollectionEntry entry : member.views().catalog().ofDatabase(request.database)) {
            if (entry.ownership().isPresent()
                    && !request.tracked.contains(
                            new BsonString(entry.namespace().toString()))) {
                // It was tracked, and who should have told this shard that it is no more may be gone.
                KnownPlacement unused = refresher.refresh(entry.namespace(), operation);
            }
        }
        BsonArray collections = new BsonArray();
        BsonArray views = new BsonArray();
        for (CollectionEntry entry : member.views().catalog().ofDatabase(request.database)) {
            BsonDocument row = new BsonDocument(
                            "ns", new BsonString(entry.namespace().toString()))
                    .append("uuid", new BsonBinary(entry.uuid()));
            if (entry.isView()) {
                views.add(row.append("options", entry.options()));
            } else if (isUntracked(entry)) {
                collections.add(row);
            }
        }
        return new BsonDocument("collections", collections).append("views", views);
    }

    /** One that is about to be sharded is not yet, and may never be. */
    private static boolean isUntracked(CollectionEntry entry) {
        return !ReshardPlan.isCopy(entry.namespace())
                && entry.ownership()
                        .filter(owned -> !owned.isPrepared() || CollectionPreparation.isReserved(owned))
                        .isEmpty();
    }

    /**
     * Drops a collection whose documents were all given away and cleaned up. One that holds something stays, and so does an empty
     * one that is this shard's to write, or another one of the name.
     */
    private BsonDocument dropEmptied(Namespace namespace, UUID uuid, Operation operation) {
        boolean unused = dropUnused(namespace, uuid, false, operation);
        refresher.forget(namespace);
        return new BsonDocument();
    }

    /**
     * Drops a collection that has no documents and that this shard does not own.
     *
     * @param prepared whether also one that a change has prepared, or kept the name of: only for who knows that the change is over
     * @return false if it is still here
     */
    private boolean dropUnused(Namespace namespace, UUID uuid, boolean prepared, Operation operation) {
        return member.transact(List.of(namespace), List.of(), operation, evaluation -> {
            Optional<CollectionEntry> found = evaluation
                    .view()
                    .find(namespace)
                    .filter(entry -> entry.uuid().equals(uuid));
            boolean used = found.filter(entry -> ReshardPlan.isCopy(namespace)
                            || evaluation.view().totals(entry).documents() > 0
                            || entry.ownership()
                                    .filter(owned -> owned.isPrepared()
                                            ? !prepared
                                            : !owned.owned().isEmpty())
                                    .isPresent())
                    .isPresent();
            if (found.isPresent() && !used) {
                evaluation.drop(namespace);
            }
            return !used;
        });
    }

    private BsonDocument cleanUp(int one, Operation operation) {
        long ranges = deleter.finishAll();
        try (View view = member.view()) {
            int reshardings = StoredRows.all(view, ReshardRows.DONORS).size()
                    + StoredRows.all(view, ReshardRows.RECIPIENTS).size();
            return new BsonDocument("pending", new BsonInt64(ranges))
                    .append(
                            "preparedTransactions",
                            new BsonInt64(member.transactions()
                                    .shown(view)
                                    .getNumber("currentPrepared")
                                    .longValue()))
                    .append("reshardings", new BsonInt64(reshardings));
        }
    }

    private BsonDocument dropLeft(int one, Operation operation) {
        for (CollectionEntry entry : member.views().catalog().all()) {
            if (!List.of("admin", "config", "local").contains(entry.namespace().database())) {
                BsonDocument unused = dropEmptied(entry.namespace(), entry.uuid(), operation);
            }
        }
        return new BsonDocument();
    }

    private BsonDocument sizes(int one, Operation operation) {
        BsonDocument bytes = new BsonDocument();
        BsonArray withoutKeyIndex = new BsonArray();
        try (View view = member.view()) {
            for (CollectionEntry entry : view.catalog().all()) {
                if (entry.ownership().isPresent()) {
                    String name = entry.namespace().toString();
                    bytes.put(name, new BsonInt64(view.totals(entry).ownedBytes()));
                    if (KeyIndex.of(entry, entry.ownership().get().key()).isEmpty()) {
                        withoutKeyIndex.add(new BsonString(name));
                    }
                }
            }
        }
        return new BsonDocument("bytes", bytes).append("withoutKeyIndex", withoutKeyIndex);
    }
}
