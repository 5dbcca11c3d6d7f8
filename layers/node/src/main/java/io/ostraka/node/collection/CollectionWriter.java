package io.ostraka.node.collection;

import static io.ostraka.core.error.ErrorCode.COLLECTION_UUID_MISMATCH;
import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_CANNOT_BE_SHARDED;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_EXISTS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.OUT_CANNOT_BE_CAPPED;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.DefinitionLimit;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ListedOptions;
import io.ostraka.node.catalog.RecordOrder;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.lock.LockTables;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.view.StoredFormat;
import io.ostraka.node.write.CappedEviction;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.GlobalIndexChanges;
import io.ostraka.node.write.PrimaryState;
import io.ostraka.node.write.ReservedCollections;
import io.ostraka.node.write.WriteChecks;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.output.OutCollection;
import io.ostraka.query.search.SearchIndexSpec;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Creates, modifies, renames and drops collections. Thread-safe. */
@NullMarked
public final class CollectionWriter {
    /** The field of a {@code collMod} oplog entry that holds the previous state. */
    public static final String STATE_BEFORE = "stateBeforeChange";

    private final WriteUnits units;
    private final Snapshots snapshots;
    private final WriteChecks checks;
    private final Ids ids;
    private final Clock clock;

    public CollectionWriter(WriteUnits units, Snapshots snapshots, WriteChecks checks, Ids ids, Clock clock) {
        this.units = units;
        this.snapshots = snapshots;
        this.checks = checks;
        this.ids = ids;
        this.clock = clock;
    }

    /** Returns a writer whose changes produce no change events. */
    public CollectionWriter fromMigrate() {
        return new CollectionWriter(units.fromMigrate(), snapshots, checks, ids, clock);
    }

    /**
     * A collection to create.
     *
     * @param uuid its UUID, if already assigned
     * @param options reported by {@code listCollections}
     * @param indexes its indexes other than {@code _id}
     * @param ownership this shard's ranges, if it is sharded
     */
    public record Definition(
            Optional<UUID> uuid, BsonDocument options, List<IndexDefinition> indexes, Optional<Ownership> ownership) {
        public static final Definition PLAIN =
                new Definition(Optional.empty(), new BsonDocument(), List.of(), Optional.empty());
    }

    /**
     * Creates a collection outside any transaction, unless it exists. Throws NamespaceExists if the existing options
     * differ, or CollectionUUIDMismatch if the UUID does.
     *
     * @return whether it was created
     */
    public boolean create(Namespace namespace, Definition definition, Operation operation) {

        return create(namespace, definition, existing -> checkSame(existing, definition), operation);
    }

    private boolean create(
            Namespace namespace, Definition definition, Consumer<CollectionEntry> checkExisting, Operation operation) {
        return change(namespace, operation, (unit, existing) -> {
            checks.checkDdl(
                    operation,
                    namespace,
                    existing,
                    definition.options().isEmpty()
                            ? ReservedCollections.Access.MAINTAIN
                            : ReservedCollections.Access.ALTER);
            if (existing.isPresent()) {
                checkExisting.accept(existing.get());
                return false;
            }
            reserveDatabaseName(unit, namespace, operation);
            definition.uuid().flatMap(snapshots.catalog()::find).ifPresent(other -> {
                // The collection was renamed after its UUID was read, and UUIDs must stay unique.
                throw COLLECTION_UUID_MISMATCH.because(
                        "Collection UUID does not match that specified: it belongs to %s", other.namespace());
            });
            addCreate(unit, namespace, definition);
            return true;
        });
    }

    /**
     * Throws DatabaseDifferCase if a new collection would create a database that exists in another case. Otherwise, it keeps
     * others from creating the database in another case until the unit ends.
     */
    public void reserveDatabaseName(WriteUnit unit, Namespace namespace, Operation operation) {
        checks.reserveDatabaseName(operation, namespace.database(), unit.locks());
    }

    /** Adds the changes that create a collection. */
    public void addCreate(WriteUnit unit, Namespace namespace, Definition definition) {
        PrimaryState primary = unit.primary();
        ChangeList changes = unit.changes();

        UUID uuid = definition.uuid().orElseGet(() -> ids.uuid());
        CollectionEntry entry = CollectionEntry.fresh(
                primary.nextIdent(), primary.nextIdent(IndexDefinition.ID), namespace, uuid, definition.options());
        entry = entry.withOwnership(definition.ownership())
                .withOrder(RecordOrder.choose(entry, definition.ownership().map(Ownership::key)));
        for (IndexDefinition index : definition.indexes()) {
            if (!index.isId()) {
                entry = entry.withIndex(new IndexEntry(
                        primary.nextIdent(index),
                        StoredFormat.assignKeyRules(entry, index),
                        IndexEntry.State.READY,
                        0));
            }
        }

        DefinitionLimit.check(snapshots.catalog(), RawDocument.of(definition.options()));
        changes.catalog(new CatalogChange.Create(entry));
        BsonDocument command = new BsonDocument("create", new BsonString(namespace.collection()));
        command.putAll(SearchIndexSpec.replaceIn(definition.options(), List.of()));
        changes.command(namespace, Optional.of(uuid), command);
    }

    private static void checkUuid(CollectionEntry existing, Definition wanted) {
        if (wanted.uuid().isPresent() && !wanted.uuid().get().equals(existing.uuid())) {
            throw COLLECTION_UUID_MISMATCH.because(
                    "Collection UUID does not match that specified: %s has a different UUID", existing.namespace());
        }
    }

    public static void checkSame(CollectionEntry existing, Definition wanted) {
        checkUuid(existing, wanted);
        if (!ListedOptions.areEquivalent(existing.options(), wanted.options())) {
            throw NAMESPACE_EXISTS.because(
                    "namespace %s already exists, but with different options: %s",
                    existing.namespace(), existing.options());
        }
    }

    /**
     * Creates a plain collection for a write. A concurrently created one is accepted, whatever its options.
     *
     * @return whether it was created
     */
    public boolean createImplicitly(Namespace namespace, Operation operation) {
        return create(namespace, Definition.PLAIN, _ -> {}, operation);
    }

    /** Drops a collection; false if there is none. */
    public boolean drop(Namespace namespace, Operation operation) {
        return drop(namespace, _ -> true, operation);
    }

    /** Drops a collection only if it has this UUID; returns whether it did. */
    public boolean drop(Namespace namespace, UUID uuid, Operation operation) {
        return drop(namespace, entry -> entry.uuid().equals(uuid), operation);
    }

    private boolean drop(Namespace namespace, Predicate<CollectionEntry> which, Operation operation) {

        return change(namespace, operation, (unit, found) -> {
            ChangeList changes = unit.changes();
            Optional<CollectionEntry> existing = found.filter(which);
            checks.checkDdl(operation, namespace, existing, ReservedCollections.Access.DROP);
            existing.ifPresent(entry -> addDrop(entry, changes));
            return existing.isPresent();
        });
    }

    private static void addDrop(CollectionEntry entry, ChangeList changes) {
        changes.catalog(new CatalogChange.Drop(entry.ident()));
        changes.command(
                entry.namespace(),
                Optional.of(entry.uuid()),
                withSeriesOptions(
                        entry,
                        new BsonDocument(
                                "drop", new BsonString(entry.namespace().collection()))));
    }

    /** Records the options of a time series, whose buckets {@code local.oplog.rs} shows as a collection of their own. */
    private static BsonDocument withSeriesOptions(CollectionEntry entry, BsonDocument command) {
        return entry.isTimeSeries()
                ? command.append(STATE_BEFORE, new BsonDocument("collectionOptions", entry.options()))
                : command;
    }

    /** Fills a temporary collection and then renames it. Throws NamespaceExists if the name is taken by then. */
    public void createFilled(Namespace namespace, BsonDocument options, Consumer<Namespace> fill, Operation operation) {
        checks.checkAccess(operation, namespace, ReservedCollections.Access.ALTER);
        Namespace temporary = OutCollection.beside(namespace, ids.uuid());
        PrimaryState primary = units.primary();
        try {
            create(temporary, new Definition(Optional.empty(), options, List.of(), Optional.empty()), operation);
            fill.accept(temporary);
            rename(temporary, namespace, false, operation);
        } finally {
            // A collection that movePrimary has begun to track must be dropped by the config servers.
            Cleanup.run(
                    clock,
                    primary,
                    cleanup -> drop(temporary, entry -> entry.ownership().isEmpty(), cleanup));
        }
    }

    /** Drops a temporary collection, in the background if necessary. After a step-down, the next primary does. */
    public void discard(Namespace temporary) {
        Cleanup.run(clock, units.primary(), cleanup -> drop(temporary, cleanup));
    }

    /**
     * Atomically drops all collections of a database, including those being created, and returns their number. With
     * {@code withEvent}, the same write has the {@code dropDatabase} event, if anything is dropped.
     */
    public int dropDatabase(String database, boolean withEvent, Operation operation) {
        return dropCollections(database, withEvent, () -> true, operation).orElseThrow();
    }

    /** Drops a database if a condition holds once its collections are locked. Returns whether it held. */
    public boolean dropDatabaseIf(String database, BooleanSupplier condition, Operation operation) {
        return dropCollections(database, false, condition, operation).isPresent();
    }

    private OptionalInt dropCollections(
            String database, boolean withEvent, BooleanSupplier condition, Operation operation) {
        // Order matters: a creator holds its lock until the collection is in the catalog.
        Set<Namespace> names = locked(database);
        snapshots.catalog().ofDatabase(database).forEach(entry -> names.add(entry.namespace()));
        try (WriteUnit unit = units.begin()) {
            unit.locks().collections(List.of(), names, operation);
            if (!condition.getAsBoolean()) {
                unit.commit(operation);
                return OptionalInt.empty();
            }
            List<CollectionEntry> dropped = names.stream()
                    .flatMap(name -> unit.catalog().find(name).stream())
                    .toList();
            dropped.forEach(entry -> addDrop(entry, unit.changes()));
            if (withEvent && !dropped.isEmpty()) {
                addDropDatabase(database, unit.changes());
            }
            unit.commit(operation);
            return OptionalInt.of(dropped.size());
        }
    }

    private static void addDropDatabase(String database, ChangeList changes) {
        changes.command(
                new Namespace(database, "cmd"), Optional.empty(), new BsonDocument("dropDatabase", new BsonInt32(1)));
    }

    /** Waits until the collection creations and view changes now running in a database have committed or aborted. */
    public void awaitCreations(String database, Operation operation) {
        LockTables locks = units.primary().locks();
        for (Namespace name : locked(database)) {
            if (snapshots.catalog().find(name).filter(entry -> !entry.isView()).isPresent()) {
                continue; // That operation creates no collection.
            }
            locks.begin().collection(name, true, operation).close();
        }
    }

    private Set<Namespace> locked(String database) {
        return units.primary().locks().uses().stream()
                .map(use -> Namespace.parse(use.namespace()))
                .filter(name -> name.database().equals(database))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Writes the change event of a database whose collections have all been dropped. */
    public void databaseDropped(String database, Operation operation) {
        try (WriteUnit unit = units.begin()) {
            operation.checkAlive(); // A task from an earlier period as primary must not write in this one.
            addDropDatabase(database, unit.changes());
            unit.commit(operation);
        }
    }

    /**
     * Renames a collection. Throws NamespaceNotFound without a source, or NamespaceExists if the target may not be
     * dropped.
     */
    public void rename(Namespace from, Namespace to, boolean dropTarget, Operation operation) {
        checks.checkAccess(operation, to, ReservedCollections.Access.ALTER);
        try (WriteUnit unit = units.begin()) {
            unit.locks().collections(List.of(), List.of(from, to), operation);
            ChangeList changes = unit.changes();
            Optional<CollectionEntry> found = snapshots.catalog().find(from);
            checks.checkDdl(operation, from, found);
            CollectionEntry source = found.orElseThrow(() -> OutCollection.isOne(from)
                    ? OutCollection.dropped(from)
                    : NAMESPACE_NOT_FOUND.because("Source collection %s does not exist", from));
            source.checkIsCollection();
            source.checkNoIndexBuild("rename");
            reserveDatabaseName(unit, to, operation);
            Optional<CollectionEntry> target = snapshots.catalog().find(to);
            // A coordinator has already committed the rename, so it replaces any target.
            boolean committed = ReservedCollections.isInternal(operation);
            if (!committed) {
                target.ifPresent(CollectionEntry::checkIsCollection);
            }
            if (target.isPresent()) {
                if (!dropTarget) {
                    throw NAMESPACE_EXISTS.because("target namespace exists: %s", to);
                }
                if (operation.options().shardVersion().isPresent()
                        && target.get().ownership().isPresent()) {
                    throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                            "target namespace %s is being sharded; try again", to);
                }
                if (!committed) {
                    target.get().checkNoIndexBuild("replace");
                    // The oplog does not record the indexes of the temporary collection, so a replay lacks them.
                    if (OutCollection.isOne(from) && !operation.command().equals("applyOps")) {
                        OutTarget.checkUnchanged(source, target.get());
                    }
                }
                changes.catalog(new CatalogChange.Drop(target.get().ident()));
            }
            checks.guard().checkRename(operation, from, to);
            changes.catalog(new CatalogChange.Rename(source.ident(), to));
            changes.command(
                    from,
                    Optional.of(source.uuid()),
                    withSeriesOptions(
                            source,
                            new BsonDocument("renameCollection", new BsonString(from.toString()))
                                    .append("to", new BsonString(to.toString()))
                                    .append(
                                            "dropTarget",
                                            target.<BsonValue>map(CollectionEntry::uuidValue)
                                                    .orElse(BsonBoolean.FALSE))));
            unit.commit(operation);
        }
    }

    /**
     * Converts a collection to a capped one in place and removes the excess documents. Throws NamespaceNotFound,
     * IllegalOperation if it is sharded, or InvalidOptions if it is not stored in insertion order.
     *
     * @param options the new options
     * @param command the command to record in the oplog
     */
    public void convertToCapped(
            Namespace namespace,
            Function<CollectionEntry, BsonDocument> options,
            BsonDocument command,
            Operation operation) {

        AtomicReference<CollectionEntry> converted = new AtomicReference<>();
        PrimaryState primary = units.primary();
        try {
            var _ = change(namespace, operation, (unit, existing) -> {
                ChangeList changes = unit.changes();
                checks.checkDdl(operation, namespace, existing);
                CollectionEntry entry =
                        existing.orElseThrow(() -> NAMESPACE_NOT_FOUND.because("ns does not exist: %s", namespace));
                entry.checkMayBeCapped();
                changes.catalog(new CatalogChange.SetOptions(entry.ident(), options.apply(entry)));
                changes.command(namespace, Optional.of(entry.uuid()), command);
                converted.set(entry);
                return true;
            });
            CappedEviction.evictAll(units, Objects.requireNonNull(converted.get()), operation);
        } catch (CommandException interrupted) {
            Optional.ofNullable(converted.get())
                    .ifPresent(entry ->
                            Cleanup.run(clock, primary, cleanup -> CappedEviction.evictAll(units, entry, cleanup)));
            throw interrupted;
        }
    }

    /**
     * The changes of a {@code collMod}.
     *
     * @param options produces the new options
     * @param index the index change, if any
     */
    public record Modification(Function<CollectionEntry, BsonDocument> options, Optional<IndexChange> index) {}

    /**
     * A change to an index.
     *
     * @param which finds the index, or throws IndexNotFound
     * @param shown describes the affected options of an index
     */
    public record IndexChange(
            Function<CollectionEntry, IndexEntry> which,
            UnaryOperator<IndexDefinition> change,
            Function<IndexDefinition, BsonDocument> shown) {}

    /** An index before and after. */
    public record ModifiedIndex(IndexDefinition before, IndexDefinition after) {}

    /**
     * Atomically changes a collection's options and an index. Throws NamespaceNotFound, or CannotDropShardKeyIndex if
     * it would hide the last shard key index.
     *
     * @param command the command to record in the oplog
     */
    public Optional<ModifiedIndex> modify(
            Namespace namespace, Modification modification, BsonDocument command, Operation operation) {
        AtomicReference<ModifiedIndex> modified = new AtomicReference<>();
        var _ = change(namespace, operation, (unit, existing) -> {
            ChangeList changes = unit.changes();
            checks.checkDdl(operation, namespace, existing);
            CollectionEntry entry =
                    existing.orElseThrow(() -> NAMESPACE_NOT_FOUND.because("ns does not exist: %s", namespace));
            BsonDocument options = modification.options().apply(entry);
            if (!options.equals(entry.options())) {
                DefinitionLimit.checkReplacement(
                        snapshots.catalog(), RawDocument.of(entry.options()), RawDocument.of(options));
                changes.catalog(new CatalogChange.SetOptions(entry.ident(), options));
            }
            modification.index().ifPresent(change -> {
                IndexEntry index = change.which().apply(entry);
                if (entry.indexes().stream()
                        .anyMatch(each -> !each.isReady() && each.name().equals(index.name()))) {
                    entry.checkNoIndexBuild("modify an index of");
                }
                IndexDefinition after = change.change().apply(index.definition());
                if (index.with(after).guardsKeys() != index.guardsKeys()) {
                    GlobalIndexChanges.checkNotGlobal(entry, index);
                }
                if (after.hidden()) {
                    ShardKeyIndexes.checkKept(entry, each -> each.ident() != index.ident());
                }
                modified.set(new ModifiedIndex(index.definition(), after));
                changes.catalog(new CatalogChange.PutIndex(entry.ident(), index.with(after)));
            });
            BsonDocument before = new BsonDocument("collectionOptions", new BsonDocument("uuid", entry.uuidValue()));
            before.getDocument("collectionOptions").putAll(SearchIndexSpec.replaceIn(entry.options(), List.of()));
            Optional.ofNullable(modified.get())
                    .ifPresent(index -> before.append(
                            "indexOptions",
                            modification.index().orElseThrow().shown().apply(index.before())));
            BsonDocument logged = command.clone().append(STATE_BEFORE, before);
            // As in MongoDB, the entry names the index: a tool cannot match key patterns as the server does.
            Optional.ofNullable(modified.get()).ifPresent(index -> {
                BsonDocument named =
                        new BsonDocument("name", new BsonString(index.before().name()));
                named.putAll(logged.getDocument("index", new BsonDocument()));
                named.remove("keyPattern");
                logged.put("index", named);
            });
            units.admission().checkDiskFor(RawDocument.of(logged));
            changes.command(namespace, Optional.of(entry.uuid()), logged);
            return true;
        });
        return Optional.ofNullable(modified.get());
    }

    /**
     * Creates this shard's copy of a collection, or updates the options and indexes of a copy that missed DDL
     * operations while it had no chunks. Extra indexes are dropped only if the shard owns no chunks.
     *
     * @param key the shard key; an index that is multikey in its fields counts as extra, and the caller rebuilds it
     * @return whether it was created
     */
    public boolean createAlike(
            Namespace namespace, Definition definition, Optional<ShardKey> key, Operation operation) {
        if (alreadySatisfies(namespace, entry -> isAligned(entry, definition, key), operation)) {
            return false;
        }
        boolean made = create(namespace, definition, existing -> checkUuid(existing, definition), operation);
        if (!made) {
            var _ = change(namespace, operation, (unit, existing) -> {
                ChangeList changes = unit.changes();
                existing.ifPresent(entry -> align(entry, definition, key, changes));
                return true;
            });
        }
        return made;
    }

    /**
     * Creates a collection with the options and indexes of another, or a plain one if that does not exist. Throws if
     * the other is a view, sharded or capped.
     */
    public void createLike(Namespace fresh, Namespace like, Operation operation) {
        Optional<CollectionEntry> model = snapshots.catalog().find(like);
        model.ifPresent(entry -> {
            entry.checkIsCollection();
            if (entry.ownership().isPresent()) {
                throw NAMESPACE_CANNOT_BE_SHARDED.because(
                        "namespace '%s' is sharded: $out can only write an unsharded collection; use $merge", like);
            }
            if (entry.capped().isPresent()) {
                throw OUT_CANNOT_BE_CAPPED.because("namespace '%s' is capped so it can't be used for $out", like);
            }
        });
        Definition definition = model.map(entry -> new Definition(
                        Optional.empty(),
                        entry.options(),
                        entry.indexes().stream().map(IndexEntry::definition).toList(),
                        Optional.empty()))
                .orElse(Definition.PLAIN);
        var _ = create(fresh, definition, operation);
    }

    private boolean isAligned(CollectionEntry entry, Definition definition, Optional<ShardKey> key) {
        checkUuid(entry, definition);
        ChangeList needed = units.scratchChanges();
        align(entry, definition, key, needed);
        return needed.isEmpty();
    }

    private static void align(
            CollectionEntry entry, Definition definition, Optional<ShardKey> key, ChangeList changes) {
        if (!entry.options().equals(definition.options())) {
            changes.catalog(new CatalogChange.SetOptions(entry.ident(), definition.options()));
        }
        Set<Integer> dropped = new HashSet<>();
        boolean ownsNothing =
                entry.ownership().map(owned -> owned.owned().isEmpty()).orElse(true);
        for (IndexEntry index : entry.indexes()) {
            boolean wanted = index.definition().isId()
                    || definition.indexes().stream()
                            .anyMatch(other ->
                                    canBecome(index.definition(), other) && hashesAlike(index.definition(), other));
            boolean unusable = key.filter(each -> index.definition().supports(each) && !index.isSingleIn(each.size()))
                    .isPresent();
            if (ownsNothing && (!wanted || unusable)) {
                dropped.add(index.ident());
                changes.catalog(new CatalogChange.DropIndex(entry.ident(), index.ident()));
            }
        }
        for (IndexDefinition wanted : definition.indexes()) {
            entry.index(wanted.name())
                    .filter(index -> !dropped.contains(index.ident()))
                    .filter(index -> canBecome(index.definition(), wanted)
                            && !index.definition()
                                    .withTokenization(wanted.tokenization())
                                    .equals(wanted))
                    .map(index -> index.with(index.definition()
                            .withHidden(wanted.hidden())
                            .withExpireAfterSeconds(wanted.expireAfterSeconds())
                            .withUniqueness(wanted.uniqueness())))
                    .ifPresent(index -> changes.catalog(new CatalogChange.PutIndex(entry.ident(), index)));
        }
    }

    /** The wanted index has a hash function only if the shard key prescribes one. */
    private static boolean hashesAlike(IndexDefinition index, IndexDefinition wanted) {
        return wanted.hashVersion().isEmpty() || wanted.hashVersion().equals(index.hashVersion());
    }

    /** Whether an index differs from another only in what {@code collMod} can change. */
    private static boolean canBecome(IndexDefinition index, IndexDefinition wanted) {
        return index.name().equals(wanted.name())
                && index.withExpireAfterSeconds(wanted.expireAfterSeconds())
                        .withUniqueness(wanted.uniqueness())
                        .isSameIndex(wanted);
    }

    /**
     * Checks under the shared lock whether an existing collection needs no change. A request for the exclusive lock would
     * wait for open transactions, and keep new ones out meanwhile.
     */
    public boolean alreadySatisfies(Namespace namespace, Predicate<CollectionEntry> condition, Operation operation) {
        if (snapshots.catalog().find(namespace).isEmpty()) {
            return false;
        }
        try (LockSet _ = units.primary().locks().begin().collection(namespace, false, operation)) {
            Optional<CollectionEntry> existing = snapshots.catalog().find(namespace);
            checks.checkDdl(operation, namespace, existing, ReservedCollections.Access.MAINTAIN);
            return existing.filter(condition).isPresent();
        }
    }

    /** A change of one collection's entry under its exclusive lock. */
    @FunctionalInterface
    public interface Evaluation {
        boolean evaluate(WriteUnit unit, Optional<CollectionEntry> existing);
    }

    public boolean change(Namespace namespace, Operation operation, Evaluation evaluation) {
        try (WriteUnit unit = units.begin()) {
            unit.locks().collection(namespace, true, operation);
            boolean result = evaluation.evaluate(unit, unit.catalog().find(namespace));
            unit.commit(operation);
            return result;
        }
    }
}
