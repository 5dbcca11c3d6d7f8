package io.ostraka.sharding.catalog;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.NO_SUCH_KEY;
import static io.ostraka.core.error.ErrorCode.RESHARD_COLLECTION_IN_PROGRESS;

import io.ostraka.core.check.Check;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.MovePlan.Decision;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;

/**
 * The plans of the mover and their decisions.
 *
 * <p><b>What is stored.</b> {@code config.movePlans}: one {@link MovePlan} from before anything is copied until donor
 * and recipient have nothing more to do for it.
 *
 * <p><b>States.</b> open, committed, aborted. {@link #commit} and {@link #settle} are the only ways out of open, and
 * both answer what is recorded: whoever asks, however often, hears the same.
 *
 * <p><b>On failover.</b> The next leader reads the plans that are there and asks their donors to go on.
 */
public final class MovePlans {
    public static final String PLANS = "movePlans";

    private static final Namespace PLANS_LOCK = new Namespace("config", PLANS);

    private final ClusterCatalog catalog;
    private final Set<ShardId> removing = ConcurrentHashMap.newKeySet();
    private final Map<UUID, String> reasons = new ConcurrentHashMap<>();

    public MovePlans(ClusterCatalog catalog) {
        this.catalog = catalog;
    }

    /** Plans that are not finished, decided or not. */
    public List<MovePlan> all() {
        return catalog.store().find(PLANS, new BsonDocument()).stream()
                .map(MovePlan::of)
                .toList();
    }

    /** Those of a collection: none of it is being opened meanwhile. */
    public List<MovePlan> of(Namespace namespace) {
        return catalog.locked(
                namespace,
                () -> all().stream()
                        .filter(plan -> plan.namespace().equals(namespace))
                        .toList());
    }

    /** Runs a catalog write under the collections' locks, unless one of them has an unfinished migration. */
    public <T> Optional<T> unlessMigrating(Collection<Namespace> namespaces, Supplier<T> write) {
        return catalog.lockedAll(
                namespaces,
                () -> all().stream().anyMatch(plan -> namespaces.contains(plan.namespace()))
                        ? Optional.empty()
                        : Optional.of(write.get()));
    }

    public Optional<MovePlan> get(UUID id) {
        return catalog.store().get(PLANS, new BsonBinary(id)).map(MovePlan::of);
    }

    /**
     * Makes a plan for a range that one shard owns.
     *
     * @return empty if the range is there already
     * @throws io.ostraka.core.error.CommandException 118; 70 for an unknown shard; 117 if donor or recipient has a plan already, moves are switched off, or the collection's indexes or options are being changed; 2 if the range has several owners
     */
    public Optional<MovePlan> open(
            Namespace namespace, BsonDocument min, BsonDocument max, ShardId to, boolean waitForDelete) {
        return catalog.locked(
                namespace,
                () -> catalog.locked(PLANS_LOCK, () -> {
                    checkRecipient(to);
                    CollectionPlacement placement = catalog.require(namespace);
                    ShardKey key = placement.row().key();
                    List<ChunkRow> rows = placement.in(range(key, min, max));
                    ShardId from = rows.getFirst().shard();
                    if (rows.stream().anyMatch(row -> !row.shard().equals(from))) {
                        throw BAD_VALUE.because("The range from %s to %s is not all on one shard", min, max);
                    }
                    if (from.equals(to)) {
                        return Optional.empty();
                    }
                    catalog.collection(namespace).ifPresent(MovePlans::checkMayMigrate);
                    boolean whole = Arrays.equals(
                                    key.encodeBound(min),
                                    rows.getFirst().range().min())
                            && Arrays.equals(
                                    key.encodeBound(max), rows.getLast().range().max());
                    if (!whole && placement.row().isUnsplittable()) {
                        throw ErrorCode.NAMESPACE_NOT_SHARDED.because(
                                "Cannot move a part of '%s': it is not sharded. Use moveCollection.", namespace);
                    }
                    ShapeChanges.refuseDuring(catalog.store(), namespace);
                    for (MovePlan plan : all()) {
                        if (plan.from().equals(from) || plan.to().equals(to)) {
                            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                                    "A chunk of '%s' is migrating from '%s' to '%s', and a shard can donate and receive only "
                                            + "one at a time. Retry when the migration finishes.",
                                    plan.namespace(), plan.from(), plan.to());
                        }
                    }
                    MovePlan plan = new MovePlan(
                            catalog.ids().uuid(),
                            namespace,
                            placement.row().uuid(),
                            placement.generation(),
                            min,
                            max,
                            from,
                            to,
                            waitForDelete,
                            Decision.OPEN);
                    catalog.store()
                            .commit(List.of(
                                    new CatalogStore.Change.Put(PLANS, plan.toBson()),
                                    catalog.changelog().change("moveChunk.start", namespace.toString(), plan.brief())));
                    return Optional.of(plan);
                }));
    }

    /** Runs a shard's removal while no migration to it can start. One may have been requested before it started draining. */
    public <T> T whileRemoving(ShardId shard, Supplier<T> removal) {
        var _ = catalog.locked(PLANS_LOCK, () -> removing.add(shard));
        try {
            return removal.get();
        } finally {
            removing.remove(shard);
        }
    }

    private void checkRecipient(ShardId shard) {
        if (removing.contains(shard)) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "Cannot migrate to shard '%s' while it is being removed", shard);
        }
        var _ = catalog.shard(shard);
    }

    private static KeyRange range(ShardKey key, BsonDocument min, BsonDocument max) {
        byte[] from = key.encodeBound(min);
        byte[] to = key.encodeBound(max);
        if (Arrays.compareUnsigned(from, to) >= 0) {
            throw BAD_VALUE.because("The lower bound %s must be below the upper bound %s", min, max);
        }
        return new KeyRange(from, to);
    }

    /**
     * Moves the ownership, if the plan is open and everything is still as it says; records an abort if it is open and
     * something is not.
     *
     * @return what is recorded, now or earlier
     * @throws io.ostraka.core.error.CommandException 4 NoSuchKey for a plan that is finished or never was
     */
    public Decision commit(UUID id, BsonDocument details) {
        MovePlan named = require(id);
        return catalog.locked(named.namespace(), () -> {
            MovePlan plan = require(id);
            if (plan.decision() != Decision.OPEN) {
                return plan.decision();
            }
            Optional<CollectionPlacement> placement = catalog.placement(plan.namespace());
            if (placement.isEmpty() || !placement.get().generation().equals(plan.generation())) {
                return abort(plan, "the collection was recreated or dropped");
            }
            List<ChunkRow> rows = placement.get().in(range(placement.get().row().key(), plan.min(), plan.max()));
            if (rows.stream().anyMatch(row -> !row.shard().equals(plan.from()))) {
                return abort(plan, "the donor does not own the whole range any more");
            }
            commit(plan, placement.get(), rows, details);
            return Decision.COMMITTED;
        });
    }

    private void commit(MovePlan plan, CollectionPlacement placement, List<ChunkRow> old, BsonDocument details) {
        ShardKey key = placement.row().key();
        KeyRange range = range(key, plan.min(), plan.max());
        BsonTimestamp now = catalog.store().tick();
        long version = placement.nextMajor();
        List<ChunkRow> come = new ArrayList<>();
        List<ChunkRow> staying = new ArrayList<>();
        for (ChunkRow row : old) {
            boolean cutBelow = !range.contains(row.range().min());
            boolean cutAbove = Arrays.compareUnsigned(row.range().max(), range.max()) > 0;
            BsonDocument min = cutBelow ? plan.min() : row.min();
            BsonDocument max = cutAbove ? plan.max() : row.max();
            if (cutBelow) {
                staying.add(row.part(catalog.ids().objectId(), key, row.min(), min, 0));
            }
            if (cutAbove) {
                staying.add(row.part(catalog.ids().objectId(), key, max, row.max(), 0));
            }
            ChunkRow part = cutBelow || cutAbove ? row.part(catalog.ids().objectId(), key, min, max, 0) : row;
            come.add(part.movedTo(plan.to(), version++, now));
        }
        List<ChunkRow> gone = new ArrayList<>(old);
        if (staying.isEmpty()) {
            // One chunk that stays gets the new major too, so that requests with the donor's old version are refused.
            placement.rows().stream()
                    .filter(row -> row.shard().equals(plan.from()) && !range.covers(row.range()))
                    .findFirst()
                    .ifPresent(row -> {
                        gone.add(row);
                        staying.add(row);
                    });
        }
        for (ChunkRow row : staying) {
            come.add(row.at(version++));
        }
        BsonDocument log = plan.brief();
        log.putAll(details);
        catalog.replace(
                placement,
                gone,
                come,
                List.of(
                        new CatalogStore.Change.Put(
                                PLANS, plan.decided(Decision.COMMITTED).toBson()),
                        catalog.changelog()
                                .change("moveChunk.commit", plan.namespace().toString(), log)));
    }

    /**
     * Records an abort if the plan is still open.
     *
     * @return what is recorded; aborted for a plan that is not there any more, since a committed one stays until its donor has finished
     */
    public Decision settle(UUID id, String why) {
        Optional<MovePlan> named = get(id);
        if (named.isEmpty()) {
            return Decision.ABORTED;
        }
        return catalog.locked(named.get().namespace(), () -> {
            MovePlan plan = get(id).orElse(named.get().decided(Decision.ABORTED));
            return plan.decision() == Decision.OPEN ? abort(plan, why) : plan.decision();
        });
    }

    /**
     * What is recorded, for a donor that knows nothing of the plan: it may have done its part and forgotten. The plan is stored
     * once more, which a leader cannot that was replaced without knowing it.
     *
     * @return aborted for a plan that is not there any more
     */
    public Decision decision(UUID id) {
        Optional<MovePlan> named = get(id);
        if (named.isEmpty()) {
            return Decision.ABORTED;
        }
        return catalog.locked(named.get().namespace(), () -> {
            Optional<MovePlan> plan = get(id);
            plan.ifPresent(
                    found -> catalog.store().commit(List.of(new CatalogStore.Change.Put(PLANS, found.toBson()))));
            return plan.map(MovePlan::decision).orElse(Decision.ABORTED);
        });
    }

    /** Why a plan was aborted here, until it is finished. Its donor may know only that it was. */
    public Optional<String> reason(UUID id) {
        return Optional.ofNullable(reasons.get(id));
    }

    private Decision abort(MovePlan plan, String why) {
        reasons.put(plan.id(), why);
        BsonDocument log = plan.brief();
        log.put("errmsg", new BsonString(why));
        catalog.store()
                .commit(List.of(
                        new CatalogStore.Change.Put(
                                PLANS, plan.decided(Decision.ABORTED).toBson()),
                        catalog.changelog()
                                .change("moveChunk.error", plan.namespace().toString(), log)));
        return Decision.ABORTED;
    }

    /** Forgets a decided plan: donor and recipient have nothing more to do for it. */
    public void finish(UUID id, BsonDocument details) {
        Optional<MovePlan> plan = get(id);
        if (plan.isEmpty()) {
            return;
        }
        Check.that(plan.get().decision() != Decision.OPEN, "a plan is decided before it is finished");
        BsonString note = new BsonString(plan.get().decision() == Decision.COMMITTED ? "success" : "aborted");
        reasons.remove(id);
        BsonDocument from = plan.get().brief();
        from.putAll(details);
        from.put("note", note);
        BsonDocument to = plan.get().brief();
        to.put("note", note);
        catalog.store()
                .commit(List.of(
                        new CatalogStore.Change.Delete(PLANS, new BsonBinary(id)),
                        entry(plan.get(), plan.get().from(), "moveChunk.from", from),
                        entry(plan.get(), plan.get().to(), "moveChunk.to", to)));
    }

    /** In the name of the shard that has done it, as long as it is in the cluster. */
    private CatalogStore.Change entry(MovePlan plan, ShardId shard, String what, BsonDocument details) {
        String namespace = plan.namespace().toString();
        return catalog.shards().stream()
                .filter(row -> row.id().equals(shard))
                .findFirst()
                .map(row -> catalog.changelog().ofShard(row, what, namespace, details))
                .orElseGet(() -> catalog.changelog().change(what, namespace, details));
    }

    private MovePlan require(UUID id) {
        return get(id).orElseThrow(() -> NO_SUCH_KEY.because("Migration %s has finished or does not exist", id));
    }

    /** Throws the error that names why a collection's chunks may not migrate. */
    public static void checkMayMigrate(CollectionRow collection) {
        Namespace namespace = collection.namespace();
        RetainedLayout.reject(collection, "migrate chunks of");
        if (Reshardings.isMarked(collection)) {
            throw RESHARD_COLLECTION_IN_PROGRESS.because(
                    "Cannot migrate chunks of '%s' while it is being resharded", namespace);
        }
        StoredGlobalIndex.checkSettled(collection.document());
        if (!collection.mayMove()) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "Migrations of '%s' are disabled. Enable them with sh.enableMigrations(\"%s\").",
                    namespace, namespace);
        }
    }
}
