package io.ostraka.node.index;

import static io.ostraka.core.error.ErrorCode.INDEX_BUILD_ABORTED;
import static io.ostraka.core.error.ErrorCode.INDEX_KEY_SPECS_CONFLICT;
import static io.ostraka.core.error.ErrorCode.INDEX_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.INDEX_OPTIONS_CONFLICT;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.DefinitionLimit;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.collection.Cleanup;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.collection.ShardKeyIndexes;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.view.StoredFormat;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.GlobalIndexChanges;
import io.ostraka.node.write.PrimaryState;
import io.ostraka.node.write.ReservedCollections;
import io.ostraka.node.write.WriteChecks;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.query.index.AccessMethod;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.replication.Leadership;
import io.ostraka.storage.StorageFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds and drops indexes. A build locks the collection exclusively only at its start and end. In between it scans
 * records in batches while writers maintain the new index. Thread-safe.
 */
@NullMarked
public final class IndexWriter {
    private static final Logger LOG = LoggerFactory.getLogger(IndexWriter.class);

    /** The result of {@code createIndexes}. */
    public record Created(int before, int after, boolean createdCollection) {}

    private final WriteUnits units;
    private final Snapshots snapshots;
    private final WriteChecks checks;
    private final CollectionWriter collections;
    private final BackgroundScheduler background;
    private final SpillSpace spill;

    public IndexWriter(
            WriteUnits units,
            Snapshots snapshots,
            WriteChecks checks,
            CollectionWriter collections,
            BackgroundScheduler background,
            SpillSpace spill) {
        this.units = units;
        this.snapshots = snapshots;
        this.checks = checks;
        this.collections = collections;
        this.background = background;
        this.spill = spill;
    }

    /** Returns a writer whose changes produce no change events. */
    public IndexWriter fromMigrate() {
        return new IndexWriter(units.fromMigrate(), snapshots, checks, collections.fromMigrate(), background, spill);
    }

    /** Returns the period as primary in which a build would start now. Throws if this member is not primary. */
    public Leadership leadership() {
        return units.primary().leadership();
    }

    /**
     * Builds the missing indexes outside any transaction. Waits for a concurrent build of the same index, and builds
     * it if that aborts. After IndexOptionsConflict, IndexKeySpecsConflict or DuplicateKey, none of the new indexes
     * remains.
     */
    public Created create(Namespace namespace, List<IndexDefinition> definitions, Operation operation) {

        checks.checkAccess(operation, namespace, access(definitions));
        boolean createdCollection = false;
        if (snapshots.catalog().find(namespace).isEmpty()) {
            checks.guard().checkImplicitCreate(operation, namespace);
            createdCollection = collections.createImplicitly(namespace, operation);
        }
        int before = snapshots.catalog().get(namespace).listedIndexes().size();
        List<Integer> others = new ArrayList<>();
        do {
            others.clear();
            buildAll(namespace, own -> begin(namespace, definitions, own, others, operation), operation);
        } while (!areReady(namespace, others, operation));
        return new Created(
                before, snapshots.catalog().get(namespace).listedIndexes().size(), createdCollection);
    }

    /** Indexes that can reject or delete documents count as an alteration of their collection. */
    private static ReservedCollections.Access access(List<IndexDefinition> definitions) {
        boolean harmless = definitions.stream()
                .allMatch(index -> index.isId()
                        || (index.isOrdered()
                                && !index.keyPattern().toBson().containsValue(new BsonString("hashed"))
                                && index.uniqueness() == IndexDefinition.Uniqueness.NONE
                                && index.expireAfterSeconds().isEmpty()));
        return harmless ? ReservedCollections.Access.MAINTAIN : ReservedCollections.Access.ALTER;
    }

    /** Builds a replacement beside each secondary index. The originals stay in use until all are ready. */
    public void rebuild(Namespace namespace, Operation operation) {
        buildAll(
                namespace,
                own -> collections.change(namespace, operation, (unit, existing) -> {
                    PrimaryState primary = unit.primary();
                    ChangeList changes = unit.changes();
                    checks.checkDdl(operation, namespace, existing, ReservedCollections.Access.MAINTAIN);
                    CollectionEntry entry = present(existing, namespace);
                    entry.checkNoIndexBuild("rebuild the indexes of");
                    for (IndexEntry index :
                            entry.indexes().subList(1, entry.indexes().size())) {
                        own.add(primary.nextIdent(index.definition()));
                        changes.catalog(new CatalogChange.PutIndex(
                                entry.ident(),
                                new IndexEntry(own.getLast(), index.definition(), IndexEntry.State.BUILDING, 0)));
                    }
                    return true;
                }),
                operation);
    }

    /** Runs a build. {@code start} lists the new indexes before it proposes them, because it can fail after they commit. */
    private void buildAll(Namespace namespace, Consumer<List<Integer>> start, Operation operation) {
        PrimaryState primary = units.primary();
        List<Integer> building = new ArrayList<>();
        try {
            start.accept(building);
            if (!building.isEmpty()) {
                units.admission().checkDisk();
                // A command that only waits for another build, or that builds for $out, ends with its client.
                operation.setOutlivesClient(operation.command().equals("createIndexes"));
                new IndexBuild(units, snapshots, background, spill, namespace, building, operation).run();
            }
            finish(namespace, building, operation);
        } catch (RuntimeException | OutOfMemoryError failed) {
            // After a shutdown the build resumes, as after a crash.
            if (!(failed instanceof CommandException error && error.code() == ErrorCode.INTERRUPTED_AT_SHUTDOWN)) {
                abandon(namespace, building, primary);
            }
            throw failed;
        } finally {
            operation.setOutlivesClient(false);
        }
    }

    /** Waits for builds to end. Returns false if one was aborted. */
    private boolean areReady(Namespace namespace, List<Integer> building, Operation operation) {
        while (true) {
            long seen = snapshots.progress().catalogChanges();
            CollectionEntry entry = present(snapshots.catalog().find(namespace), namespace);
            List<IndexEntry> left = entry.indexes().stream()
                    .filter(index -> building.contains(index.ident()))
                    .toList();
            if (left.size() < building.size()) {
                return false;
            }
            if (left.stream().allMatch(IndexEntry::isReady)) {
                return true;
            }
            var _ = operation.await(snapshots.progress().catalogChangeAfter(seen));
        }
    }

    /** Adds the missing indexes to {@code building}, and those that other operations are building to {@code others}. */
    private void begin(
            Namespace namespace,
            List<IndexDefinition> definitions,
            List<Integer> building,
            List<Integer> others,
            Operation operation) {
        if (collections.alreadySatisfies(namespace, entry -> hasAll(entry, definitions), operation)) {
            return;
        }
        var _ = collections.change(namespace, operation, (unit, existing) -> {
            PrimaryState primary = unit.primary();
            ChangeList changes = unit.changes();
            checks.checkDdl(operation, namespace, existing, access(definitions));
            CollectionEntry entry = present(existing, namespace);
            boolean empty;
            try (Snapshot snapshot = snapshots.open()) {
                empty = snapshot.totals(entry).documents() == 0;
            }
            for (IndexDefinition definition : definitions) {
                operation.checkAlive();
                if (isThere(entry, definition)) {
                    entry.indexes().stream()
                            .filter(index -> !index.isReady()
                                    && index.name().equals(definition.name())
                                    && !building.contains(index.ident()))
                            .forEach(index -> others.add(index.ident()));
                    continue;
                }
                DefinitionLimit.check(snapshots.catalog(), definition.toDocument());
                IndexEntry.State state = empty ? IndexEntry.State.READY : IndexEntry.State.BUILDING;
                IndexEntry index = new IndexEntry(
                        primary.nextIdent(definition), StoredFormat.assignKeyRules(entry, definition), state, 0);
                changes.catalog(new CatalogChange.PutIndex(entry.ident(), index));
                changes.command(
                        namespace,
                        Optional.of(entry.uuid()),
                        new BsonDocument("createIndexes", new BsonString(namespace.collection()))
                                .append("spec", definition.toDocument().toBson()));
                entry = entry.withIndex(index);
                if (!empty) {
                    building.add(index.ident());
                }
            }
            return true;
        });
    }

    private static boolean hasAll(CollectionEntry entry, List<IndexDefinition> definitions) {
        entry.checkIsCollection();
        return entry.indexes().stream().allMatch(IndexEntry::isReady)
                && definitions.stream().allMatch(definition -> isThere(entry, definition));
    }

    static CollectionEntry present(Optional<CollectionEntry> existing, Namespace namespace) {
        CollectionEntry entry = existing.orElseThrow(() -> NAMESPACE_NOT_FOUND.because("ns not found: %s", namespace));
        entry.checkIsCollection();
        return entry;
    }

    /** Adds an index of a collection without documents. */
    public static void addReady(
            Snapshots snapshots,
            PrimaryState primary,
            CollectionEntry collection,
            IndexDefinition definition,
            ChangeList changes) {
        DefinitionLimit.check(snapshots.catalog(), definition.toDocument());
        IndexEntry index = new IndexEntry(
                primary.nextIdent(definition),
                StoredFormat.assignKeyRules(collection, definition),
                IndexEntry.State.READY,
                0);
        changes.catalog(new CatalogChange.PutIndex(collection.ident(), index));
        changes.command(
                collection.namespace(),
                Optional.of(collection.uuid()),
                new BsonDocument(
                                "createIndexes",
                                new BsonString(collection.namespace().collection()))
                        .append("spec", definition.toDocument().toBson()));
    }

    public static boolean isThere(CollectionEntry entry, IndexDefinition wanted) {
        if (entry.index(wanted.name())
                .filter(index -> index.definition().isSameIndex(wanted))
                .isPresent()) {
            return true;
        }
        for (IndexEntry index : entry.indexes()) {
            IndexDefinition had = index.definition();
            if (had.name().equals(wanted.name())) {
                if (had.isSameIndex(wanted)) {
                    return true;
                }
                throw INDEX_KEY_SPECS_CONFLICT.because(
                        "An existing index has the same name as the requested index. When index names are not specified,"
                                + " they are auto generated and can cause conflicts. Please refer to our documentation."
                                + " Requested index: %s, existing index: %s",
                        wanted.toDocument(), had.toDocument());
            }
            if (had.isSameIndex(wanted) && (had.isId() || entry.isInternal(had) == entry.isInternal(wanted))) {
                if (had.isId()) {
                    return true;
                }
                throw INDEX_OPTIONS_CONFLICT.because("Index already exists with a different name: %s", had.name());
            }
            if (had.method() instanceof AccessMethod.Text && wanted.method() instanceof AccessMethod.Text) {
                throw INDEX_OPTIONS_CONFLICT.because(
                        "only one text index per collection allowed, found existing text index \"%s\"", had.name());
            }
        }
        return false;
    }

    /** Resumes builds that a failover or restart interrupted. */
    public void resume(Operation operation) {
        new IndexRebuilder(snapshots, collections, this).rebuildAll(operation);
        PrimaryState primary = units.primary();
        for (CollectionEntry entry : snapshots.catalog().all()) {
            resumeTogether(entry, operation);
            for (IndexEntry index : entry.indexes()) {
                if (!index.isReady() && index.hasCurrentKeys()) {
                    try {
                        build(entry.namespace(), index.ident(), operation);
                        finish(entry.namespace(), List.of(index.ident()), operation);
                    } catch (CommandException | StorageFailure | OutOfMemoryError failed) {
                        LogEvent.log(
                                LOG.atWarn(),
                                20_001_383,
                                "The resumed build of index {index} on {namespace} failed: {reason}",
                                index.name(),
                                entry.namespace(),
                                failed.getMessage());
                        abandon(entry.namespace(), List.of(index.ident()), primary);
                    }
                }
            }
        }
    }

    /**
     * Loads several unfinished indexes in one scan. They may be from different commands, so each still ends on its own. An index whose
     * position is in key order keeps that position if this scan goes by number, and must then continue from it.
     */
    private void resumeTogether(CollectionEntry entry, Operation operation) {
        List<Integer> idents = entry.indexes().stream()
                .filter(index -> !index.isReady() && index.hasCurrentKeys())
                .map(IndexEntry::ident)
                .toList();
        if (idents.size() > 1) {
            try {
                new IndexBuild(units, snapshots, background, spill, entry.namespace(), idents, operation).run();
            } catch (CommandException | StorageFailure | OutOfMemoryError failed) {
                LOG.debug("Resuming the index builds on {} separately", entry.namespace(), failed);
            }
        }
    }

    void build(Namespace namespace, int ident, Operation operation) {
        new IndexBuild(units, snapshots, background, spill, namespace, List.of(ident), operation).run();
    }

    static CollectionEntry target(Catalog catalog, Namespace namespace) {
        return catalog.find(namespace)
                .orElseThrow(() -> INDEX_BUILD_ABORTED.because(
                        "The index build on %s was aborted: the collection was dropped or renamed", namespace));
    }

    static IndexEntry find(CollectionEntry entry, int ident) {
        return entry.indexes().stream()
                .filter(index -> index.ident() == ident)
                .findFirst()
                .orElseThrow(() -> INDEX_BUILD_ABORTED.because(
                        "the index build on %s was aborted: the index was dropped", entry.namespace()));
    }

    private void finish(Namespace namespace, List<Integer> idents, Operation operation) {
        if (idents.isEmpty()) {
            return;
        }
        var _ = collections.change(namespace, operation, (unit, _) -> {
            ChangeList changes = unit.changes();
            CollectionEntry entry = target(snapshots.catalog(), namespace);
            for (int ident : idents) {
                replacedBy(entry, find(entry, ident))
                        .ifPresent(old -> changes.catalog(new CatalogChange.DropIndex(entry.ident(), old.ident())));
                changes.catalog(new CatalogChange.PutIndex(
                        entry.ident(), find(entry, ident).with(IndexEntry.State.READY)));
            }
            return true;
        });
    }

    /** Returns the original of an index that {@link #rebuild} is building. */
    private static Optional<IndexEntry> replacedBy(CollectionEntry entry, IndexEntry index) {
        return entry.index(index.name()).filter(first -> first.ident() != index.ident());
    }

    /** Drops unfinished indexes. After a step-down, the next primary resumes their builds instead. */
    private void abandon(Namespace namespace, List<Integer> idents, PrimaryState primary) {
        if (idents.isEmpty()) {
            return;
        }
        Cleanup.run(
                background.clock(),
                primary,
                cleanup -> collections.change(namespace, cleanup, (unit, existing) -> {
                    ChangeList changes = unit.changes();
                    existing.filter(_ -> unit.primary().equals(primary))
                            .ifPresent(entry -> entry.indexes().stream()
                                    .filter(index -> !index.isReady() && idents.contains(index.ident()))
                                    .forEach(index -> addDrop(entry, index, changes)));
                    return true;
                }));
    }

    private static void addDrop(CollectionEntry entry, IndexEntry index, ChangeList changes) {
        changes.catalog(new CatalogChange.DropIndex(entry.ident(), index.ident()));
        if (replacedBy(entry, index).isEmpty()) {
            changes.command(
                    entry.namespace(),
                    Optional.of(entry.uuid()),
                    new BsonDocument(
                                    "dropIndexes",
                                    new BsonString(entry.namespace().collection()))
                            .append("index", new BsonString(index.name()))
                            .append("spec", index.definition().toDocument().toBson()));
        }
    }

    /** Drops indexes; {@code guarded} requires the operation's shard version to be current. */
    private int dropIf(Namespace namespace, Predicate<IndexEntry> which, boolean guarded, Operation operation) {
        int[] dropped = new int[1];
        var _ = collections.change(namespace, operation, (unit, existing) -> {
            ChangeList changes = unit.changes();
            if (guarded) {
                checks.checkDdl(operation, namespace, existing, ReservedCollections.Access.MAINTAIN);
            }
            CollectionEntry entry = present(existing, namespace);
            if (!entry.ownership().filter(owned -> owned.key().hasHashed()).isPresent()) {
                ShardKeyIndexes.checkKept(entry, index -> !which.test(index));
            }
            for (IndexEntry index : entry.indexes()) {
                if (which.test(index)) {
                    if (guarded) {
                        GlobalIndexChanges.checkNotGlobal(entry, index);
                    }
                    dropped[0]++;
                    addDrop(entry, index, changes);
                }
            }
            return true;
        });
        return dropped[0];
    }

    /**
     * Drops all the named indexes or none. Throws IndexNotFound, InvalidOptions for the {@code _id} index, or
     * CannotDropShardKeyIndex for the last index of a ranged shard key.
     *
     * @return the previous number of indexes
     */
    public int drop(Namespace namespace, List<String> names, Operation operation) {
        CollectionEntry entry = present(snapshots.catalog().find(namespace), namespace);
        for (String name : names) {
            IndexEntry index = entry.index(name)
                    .orElseThrow(() -> INDEX_NOT_FOUND.because("index not found with name [%s]", name));
            if (index.definition().isId()) {
                throw INVALID_OPTIONS.because("cannot drop _id index");
            }
        }
        dropIf(namespace, index -> names.contains(index.name()), true, operation);
        return entry.listedIndexes().size();
    }

    /**
     * Drops those of the named indexes that exist, ready or not. Idempotent.
     *
     * @param uuid the expected collection; another of the same name is unaffected
     * @return the previous number of indexes
     */
    public int dropPresent(Namespace namespace, UUID uuid, List<String> names, Operation operation) {
        Optional<CollectionEntry> entry =
                snapshots.catalog().find(namespace).filter(found -> found.uuid().equals(uuid));
        if (entry.stream().flatMap(found -> found.indexes().stream()).anyMatch(index -> names.contains(index.name()))) {
            dropIf(
                    namespace,
                    index -> names.contains(index.name()) && !index.definition().isId(),
                    false,
                    operation);
        }
        return entry.map(found -> found.listedIndexes().size()).orElse(0);
    }

    /** Drops all but the {@code _id} and shard key indexes, and returns the previous number of indexes. */
    public int dropAll(Namespace namespace, Operation operation) {
        CollectionEntry entry = present(snapshots.catalog().find(namespace), namespace);
        dropIf(
                namespace,
                index -> !index.definition().isId()
                        && !entry.isInternal(index.definition())
                        && !ShardKeyIndexes.supports(entry.ownership(), index),
                true,
                operation);
        return entry.listedIndexes().size();
    }
}
