package io.ostraka.sync.transfer;

import com.mongodb.MongoException;
import io.ostraka.sync.catalog.Catalog;
import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.catalog.Placement;
import io.ostraka.sync.catalog.Presplitter;
import io.ostraka.sync.catalog.SchemaDiff;
import io.ostraka.sync.catalog.SchemaWriter;
import io.ostraka.sync.catalog.Scope;
import io.ostraka.sync.client.Failures;
import io.ostraka.sync.client.SyncException;
import io.ostraka.sync.state.CollectionState;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Makes the target's collections match the source's current catalog, and schedules the copies of new ones. Not thread-safe. */
@NullMarked
final class Reconciler {
    private final Sides sides;
    private final Scope scope;
    private final Runnable guard;
    private final SchemaWriter schema;
    private final Copier copier;
    private final IndexBuilds builds;
    private final Map<String, CollectionState> states;
    private final Map<String, Definition> suspended;
    private final Map<String, Definition> definitions = new HashMap<>();
    private final Set<String> unfinished = new HashSet<>();

    Reconciler(Sides sides, Scope scope, IndexBuilds builds, Runnable guard) {
        this.builds = builds;
        copier = new Copier(sides, guard);
        this.sides = sides;
        this.scope = scope;
        this.guard = guard;
        schema = new SchemaWriter(sides.target(), guard);
        states = new HashMap<>(sides.store().collections());
        suspended = new HashMap<>(sides.store().suspended());
    }

    /** Returns the source's definition as of the last reconciliation. */
    Optional<Definition> definition(String namespace) {
        return Optional.ofNullable(definitions.get(namespace));
    }

    boolean isCopying(String namespace) {
        return copier.isCopying(namespace);
    }

    boolean isCopying() {
        return !copier.isIdle();
    }

    /** Returns whether every copy and index build has finished. */
    boolean isComplete() {
        return builds.namespaces().isEmpty()
                && unfinished.isEmpty()
                && states.values().stream().allMatch(state -> state.stage() == CollectionState.Stage.FOLLOW);
    }

    /** Copies for a few seconds, and starts to build the indexes of the collections that are then complete. */
    void continueCopy() {
        copier.copySlice();
        for (CollectionState state : states.values()) {
            String namespace = state.namespace();
            if (state.stage() == CollectionState.Stage.COPY
                    && !copier.isCopying(namespace)
                    && !builds.namespaces().contains(namespace)) {
                definition(namespace).map(Definition::suspended).ifPresent(this::build);
            }
        }
    }

    /** Returns whether any index build has ended. */
    boolean collectBuilds() {
        int before = builds.namespaces().size();
        builds.collect((namespace, outdated) -> {
            CollectionState state = Objects.requireNonNull(states.get(namespace));
            if (state.stage() == CollectionState.Stage.COPY) {
                save(state.at(CollectionState.Stage.FOLLOW));
            }
            if (outdated) {
                unfinished.add(namespace);
            }
        });
        return builds.namespaces().size() < before;
    }

    /** Handles the DDL events of a batch, and with {@code all} also examines every other collection. */
    void apply(Changes changes, BsonTimestamp streamTime, boolean all) {
        for (CollectionState state : List.copyOf(states.values())) {
            if (changes.replacedAt(state.namespace())
                    .filter(time -> time.compareTo(state.since()) > 0)
                    .isPresent()) {
                invalidate(state.namespace());
            }
        }
        builds.namespaces().stream().filter(changes::alters).forEach(builds::markOutdated);
        changes.written().stream()
                .filter(namespace -> !definitions.containsKey(namespace))
                .forEach(unfinished::add);
        if (all || changes.hasDdl() || !unfinished.isEmpty()) {
            Set<String> pending = Set.copyOf(unfinished);
            unfinished.clear();
            reconcile(namespace -> all || changes.alters(namespace) || pending.contains(namespace), streamTime);
        }
    }

    /** Schedules a new copy. */
    void invalidate(String namespace) {
        save(Objects.requireNonNull(states.get(namespace)).at(CollectionState.Stage.CREATE));
        unfinished.add(namespace);
        copier.cancel(namespace);
    }

    private void reconcile(Predicate<String> selected, BsonTimestamp streamTime) {
        Map<String, Definition> wanted = scope.wanted(sides.source(), sides.target(), selected);
        Map<String, Definition> actual = Catalog.read(sides.target(), wanted::containsKey);
        for (String namespace : actual.keySet()) {
            if (!states.containsKey(namespace)) {
                throw new SyncException(
                        namespace
                                + " already exists on the target, and this sync did not create it. Drop or rename it on one side.");
            }
        }
        for (String namespace : List.copyOf(states.keySet())) {
            if (selected.test(namespace) && !wanted.containsKey(namespace)) {
                invalidate(namespace);
                drop(namespace);
                guard.run();
                sides.store().forget(namespace);
                if (scope.plan().containsKey(namespace)) {
                    sides.output()
                            .warn(namespace
                                    + " was dropped or renamed on the source. Its plan applies only to that name.");
                }
                states.remove(namespace);
                suspended.remove(namespace);
                definitions.remove(namespace);
                unfinished.remove(namespace);
            }
        }
        wanted.values().forEach(this::recordLimits);
        wanted.values().forEach(each -> prepare(each.suspended(), actual.get(each.namespace()), streamTime));
        for (Definition each : wanted.values()) {
            CollectionState state = Objects.requireNonNull(states.get(each.namespace()));
            if (state.stage() == CollectionState.Stage.COPY) {
                copier.schedule(state, each);
            }
        }
        definitions.putAll(wanted);
    }

    /** Stores the limits before they are suspended, because an abort must restore them without the source. */
    private void recordLimits(Definition source) {
        String namespace = source.namespace();
        if (source.hasLimits() && !source.equals(suspended.get(namespace))) {
            guard.run();
            sides.store().saveSuspended(source);
            suspended.put(namespace, source);
        } else if (!source.hasLimits() && suspended.containsKey(namespace)) {
            guard.run();
            sides.store().forgetSuspended(namespace);
            suspended.remove(namespace);
        }
    }

    private void drop(String namespace) {
        copier.cancel(namespace);
        builds.cancel(namespace, () -> schema.drop(namespace));
        schema.drop(namespace);
    }

    private void prepare(Definition wanted, @Nullable Definition actual, BsonTimestamp streamTime) {
        CollectionState state = states.get(wanted.namespace());
        if (state == null
                || actual == null
                || state.stage() == CollectionState.Stage.CREATE
                || !state.placement().hasSameKey(wanted.placement())
                || new SchemaDiff(wanted, actual).isIncompatible()) {
            recreate(wanted, streamTime);
        } else {
            if (state.stage() == CollectionState.Stage.FOLLOW
                    && !builds.namespaces().contains(wanted.namespace())
                    && !new SchemaDiff(wanted, actual).describe().isEmpty()) {
                build(wanted);
            }
            if (!state.placement().zones().equals(wanted.placement().zones())
                    && actual.placement().hasSameKey(wanted.placement())) {
                schema.setIndexZones(wanted, actual);
                schema.setZones(wanted, actual.placement().zones());
                save(state.placed(wanted.placement()));
            }
        }
    }

    private void recreate(Definition wanted, BsonTimestamp streamTime) {
        CollectionState state = CollectionState.fresh(wanted, streamTime);
        save(state);
        // A dropped collection leaves its colocation group, so the other members must join the new one.
        scope.plan().forEach((namespace, placement) -> {
            if (placement.parent().equals(wanted.namespace()) && states.containsKey(namespace)) {
                invalidate(namespace);
            }
        });
        Definition created =
                new Definition(wanted.namespace(), wanted.options(), wanted.indexes(), feasiblePlacement(wanted));
        drop(wanted.namespace());
        schema.create(created);
        SchemaDiff diff = schema.compare(wanted);
        if (diff.isIncompatible()) {
            throw new SyncException(wanted.namespace() + " " + diff.describe().getFirst());
        }
        if (wanted.isFollowed() && created.placement().isSharded()) {
            Presplitter.split(
                    sides.source(), sides.target(), created, sides.source().dataBytes(wanted.namespace()));
        }
        save(state.at(CollectionState.Stage.COPY));
        unfinished.remove(wanted.namespace());
    }

    /** Omits, with a warning, a part of the placement that the target would reject on every attempt. */
    private Placement feasiblePlacement(Definition wanted) {
        Placement placement = wanted.placement();
        if (!placement.parent().isEmpty() && !states.containsKey(placement.parent())) {
            sides.output().warn(wanted.namespace() + " is not colocated until " + placement.parent() + " is copied.");
            return wanted.withoutColocation().placement();
        }
        if (!sides.target().isOstraka() && wanted.indexes().stream().anyMatch(placement::conflictsWith)) {
            sides.output()
                    .warn(wanted.namespace()
                            + " is copied unsharded, because MongoDB cannot enforce its unique indexes across shards.");
            return Placement.UNSHARDED;
        }
        return placement;
    }

    private void build(Definition wanted) {
        builds.start(wanted.namespace(), () -> alter(schema.compare(wanted)));
    }

    /** A stale document can fail an index build. The periodic pass retries it, and a cutover requires it. */
    private void alter(SchemaDiff diff) {
        try {
            schema.alter(diff);
        } catch (MongoException e) {
            if (Failures.isTransient(e) || !Failures.concernsDocument(e.getCode())) {
                throw e;
            }
            sides.output().warn("Postponed: " + Failures.describe(e));
        }
    }

    private void save(CollectionState state) {
        guard.run();
        sides.store().save(state);
        states.put(state.namespace(), state);
    }
}
