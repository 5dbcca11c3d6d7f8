package io.ostraka.sharding.config.collections;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.ShardedUniqueness;
import io.ostraka.query.search.SearchIndexChange;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.GlobalIndexCatalog;
import io.ostraka.sharding.catalog.GlobalOption;
import io.ostraka.sharding.catalog.StoredGlobalIndex;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.ddl.ChangeCollection;
import io.ostraka.sharding.lock.LockRequest;
import io.ostraka.sharding.protocol.DdlReplies.ShapeReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The part of {@code createIndexes}, {@code dropIndexes} and {@code collMod} that concerns global indexes. Single use. */
@NullMarked
final class GlobalIndexDdl {
    private final ConfigServices services;
    private final GlobalIndexService jobs;
    private final GlobalIndexCatalog catalog;
    private final CollectionRow collection;
    private final Namespace namespace;
    private final Operation operation;

    GlobalIndexDdl(ConfigServices services, GlobalIndexService jobs, CollectionRow collection, Operation operation) {
        this.services = services;
        this.jobs = jobs;
        this.collection = collection;
        this.operation = operation;
        catalog = new GlobalIndexCatalog(services.catalog());
        namespace = collection.namespace();
    }

    /** Runs a command. {@code locally} runs what remains of it on the shards, and returns their replies. */
    BsonDocument run(BsonDocument command, UnaryOperator<BsonDocument> locally) {
        if (SearchIndexChange.isOne(command)) {
            return locally.apply(new SearchIndexChange(namespace, command)
                    .prepare(services.ids())
                    .command());
        }
        if (collection.isUnsplittable()) {
            return locally.apply(command);
        }
        return switch (command.getFirstKey()) {
            case "createIndexes" -> create(command, locally);
            case "dropIndexes" ->
                collection.declaredIndexes().isEmpty() ? locally.apply(command) : drop(command, locally);
            case "collMod" -> modify(command, locally);
            default -> locally.apply(command);
        };
    }

    /** Throws if a command that runs on the shards alone would break a global index. The caller holds the DDL lock. */
    static void checkLocalChange(CollectionRow collection, BsonDocument command) {
        if (SearchIndexChange.isOne(command)) {
            return;
        }
        for (BsonValue spec :
                collection.isUnsplittable() ? new BsonArray() : command.getArray("indexes", new BsonArray())) {
            checkUnique(collection, spec.asDocument(), StoredGlobalIndex::isSettled);
        }
        for (StoredGlobalIndex index : collection.declaredIndexes()) {
            BsonValue target = command.get("index");
            if (command.getFirstKey().equals("collMod")
                    && target instanceof BsonDocument change
                    && (selects(change.get("name"), index) || selects(change.get("keyPattern"), index))) {
                index.checkModifiable();
            }
            if (command.getFirstKey().equals("dropIndexes")
                    && (selects(target, index) || (new BsonString("*").equals(target) && !index.isSettled()))) {
                throw ErrorCode.STALE_CONFIG.because("Index %s became global during the operation", index.name());
            }
        }
    }

    /** Rejects a unique index that neither single shards nor a global index of its name would enforce. */
    private static void checkUnique(
            CollectionRow collection, BsonDocument spec, Predicate<StoredGlobalIndex> enforces) {
        IndexDefinition wanted = collection.resolveIndex(spec);
        if (wanted.uniqueness() != IndexDefinition.Uniqueness.NONE
                && collection.declaredIndexes().stream()
                        .noneMatch(index -> index.name().equals(wanted.name()) && enforces.test(index))) {
            ShardedUniqueness.check(wanted, collection.key(), ErrorCode.CANNOT_CREATE_INDEX);
        }
    }

    private static boolean selects(@Nullable BsonValue target, StoredGlobalIndex index) {
        return switch (target) {
            case BsonString name -> name.getValue().equals(index.name());
            case BsonArray names -> names.contains(new BsonString(index.name()));
            case BsonDocument key -> definition(index.spec()).hasKey(RawDocument.of(key));
            case null, default -> false;
        };
    }

    private BsonDocument modify(BsonDocument command, UnaryOperator<BsonDocument> locally) {
        BsonDocument change = command.getDocument("index", new BsonDocument());
        if (change.isEmpty()
                || (collection.declaredIndexes().isEmpty()
                        && collection.globalUniqueIndexes().isEmpty())) {
            return locally.apply(command);
        }
        List<IndexDefinition> all = services.lookup().localIndexes(collection, operation).stream()
                .map(GlobalIndexDdl::definition)
                .toList();
        List<IndexDefinition> selected = change.get("keyPattern") instanceof BsonDocument key
                ? IndexDefinition.withKey(all, index -> index, RawDocument.of(key))
                : all.stream()
                        .filter(index -> new BsonString(index.name()).equals(change.get("name")))
                        .toList();
        if (selected.size() != 1 || selected.getFirst().isId()) {
            return locally.apply(command);
        }
        IndexDefinition local = selected.getFirst();
        Optional<StoredGlobalIndex> global = collection.declaredIndexes().stream()
                .filter(index -> index.name().equals(local.name()))
                .findFirst();
        if (global.isPresent() && change.containsKey("forceNonUnique")) {
            throw ErrorCode.INVALID_OPTIONS.because(
                    "collMod cannot make the global index %s of %s non-unique. Drop it and create it without 'unique'.",
                    local.name(), namespace);
        }
        if ((change.containsKey("unique") || change.containsKey("prepareUnique"))
                && (global.isPresent()
                        || (collection.globalUniqueIndexes().isPresent()
                                && !ShardedUniqueness.isEnforceable(local, collection.key())))) {

            return locked(() -> new UniqueIndexConversion(services, jobs, collection, local, operation).run(command));
        }
        if (global.isEmpty() || !change.containsKey("hidden")) {
            return locally.apply(command);
        }

        return locked(() -> {
            BsonDocument reply = locally.apply(command);
            catalog.update(
                    namespace, global.get(), index -> index.with(StoredGlobalIndex.PUBLISHING, BsonBoolean.TRUE));
            var _ = jobs.awaitSettled(namespace, global.get(), operation);
            return reply;
        });
    }

    /** Runs the steps of a command that changes a global index, so that no rename or resharding starts between them. */
    private BsonDocument locked(Supplier<BsonDocument> steps) {
        return services.locks().with(LockRequest.globalIndexChange(namespace), operation, steps);
    }

    /** Returns where the entries of an index go, if it is to be global. */
    private static Optional<GlobalOption> globalOption(CollectionRow collection, BsonDocument spec) {
        return GlobalOption.ofIndex(spec)
                .or(() -> collection
                        .globalUniqueIndexes()
                        .filter(_ -> ShardedUniqueness.needsGlobal(collection.resolveIndex(spec), collection.key())));
    }

    /**
     * Sharding an empty collection creates a plain index on the shard key. If the schema has a unique one of that name, the
     * plain one becomes unique, because it cannot be dropped.
     */
    private void convertShardKeyIndex(BsonDocument spec, UnaryOperator<BsonDocument> locally) {
        IndexDefinition wanted = collection.resolveIndex(spec);
        if (!wanted.unique()
                || !wanted.supports(collection.key())
                || wanted.fields().size() != collection.key().size()
                || services.lookup().localIndexes(collection, operation).stream()
                        .map(GlobalIndexDdl::definition)
                        .noneMatch(index -> index.name().equals(wanted.name())
                                && !index.unique()
                                && index.withUniqueness(wanted.uniqueness()).isSameIndex(wanted))
                || collection.declaredIndexes().stream()
                        .anyMatch(index -> index.name().equals(wanted.name()))) {
            return;
        }
        var _ = locally.apply(UniqueIndexConversion.collMod(namespace, wanted.name(), "prepareUnique", true));
        try {
            var _ = locally.apply(UniqueIndexConversion.collMod(namespace, wanted.name(), "unique", true));
        } catch (CommandException e) {
            if (e.code() != ErrorCode.CANNOT_CONVERT_INDEX_TO_UNIQUE) {
                throw e;
            }
            var _ = locally.apply(UniqueIndexConversion.collMod(namespace, wanted.name(), "prepareUnique", false));
            throw ErrorCode.DUPLICATE_KEY
                    .because(
                            "E11000 duplicate key error collection: %s index: %s. 'violations' lists the documents.",
                            namespace, wanted.name())
                    .with(e.extra());
        }
    }

    private BsonDocument create(BsonDocument command, UnaryOperator<BsonDocument> locally) {
        List<BsonDocument> specs =
                command.getArray("indexes").stream().map(BsonValue::asDocument).toList();
        // Rejects a unique index that is not to be global before any other is built.
        for (BsonDocument spec : specs) {
            if (globalOption(collection, spec).isEmpty()) {
                checkUnique(collection, spec, _ -> true);
            }
        }
        if (collection.globalUniqueIndexes().isPresent()) {
            specs.forEach(spec -> convertShardKeyIndex(spec, locally));
        }
        if (collection.declaredIndexes().isEmpty()
                && specs.stream()
                        .allMatch(spec -> globalOption(collection, spec).isEmpty())) {
            return locally.apply(command);
        }
        // Repeating the definition of an existing index takes no lock here, so that it succeeds during a resharding.
        boolean adds = specs.stream()
                .anyMatch(spec -> globalOption(collection, spec).isPresent()
                        && collection.declaredIndexes().stream().noneMatch(index -> selects(spec.get("name"), index)));
        boolean rezones =
                specs.stream().anyMatch(spec -> newZone(collection, spec).isPresent());
        Supplier<BsonDocument> steps = () -> {
            BsonDocument reply = build(command, specs, adds, locally);
            if (rezones) {
                changeZones(specs);
            }
            return reply;
        };
        return adds || rezones ? locked(steps) : steps.get();
    }

    /** Returns the option of a definition that repeats a global index with another zone. */
    private static Optional<GlobalOption> newZone(CollectionRow row, BsonDocument spec) {
        return GlobalOption.ofIndex(spec)
                .filter(option -> option.zone().isPresent()
                        && row.declaredIndexes().stream()
                                .anyMatch(index -> selects(spec.get("name"), index)
                                        && !index.zone().equals(option.zone())));
    }

    /** Assigns the entries to their new zones, into which the balancer then moves them. */
    private void changeZones(List<BsonDocument> specs) {
        try (var _ = services.locks().acquire(LockRequest.modification("createIndexes", namespace), operation)) {
            for (BsonDocument spec : specs) {
                catalog.update(
                        namespace,
                        row -> row.globalIndexes().stream()
                                .map(index -> newZone(row, spec)
                                        .flatMap(GlobalOption::zone)
                                        .filter(_ -> selects(spec.get("name"), index))
                                        .map(zone -> index.with("zone", new BsonString(zone))
                                                .with(StoredGlobalIndex.PUBLISHING, BsonBoolean.TRUE))
                                        .orElse(index))
                                .toList());
            }
        }
        // Routers list the former zone until the shards have refreshed.
        for (StoredGlobalIndex index :
                services.lookup().sharded(namespace, operation).declaredIndexes()) {
            if (specs.stream().anyMatch(spec -> selects(spec.get("name"), index))) {
                var _ = jobs.awaitSettled(namespace, index, operation);
            }
        }
    }

    private BsonDocument build(
            BsonDocument command, List<BsonDocument> specs, boolean adds, UnaryOperator<BsonDocument> locally) {
        List<StoredGlobalIndex> added = new ArrayList<>();
        List<StoredGlobalIndex> awaited = new ArrayList<>();
        List<BsonDocument> before = new ArrayList<>();
        if (adds) {
            try (var _ = services.locks().acquire(LockRequest.modification("createIndexes", namespace), operation)) {
                before.addAll(services.lookup().localIndexes(collection, operation));
                catalog.update(namespace, current -> register(current, specs, before, added, awaited));
            }
        } else {
            var _ = register(collection, specs, services.lookup().localIndexes(collection, operation), added, awaited);
        }
        try {
            awaited.forEach(index -> jobs.awaitBuilt(namespace, index, operation));
            BsonDocument reply = locally.apply(command);
            if (!added.isEmpty()) {
                reply.getDocument("replies")
                        .values()
                        .forEach(shard -> shard.asDocument()
                                .append("numIndexesBefore", new BsonInt32(before.size()))
                                .remove("note"));
            }
            return reply;
        } catch (CommandException e) {
            operation.checkAlive();
            if (e.code().kind() == ErrorCode.Kind.USER
                    && services.catalog().collection(namespace).isPresent()) {
                dropAll(added, false);
            }
            throw e;
        }
    }

    /** Returns the collection's global indexes with the new ones. {@code awaited} gets all that the command names. */
    private List<StoredGlobalIndex> register(
            CollectionRow current,
            List<BsonDocument> specs,
            List<BsonDocument> existing,
            List<StoredGlobalIndex> added,
            List<StoredGlobalIndex> awaited) {
        if (!current.uuid().equals(collection.uuid()) || current.isUnsplittable()) {
            throw ErrorCode.STALE_CONFIG.because("'%s' was resharded or dropped during the operation", namespace);
        }
        List<StoredGlobalIndex> all = new ArrayList<>(current.globalIndexes());
        for (BsonDocument given : specs) {
            Optional<GlobalOption> option = globalOption(current, given);
            BsonDocument spec = (definition(given).isId() ? existing.getFirst() : given).clone();
            spec.remove(GlobalOption.INDEX);
            BsonString name = spec.getString("name");
            StoredGlobalIndex known = all.stream()
                    .filter(index -> selects(name, index))
                    .findFirst()
                    .orElse(null);
            if (known != null) {
                newZone(current, given).ifPresent(changed -> changed.check(services.catalog(), namespace));
                awaited.add(known);
            } else if (option.isPresent()) {
                StoredGlobalIndex.checkKind(definition(spec));
                option.get().check(services.catalog(), namespace);
                if (current.document().containsKey("timeseriesFields")) {
                    throw ErrorCode.CANNOT_CREATE_INDEX.because(
                            "Time series collection '%s' cannot have a global index", namespace);
                }
                StoredGlobalIndex index = StoredGlobalIndex.create(
                                namespace,
                                services.ids().objectId().toHexString(),
                                spec,
                                StoredGlobalIndex.State.PREPARING,
                                option.get().zone())
                        .with(
                                StoredGlobalIndex.DROP_LOCAL,
                                BsonBoolean.valueOf(
                                        existing.stream().noneMatch(local -> name.equals(local.get("name")))));
                List.of(all, added, awaited).forEach(list -> list.add(index));
            }
        }
        return all;
    }

    /** Dropping the {@code _id} index removes only its global part. */
    private BsonDocument drop(BsonDocument command, UnaryOperator<BsonDocument> locally) {
        BsonValue target = command.get("index");
        ShapeReply local = services.lookup().shape(collection, operation);
        int before = local.indexes().size();
        ShapeReply shape = new ShapeReply(
                local.options(),
                local.indexes(),
                Stream.concat(
                                local.building().stream(),
                                collection.declaredIndexes().stream().map(StoredGlobalIndex::name))
                        .toList());
        List<StoredGlobalIndex> id = collection.declaredIndexes().stream()
                .filter(index ->
                        definition(index.spec()).isId() && !(target instanceof BsonArray) && selects(target, index))
                .toList();
        List<String> names = new ArrayList<>(
                id.isEmpty()
                        ? ChangeCollection.droppedIndexes(ChangeCollectionCommand.request(collection, command), shape)
                        : List.of());
        List<StoredGlobalIndex> global = collection.declaredIndexes().stream()
                .filter(index -> names.contains(index.name())
                        || (new BsonString("*").equals(target)
                                && index.state() == StoredGlobalIndex.State.PREPARING
                                && index.has(StoredGlobalIndex.DROP_LOCAL)))
                .toList();
        names.removeAll(global.stream().map(StoredGlobalIndex::name).toList());
        Supplier<BsonDocument> steps = () -> {
            dropAll(id, false);
            dropAll(global, true);
            return locally.apply(command.clone()
                    .append(
                            "index",
                            new BsonArray(names.stream().map(BsonString::new).toList())));
        };
        BsonDocument reply = id.isEmpty() && global.isEmpty() ? steps.get() : locked(steps);
        reply.getDocument("replies")
                .values()
                .forEach(shard -> shard.asDocument().append("nIndexesWas", new BsonInt32(before)));
        return reply;
    }

    private void dropAll(List<StoredGlobalIndex> indexes, boolean withLocal) {
        for (StoredGlobalIndex index : indexes) {
            catalog.update(
                    namespace,
                    index,
                    current -> current.with(StoredGlobalIndex.DROP, BsonBoolean.TRUE)
                            .with(
                                    StoredGlobalIndex.DROP_LOCAL,
                                    BsonBoolean.valueOf(withLocal || current.has(StoredGlobalIndex.DROP_LOCAL))));
            var _ = services.driver().abortBuild(namespace, Optional.of(List.of(index.name())), operation);
        }
        for (StoredGlobalIndex index : indexes) {
            var _ = jobs.awaitSettled(namespace, index, operation);
        }
    }

    /** Earlier releases could shard a capped collection. It allows no transactions, which maintain a global index. */
    static void checkNotCapped(ConfigServices services, CollectionRow collection, Operation operation) {
        if (BsonBoolean.TRUE.equals(
                services.lookup().shape(collection, operation).options().get("capped"))) {
            throw ErrorCode.CANNOT_CREATE_INDEX.because(
                    "Capped collection '%s' cannot have a global index", collection.namespace());
        }
    }

    private static IndexDefinition definition(BsonDocument spec) {
        return IndexDefinition.parse(RawDocument.of(spec));
    }
}
