package io.ostraka.sync.transfer;

import com.mongodb.MongoException;
import io.ostraka.sync.catalog.Catalog;
import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.catalog.Placement;
import io.ostraka.sync.catalog.Presplitter;
import io.ostraka.sync.catalog.SchemaDiff;
import io.ostraka.sync.catalog.SchemaWriter;
import io.ostraka.sync.catalog.Scope;
import io.ostraka.sync.client.Bsons;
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

/** Makes the target's collections match the source's current catalog, and copies new ones. Not thread-safe. */
@NullMarked
final class Reconciler {
    private final Sides sides;
    private final Scope scope;
    private final Runnable guard;
    private final SchemaWriter schema;
    private final Map<String, CollectionState> states;
    private final Map<String, Definition> definitions = new HashMap<>();
    private final Set<String> unfinished = new HashSet<>();

    Reconciler(Sides sides, Scope scope, Runnable guard) {
        this.sides = sides;
        this.scope = scope;
        this.guard = guard;
        schema = new SchemaWriter(sides.target(), guard);
        states = new HashMap<>(sides.store().collections());
    }

    /** Returns the source's definition as of the last reconciliation. */
    Optional<Definition> definition(String namespace) {
        return Optional.ofNullable(definitions.get(namespace));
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
                schema.drop(namespace);
                guard.run();
                sides.store().forget(namespace);
                if (scope.plan().containsKey(namespace)) {
                    sides.output()
                            .warn(namespace
                                    + " was dropped or renamed on the source. Its plan applies only to that name.");
                }
                states.remove(namespace);
                definitions.remove(namespace);
                unfinished.remove(namespace);
            }
        }
        wanted.values().forEach(each -> prepare(each.suspended(), actual.get(each.namespace()), streamTime));
        List<CollectionState> copying = states.values().stream()
                .filter(state -> state.stage() == CollectionState.Stage.COPY && wanted.containsKey(state.namespace()))
                .toList();
        new Copier(sides, guard).copy(copying, wanted);
        sides.workers()
                .forEach(
                        copying,
                        state -> alter(schema.compare(Objects.requireNonNull(wanted.get(state.namespace()))
                                .suspended())));
        copying.forEach(state -> save(state.at(CollectionState.Stage.FOLLOW)));
        definitions.putAll(wanted);
    }

    private void prepare(Definition wanted, @Nullable Definition actual, BsonTimestamp streamTime) {
        CollectionState state = states.get(wanted.namespace());
        if (state == null
                || actual == null
                || state.stage() == CollectionState.Stage.CREATE
                || !state.placement().hasSameKey(wanted.placement())
                || new SchemaDiff(wanted, actual).isIncompatible()) {
            recreate(wanted, streamTime);
        } else if (state.stage() == CollectionState.Stage.FOLLOW) {
            alter(new SchemaDiff(wanted, actual));
            if (!state.placement().zones().equals(wanted.placement().zones())
                    && actual.placement().hasSameKey(wanted.placement())) {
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
        schema.drop(wanted.namespace());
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
    }

    /** Omits, with a warning, a part of the placement that the target would reject on every attempt. */
    private Placement feasiblePlacement(Definition wanted) {
        Placement placement = wanted.placement();
        if (!placement.parent().isEmpty() && !states.containsKey(placement.parent())) {
            sides.output().warn(wanted.namespace() + " is not colocated until " + placement.parent() + " is copied.");
            return new Placement(Bsons.without(placement.fields(), List.of("colocateWith")));
        }
        if (!sides.target().isOstraka() && wanted.indexes().stream().anyMatch(placement::conflictsWith)) {
            sides.output()
                    .warn(wanted.namespace()
                            + " is copied unsharded, because MongoDB cannot enforce its unique indexes across shards.");
            return Placement.UNSHARDED;
        }
        return placement;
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
