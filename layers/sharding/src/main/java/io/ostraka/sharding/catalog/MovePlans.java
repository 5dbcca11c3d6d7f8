package io.ostraka.sharding.catalog;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.NO_SUCH_KEY;

import io.ostraka.core.check.Check;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.balancer.Zone;
import io.ostraka.sharding.catalog.MovePlan.Decision;
import io.ostraka.sharding.lock.LockRequest;
import io.ostraka.sharding.lock.LockTable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Stores migrations and their decisions in {@code config.movePlans}. A {@link MovePlan} exists from before the copy starts until
 * the donor and the recipient have finished.
 *
 * <p>Only {@link #commit} and {@link #abortIfOpen} decide an open plan. Both are idempotent and return the stored decision. After a
 * failover, the new config server primary asks the donors of the stored plans to resume.
 */
@NullMarked
public final class MovePlans {
    public static final String PLANS = "movePlans";

    /** The reason of a migration that was aborted by a request for its locks. */
    public static final String ABORTED_BY_DDL = "a DDL operation is running on the collection";

    private final ClusterCatalog catalog;
    private final Map<UUID, LockTable.Ticket> tickets = new ConcurrentHashMap<>();
    private final Map<UUID, String> abortReasons = new ConcurrentHashMap<>();

    public MovePlans(ClusterCatalog catalog) {
        this.catalog = catalog;
    }

    /** Returns the unfinished plans, including decided ones. */
    public List<MovePlan> all() {
        return catalog.store().find(PLANS, new BsonDocument()).stream()
                .map(MovePlan::of)
                .toList();
    }

    /** Returns the unfinished plans of a collection, waiting for one that is being stored. */
    public List<MovePlan> of(Namespace namespace) {
        return catalog.locked(
                namespace,
                () -> all().stream()
                        .filter(plan -> plan.namespace().equals(namespace))
                        .toList());
    }

    /** Takes the locks of the migrations that the previous primary left unfinished, and returns those. */
    public List<MovePlan> restoreLocks() {
        List<MovePlan> unfinished = all();
        unfinished.forEach(plan -> hold(plan, catalog.locks().inherit(locksOf(plan))));
        return unfinished;
    }

    public Optional<MovePlan> get(UUID id) {
        return catalog.store().get(PLANS, new BsonBinary(id)).map(MovePlan::of);
    }

    /**
     * Waits for the locks of a migration and stores its plan. The plan holds them until {@link #finish}.
     *
     * @return empty if the range is already on that shard
     */
    public Optional<MovePlan> open(
            Namespace namespace,
            BsonDocument min,
            BsonDocument max,
            ShardId to,
            boolean waitForDelete,
            Operation operation) {
        return open(
                namespace, min, max, to, waitForDelete, plan -> catalog.locks().acquire(locksOf(plan), operation));
    }

    /** Stores a plan without waiting. Throws ConflictingOperationInProgress if its locks are taken. */
    public Optional<MovePlan> open(
            Namespace namespace, BsonDocument min, BsonDocument max, ShardId to, boolean waitForDelete) {
        return open(
                namespace,
                min,
                max,
                to,
                waitForDelete,
                plan -> catalog.locks().tryAcquire(locksOf(plan)).orElseThrow(() -> conflict(namespace)));
    }

    /**
     * Stores a plan without waiting, even if other plans from this method use its shards. The caller limits their number.
     * Throws ConflictingOperationInProgress if its locks are taken, or if its range is migrating. For one thread only.
     */
    public Optional<MovePlan> openConcurrent(
            Namespace namespace, BsonDocument min, BsonDocument max, ShardId to, boolean waitForDelete) {
        return open(namespace, min, max, to, waitForDelete, plan -> {
            if (overlapsAnother(plan)) {
                throw conflict(namespace);
            }
            return catalog.locks()
                    .tryAcquire(LockRequest.concurrentMigration(namespace, plan.from(), to))
                    .orElseThrow(() -> conflict(namespace));
        });
    }

    private boolean overlapsAnother(MovePlan plan) {
        ShardKey key = catalog.require(plan.namespace()).row().key();
        KeyRange range = range(key, plan.min(), plan.max());
        return of(plan.namespace()).stream()
                .anyMatch(other -> range(key, other.min(), other.max()).overlaps(range));
    }

    private static CommandException conflict(Namespace namespace) {
        return CONFLICTING_OPERATION_IN_PROGRESS.because(
                "Cannot migrate a chunk of '%s' now: another operation is using the collection or one of the shards",
                namespace);
    }

    private Optional<MovePlan> open(
            Namespace namespace,
            BsonDocument min,
            BsonDocument max,
            ShardId to,
            boolean waitForDelete,
            Function<MovePlan, LockTable.Ticket> acquire) {
        CollectionRow collection = catalog.require(namespace).row();
        boolean gathers = gathers(namespace, min, max, to);
        UUID id = catalog.ids().uuid();
        Supplier<MovePlan> current = () -> new MovePlan(
                id,
                namespace,
                collection.uuid(),
                catalog.require(namespace).generation(),
                min,
                max,
                donor(collection, min, max, to, gathers),
                to,
                waitForDelete,
                Decision.OPEN);
        while (true) {
            MovePlan wanted = catalog.locked(namespace, current);
            if (wanted.from().equals(to)) {
                return Optional.empty();
            }
            LockTable.Ticket ticket = acquire.apply(wanted);
            try {
                // The wait can end with another donor, whose lock is then needed.
                if (catalog.locked(namespace, () -> current.get().equals(wanted) && store(wanted, ticket))) {
                    return Optional.of(wanted);
                }
            } catch (RuntimeException e) {
                ticket.close();
                throw e;
            }
            ticket.close();
        }
    }

    /**
     * Whether a migration brings a group's members together, which they must be before they can move into their zone.
     * This can lock the leader, so the caller must not have locked the member.
     */
    private boolean gathers(Namespace namespace, BsonDocument min, BsonDocument max, ShardId to) {
        return ColocationGroup.of(catalog, namespace)
                .filter(group -> group.isOnShard(catalog, min, max, to))
                .isPresent();
    }

    /** Validates a migration, and returns the shard that owns its range. */
    private ShardId donor(CollectionRow collection, BsonDocument min, BsonDocument max, ShardId to, boolean gathers) {
        Namespace namespace = collection.namespace();
        ShardRow recipient = catalog.shard(to);
        CollectionPlacement placement = catalog.require(namespace);
        ShardKey key = placement.row().key();
        if (!placement.row().uuid().equals(collection.uuid())
                || !key.equals(collection.key())
                || placement.row().isUnsplittable() != collection.isUnsplittable()) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "'%s' was replaced or got another shard key before its migration could start. Retry the operation.",
                    namespace);
        }
        KeyRange range = range(key, min, max);
        List<ChunkRow> chunks = placement.in(range);
        ShardId from = chunks.getFirst().shard();
        if (chunks.stream().anyMatch(chunk -> !chunk.shard().equals(from))) {
            throw BAD_VALUE.because("The range from %s to %s is not all on one shard", min, max);
        }
        if (!from.equals(to)) {
            catalog.collection(namespace).ifPresent(MovePlans::checkEnabled);
            if (!gathers) {
                ZoneGuard.check(catalog, placement.row(), range, recipient);
            }
            if (collection.isUnsplittable() && !range.covers(chunks.getFirst().range())) {
                throw ErrorCode.NAMESPACE_NOT_SHARDED.because(
                        "Cannot move a part of '%s': it is not sharded. Use moveCollection.", namespace);
            }
        }
        return from;
    }

    private boolean store(MovePlan plan, LockTable.Ticket ticket) {
        catalog.store()
                .commit(List.of(
                        new CatalogStore.Change.Put(PLANS, plan.toBson()),
                        catalog.changelogEntry(
                                "moveChunk.start", plan.namespace().toString(), plan.brief())));
        hold(plan, ticket);
        return true;
    }

    private void hold(MovePlan plan, LockTable.Ticket ticket) {
        tickets.put(plan.id(), ticket);
        ticket.onAbort(() -> abortIfOpen(plan.id(), ABORTED_BY_DDL));
    }

    private static LockRequest locksOf(MovePlan plan) {
        return LockRequest.migration(plan.namespace(), plan.from(), plan.to());
    }

    private static KeyRange range(ShardKey key, BsonDocument min, BsonDocument max) {
        byte[] from = key.bounds().encode(min);
        byte[] to = key.bounds().encode(max);
        if (Arrays.compareUnsigned(from, to) >= 0) {
            throw BAD_VALUE.because("The lower bound %s must be below the upper bound %s", min, max);
        }
        return new KeyRange(from, to);
    }

    /**
     * Transfers the range of an open plan to the recipient, or aborts the plan if the collection, its chunks or its zones no longer match it.
     * Throws NoSuchKey for a finished or unknown plan.
     *
     * @return the stored decision, which may be an earlier one
     */
    public Decision commit(UUID id, BsonDocument details) {
        MovePlan stored = require(id);
        boolean gathers = stored.decision() == Decision.OPEN
                && gathers(stored.namespace(), stored.min(), stored.max(), stored.to());
        return catalog.locked(stored.namespace(), () -> {
            MovePlan plan = require(id);
            if (plan.decision() != Decision.OPEN) {
                return plan.decision();
            }
            Optional<CollectionPlacement> placement = catalog.placement(plan.namespace());
            if (placement.isEmpty() || !placement.get().generation().equals(plan.generation())) {
                return abort(plan, "the collection was recreated or dropped");
            }
            KeyRange range = range(placement.get().row().key(), plan.min(), plan.max());
            List<ChunkRow> rows = placement.get().in(range);
            if (rows.stream().anyMatch(row -> !row.shard().equals(plan.from()))) {
                return abort(plan, "the donor does not own the whole range any more");
            }
            try {
                if (!gathers) {
                    ZoneGuard.check(catalog, placement.get().row(), range, catalog.shard(plan.to()));
                }
            } catch (CommandException refused) {
                return abort(plan, String.valueOf(refused.getMessage()));
            }
            commit(plan, placement.get(), rows, details);
            return Decision.COMMITTED;
        });
    }

    private void commit(
            MovePlan plan, CollectionPlacement placement, List<ChunkRow> overlapping, BsonDocument details) {
        ShardKey key = placement.row().key();
        KeyRange range = range(key, plan.min(), plan.max());
        BsonTimestamp now = catalog.store().tick();
        long version = placement.nextMajor();
        List<ChunkRow> added = new ArrayList<>();
        List<ChunkRow> staying = new ArrayList<>();
        for (ChunkRow row : overlapping) {
            boolean splitBelow = !range.contains(row.range().min());
            boolean splitAbove = Arrays.compareUnsigned(row.range().max(), range.max()) > 0;
            BsonDocument min = splitBelow ? plan.min() : row.min();
            BsonDocument max = splitAbove ? plan.max() : row.max();
            if (splitBelow) {
                staying.add(row.part(catalog.ids().objectId(), key, row.min(), min, 0));
            }
            if (splitAbove) {
                staying.add(row.part(catalog.ids().objectId(), key, max, row.max(), 0));
            }
            ChunkRow part = splitBelow || splitAbove ? row.part(catalog.ids().objectId(), key, min, max, 0) : row;
            added.add(part.movedTo(plan.to(), version++, now));
        }
        List<ChunkRow> removed = new ArrayList<>(overlapping);
        if (staying.isEmpty()) {
            // One chunk that stays gets the new major version too, so that the donor's old version is stale.
            placement
                    .table()
                    .ownedBy(plan.from())
                    .filter(chunk -> !range.covers(chunk.range()))
                    .findFirst()
                    .map(chunk -> placement.at(chunk.range().min()))
                    .ifPresent(row -> {
                        removed.add(row);
                        staying.add(row);
                    });
        }
        for (ChunkRow row : staying) {
            added.add(row.at(version++));
        }
        BsonDocument log = plan.brief();
        log.putAll(details);
        List<CatalogStore.Change> changes = new ArrayList<>(List.of(
                new CatalogStore.Change.Put(
                        PLANS, plan.decided(Decision.COMMITTED).toBson()),
                catalog.changelogEntry("moveChunk.commit", plan.namespace().toString(), log)));
        changes.addAll(ZoneDepartures.of(
                catalog,
                plan.namespace(),
                ZoneGuard.zonesOf(catalog, placement.row()).stream()
                        .filter(zone -> zone.range().overlaps(range))
                        .map(Zone::name),
                plan.from()));
        catalog.replace(placement, removed, added, changes);
    }

    /**
     * Aborts a plan unless it is already decided.
     *
     * @return the stored decision; aborted for a missing plan, because a committed one is kept until its donor has finished
     */
    public Decision abortIfOpen(UUID id, String reason) {
        Optional<MovePlan> stored = get(id);
        if (stored.isEmpty()) {
            return Decision.ABORTED;
        }
        return catalog.locked(stored.get().namespace(), () -> {
            MovePlan plan = get(id).orElse(stored.get().decided(Decision.ABORTED));
            return plan.decision() == Decision.OPEN ? abort(plan, reason) : plan.decision();
        });
    }

    /**
     * Returns the decision to a donor that has no record of the plan; aborted for a missing plan. Writes the plan again, which
     * fails on a deposed config server primary.
     */
    public Decision decision(UUID id) {
        Optional<MovePlan> stored = get(id);
        if (stored.isEmpty()) {
            return Decision.ABORTED;
        }
        return catalog.locked(stored.get().namespace(), () -> {
            Optional<MovePlan> plan = get(id);
            plan.ifPresent(
                    found -> catalog.store().commit(List.of(new CatalogStore.Change.Put(PLANS, found.toBson()))));
            return plan.map(MovePlan::decision).orElse(Decision.ABORTED);
        });
    }

    /** Returns the reason of an unfinished plan that this primary has aborted. The donor may not know it. */
    public Optional<String> reason(UUID id) {
        return Optional.ofNullable(abortReasons.get(id));
    }

    private Decision abort(MovePlan plan, String reason) {
        abortReasons.put(plan.id(), reason);
        BsonDocument log = plan.brief();
        log.put("errmsg", new BsonString(reason));
        catalog.store()
                .commit(List.of(
                        new CatalogStore.Change.Put(
                                PLANS, plan.decided(Decision.ABORTED).toBson()),
                        catalog.changelogEntry(
                                "moveChunk.error", plan.namespace().toString(), log)));
        return Decision.ABORTED;
    }

    /** Deletes a decided plan and releases its locks, once the donor and the recipient have finished. */
    public void finish(UUID id, BsonDocument details) {
        Optional<MovePlan> plan = get(id);
        if (plan.isEmpty()) {
            Optional.ofNullable(tickets.remove(id)).ifPresent(LockTable.Ticket::close);
            return;
        }
        Check.that(plan.get().decision() != Decision.OPEN, "a plan is decided before it is finished");
        BsonString note = new BsonString(plan.get().decision() == Decision.COMMITTED ? "success" : "aborted");
        abortReasons.remove(id);
        BsonDocument from = plan.get().brief();
        from.putAll(details);
        from.put("note", note);
        BsonDocument to = plan.get().brief();
        to.put("note", note);
        catalog.store()
                .commit(List.of(
                        new CatalogStore.Change.Delete(PLANS, new BsonBinary(id)),
                        catalog.changelogEntry(
                                "moveChunk.from", plan.get().namespace().toString(), from),
                        catalog.changelogEntry(
                                "moveChunk.to", plan.get().namespace().toString(), to)));
        Optional.ofNullable(tickets.remove(id)).ifPresent(LockTable.Ticket::close);
    }

    private MovePlan require(UUID id) {
        return get(id).orElseThrow(() -> NO_SUCH_KEY.because("Migration %s has finished or does not exist", id));
    }

    /** Throws if a user has disabled the migrations of a collection. */
    public static void checkEnabled(CollectionRow collection) {
        if (!collection
                .document()
                .getBoolean("allowMigrations", BsonBoolean.TRUE)
                .getValue()) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "Migrations of '%s' are disabled. Enable them with sh.enableMigrations(\"%s\").",
                    collection.namespace(), collection.namespace());
        }
    }
}
