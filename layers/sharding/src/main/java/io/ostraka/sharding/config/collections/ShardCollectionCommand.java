package io.ostraka.sharding.config.collections;

import static io.ostraka.core.error.ErrorCode.ALREADY_INITIALIZED;
import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;
import static io.ostraka.core.error.ErrorCode.INVALID_NAMESPACE;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.balancer.Zone;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ColocationGroup;
import io.ostraka.sharding.catalog.DatabaseRow;
import io.ostraka.sharding.catalog.GlobalOption;
import io.ostraka.sharding.catalog.LayoutOption;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.catalog.StoredGlobalIndex;
import io.ostraka.sharding.catalog.ZoneGuard;
import io.ostraka.sharding.config.chunks.ChunkMigrations;
import io.ostraka.sharding.config.chunks.Colocation;
import io.ostraka.sharding.config.resharding.IdUniqueness;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.config.services.HashSelection;
import io.ostraka.sharding.config.zones.TenantCoverage;
import io.ostraka.sharding.config.zones.Zones;
import io.ostraka.sharding.ddl.Distribution;
import io.ostraka.sharding.ddl.EvenDistribution;
import io.ostraka.sharding.ddl.InitialChunks;
import io.ostraka.sharding.ddl.ShardCollection;
import io.ostraka.sharding.lock.LockRequest;
import io.ostraka.sharding.protocol.DdlReplies.CheckKeyIndexReply;
import io.ostraka.sharding.protocol.DdlRequests.RefreshPlacementRequest;
import io.ostraka.sharding.protocol.IndexRequests.CheckKeyIndexRequest;
import io.ostraka.sharding.protocol.ShardingOption;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonType;

/**
 * {@code shardCollection}: spreads a collection over the shards by a key.
 *
 * <pre>{ shardCollection: "db.coll", key: {field: 1 | "hashed" ...}, unique: false?, numInitialChunks: n?,
 *   presplitHashedZones: false?, layout: "shardKey" | "insertion"?, uniqueIds: true?,
 *   timeseries: {…}?, collation: {locale: "simple"}?, implicitlyCreateIndex: true?, enforceUniquenessCheck: true? }
 * →  { collectionsharded: "db.coll" }</pre>
 *
 * Makes the database, the collection and the index where they are missing and the collection is empty. A collection
 * with documents needs the index, and the error names it. Asking again for what is there changes nothing.
 *
 * <p>Where zones were made before, a collection without documents begins with chunks that lie in them; with
 * {@code presplitHashedZones} there is one for each shard of a zone.
 */
public final class ShardCollectionCommand extends DeclaredCommand<ShardCollectionCommand.Request> {

    /** How often it begins again because the tracked collection it began with is gone. */
    private static final int BEGINNINGS = 20;

    record Request(
            Namespace namespace,
            ShardKey key,
            long numInitialChunks,
            Set<ShardingOption> options,
            Optional<BsonDocument> timeseries,
            Optional<GlobalOption> conversion,
            boolean disablesConversion,
            Optional<ColocationOption> colocation,
            LayoutOption layout,
            Optional<Boolean> uniqueIds) {
        Request(
                Namespace namespace,
                ShardKey key,
                long numInitialChunks,
                Set<ShardingOption> options,
                Optional<BsonDocument> timeseries,
                Optional<Boolean> uniqueIds) {
            this(
                    namespace,
                    key,
                    numInitialChunks,
                    options,
                    timeseries,
                    Optional.empty(),
                    false,
                    Optional.empty(),
                    LayoutOption.DEFAULT,
                    uniqueIds);
        }

        boolean has(ShardingOption option) {
            return options.contains(option);
        }

        Request {
            options = Set.copyOf(options);
            boolean unique = options.contains(ShardingOption.UNIQUE);
            if (options.contains(ShardingOption.PRESPLIT_HASHED_ZONES) && !key.hasHashed()) {
                throw INVALID_OPTIONS.because(
                        "presplitHashedZones requires a shard key with a hashed field. Ranged keys are pre-split "
                                + "by zone automatically.");
            }
            String name = namespace.toString();
            if (name.getBytes(StandardCharsets.UTF_8).length > Namespace.MAX_SHARDED_BYTES) {
                throw INVALID_NAMESPACE.because(
                        "'%s' is too long for a sharded collection: at most %d bytes",
                        name, Namespace.MAX_SHARDED_BYTES);
            }
            if (namespace.database().equals("local")) {
                throw INVALID_OPTIONS.because("Collections of the local database cannot be sharded");
            }
            if (namespace.database().equals("admin") || namespace.database().equals("config")) {
                throw ILLEGAL_OPERATION.because(
                        "Collections of the %s database cannot be sharded", namespace.database());
            }
            if (namespace.isSystem()) {
                throw ILLEGAL_OPERATION.because("System collection '%s' cannot be sharded", name);
            }
            if (unique && !key.defaults().isEmpty()) {
                throw INVALID_OPTIONS.because(
                        "A shard key with defaults cannot be unique: a unique index treats missing and null as "
                                + "equal, but they can be on different shards");
            }
            if (colocation.flatMap(ColocationOption::target).isPresent()
                    && (numInitialChunks != 0 || options.contains(ShardingOption.PRESPLIT_HASHED_ZONES))) {
                throw INVALID_OPTIONS.because(
                        "colocateWith determines the initial chunks; omit numInitialChunks and presplitHashedZones");
            }
            if (unique && key.hasHashed()) {
                throw INVALID_OPTIONS.because(
                        "A hashed shard key cannot be unique. Omit 'unique' and create a unique index on the "
                                + "field, or use a ranged key.");
            }
        }
    }

    private final ConfigServices services;
    private final Zones zones;
    private final ChunkMigrations moves;
    private final Colocation colocation;
    private final GlobalUniqueIndexes uniqueIndexes;
    private final UniqueIds uniqueIds;

    public ShardCollectionCommand(
            ConfigServices services,
            Zones zones,
            GlobalUniqueIndexes uniqueIndexes,
            UniqueIds uniqueIds,
            ChunkMigrations moves) {
        super(ShardingSpecs.SHARD_COLLECTION.forwarded().withParser(ShardCollectionCommand::parseRequest));
        this.services = services;
        this.zones = zones;
        this.moves = moves;
        colocation = new Colocation(services, moves);
        this.uniqueIndexes = uniqueIndexes;
        this.uniqueIds = uniqueIds;
    }

    private static Request parseRequest(Fields fields) {
        Optional<BsonDocument> collation = fields.document("collation").map(RawDocument::toBson);
        if (collation.isPresent()
                && !new BsonString("simple").equals(collation.get().get("locale"))) {
            throw BAD_VALUE.because("The collation for shardCollection must be {locale: 'simple'}");
        }
        CollectionUuid.parse(fields);
        Namespace namespace = Namespace.parse(fields.ownString());
        ShardKey key = ShardKey.parse(fields.requiredDocument("key"));
        Set<ShardingOption> options = EnumSet.noneOf(ShardingOption.class);
        if (fields.bool("unique", false)) {
            options.add(ShardingOption.UNIQUE);
        }
        if (collation.isPresent()) {
            options.add(ShardingOption.SIMPLE_COLLATION);
        }
        if (fields.bool("implicitlyCreateIndex", true)) {
            options.add(ShardingOption.IMPLICITLY_CREATE_INDEX);
        }
        Optional<GlobalOption> conversion = GlobalOption.ofCommand(fields);
        if (fields.bool("enforceUniquenessCheck", true) && conversion.isEmpty()) {
            options.add(ShardingOption.ENFORCE_UNIQUENESS_CHECK);
        }
        if (fields.bool("presplitHashedZones", false)) {
            options.add(ShardingOption.PRESPLIT_HASHED_ZONES);
        }
        return new Request(
                namespace,
                key,
                fields.wholeNumber("numInitialChunks", 0),
                options,
                fields.document("timeseries").map(RawDocument::toBson),
                conversion,
                conversion.isEmpty() && fields.value(GlobalOption.CONVERSION).isPresent(),
                ColocationOption.parse(fields),
                LayoutOption.parse(fields),
                IdUniqueness.option(fields));
    }

    @Override
    public RawDocument run(Request request, Operation operation) {

        request.conversion.ifPresent(option -> option.check(services.catalog(), request.namespace));
        group(request)
                .ifPresent(group -> request.conversion.ifPresent(option ->
                        option.check(services.catalog(), group.leader().namespace())));
        var _ = request.layout.restrict(request.key, request.namespace, request.timeseries.isPresent(), false);
        uniqueIds.check(request.uniqueIds, request.namespace, request.timeseries.isPresent());
        RawDocument reply = shardWithTenantRanges(request, operation);
        if (request.uniqueIds.isPresent()) {
            CollectionRow sharded = services.lookup().sharded(request.namespace, operation);
            uniqueIds.check(request.uniqueIds, request.namespace, sharded.isTimeSeries());
            var _ = uniqueIds.apply(sharded, sharded.key(), request.uniqueIds, operation);
        } else {
            uniqueIds.await(request.namespace, operation);
        }
        if (request.conversion.isPresent()) {
            CollectionRow sharded = services.lookup().sharded(request.namespace, operation);
            var _ = uniqueIndexes.convert(sharded, sharded.key(), request.conversion.get(), operation);
        } else if (request.disablesConversion) {
            uniqueIndexes.store(services.lookup().sharded(request.namespace, operation), Optional.empty());
        }
        request.colocation.ifPresent(option -> {
            CollectionRow sharded = services.lookup().sharded(request.namespace, operation);
            if (services.withShardsLocked(operation, () -> option.store(services, zones, sharded))) {
                services.locks()
                        .acquire(LockRequest.joinGroup(request.namespace), operation)
                        .close();
            }
            colocation.align(request.namespace, false, operation);
        });
        return reply;
    }

    private Optional<ColocationGroup> group(Request request) {
        return request.colocation.flatMap(option -> option.resolve(
                services,
                zones,
                request.namespace,
                services.catalog()
                        .collection(request.namespace)
                        .map(CollectionRow::key)
                        .filter(request.key::equals)
                        .orElseGet(() -> HashSelection.forCopy(request.key))));
    }

    /** A new member of a colocation group places values as its leader does, so that their joins stay on one shard. */
    private ShardKey storedKey(Request request, ShardId owner, Operation operation) {

        ShardKey key = request.layout.applyTo(
                HashSelection.inPlace(services.shards(), request.namespace, request.key, owner, operation));
        return group(request)
                        .filter(group -> !group.leader().key().placesByBytes())
                        .isPresent()
                ? key.withoutBytePlacement()
                : key;
    }

    /** The ranges of moved tenants are stored first, so that an empty collection starts with their chunks in their zones. */
    private RawDocument shardWithTenantRanges(Request request, Operation operation) {
        ClusterCatalog catalog = services.catalog();
        Namespace namespace = request.namespace;
        DatabaseRow database = catalog.database(namespace.database()).orElse(null);
        if (database == null
                || !TenantCoverage.isNeeded(services, namespace)
                || group(request).isPresent()
                || catalog.collection(namespace)
                        .filter(row -> !row.isUnsplittable())
                        .isPresent()) {
            return shard(request, operation);
        }
        ShardId owner = catalog.table(namespace)
                .map(table -> table.shards().iterator().next())
                .orElse(database.primary());
        TenantCoverage tenants =
                new TenantCoverage(services, namespace, storedKey(request, owner, operation), operation);
        tenants.store();
        try {
            request.conversion.ifPresent(option -> option.check(catalog, namespace));
            RawDocument reply = shard(request, operation);
            tenants.store(); // A concurrent moveTenant deletes the ranges of a collection that is not sharded yet.
            return reply;
        } catch (CommandException failed) {
            if (failed.code().kind() == ErrorCode.Kind.USER) {
                tenants.discard();
            }
            throw failed;
        }
    }

    private RawDocument shard(Request request, Operation operation) {
        for (int begun = 1; ; begun++) {
            services.lookup().checkUuid(request.namespace, CollectionUuid.of(operation), operation);
            Optional<CollectionRow> existing = services.catalog().collection(request.namespace);
            try {
                return once(request, existing, operation);
            } catch (CommandException failed) {
                // A collection that is dropped meanwhile is one that does not exist: it is made.
                boolean changed = existing.map(row -> !isThere(row))
                        .orElseGet(() -> failed.code() == CONFLICTING_OPERATION_IN_PROGRESS);
                if (begun == BEGINNINGS || !changed) {
                    throw failed;
                }
                operation.checkAlive();
            }
        }
    }

    private boolean isThere(CollectionRow row) {
        return services.catalog()
                .collection(row.namespace())
                .filter(now -> now.uuid().equals(row.uuid()))
                .isPresent();
    }

    private RawDocument once(Request request, Optional<CollectionRow> existing, Operation operation) {
        if (existing.isPresent() && existing.get().isUnsplittable()) {
            Supplier<List<ReshardPlan.Part>> chunks = () -> services.locks()
                    .with(
                            LockRequest.keyChange(ShardCollection.TYPE, request.namespace),
                            operation,
                            () -> alreadyDone(request).isPresent()
                                    ? List.of()
                                    : shardWhereItIs(request, existing.get(), operation));
            moves.distribute(
                    request.namespace,
                    existing.get().uuid(),
                    () -> {
                        List<ReshardPlan.Part> parts = chunks.get();
                        uniqueIds.await(request.namespace, operation);
                        return parts;
                    },
                    operation);
            return RawDocument.of(new BsonDocument("collectionsharded", new BsonString(request.namespace.toString())));
        }
        Optional<RawDocument> done = alreadyDone(request);
        if (done.isPresent()) {
            return done.get();
        }
        DatabaseRow database = services.createDatabase(request.namespace.database(), Optional.empty(), operation);
        ensureTimeSeries(request, database.primary(), operation);
        List<ShardId> shards = eligibleShards(database.primary());
        List<Distribution.Home> colocated =
                group(request).map(group -> leaderHomes(group, request, shards)).orElse(List.of());
        ShardCollection coordinator = new ShardCollection(new ShardCollection.Request(
                request.namespace,
                storedKey(request, database.primary(), operation),
                request.options,
                shards,
                colocated.isEmpty() && !dividesZones(request) ? chunks(request, shards.size()) : 1,
                colocated.isEmpty() ? homes(request, shards) : colocated,
                services.ids().objectId(),
                services.store().tick(),
                services.clock().wallMillis(),
                request.conversion,
                request.layout.forSharding(),
                wantsUniqueIds(request) ? Optional.of(services.ids().uuid()) : Optional.empty()));
        services.catalog()
                .log(
                        "shardCollection.start",
                        request.namespace.toString(),
                        new BsonDocument("shardKey", request.key.toBson())
                                .append(
                                        "primary",
                                        new BsonString(database.primary().name())));
        try {
            return RawDocument.of(services.driver()
                    .run(
                            coordinator,
                            () -> {
                                checkUntracked(request.namespace);
                                return coordinator;
                            },
                            operation));
        } catch (CommandException e) {
            // Another router may have asked at the same time and come first.
            return alreadyDone(request).orElseThrow(() -> e);
        }
    }

    /** An empty collection starts with its leader's chunks. Those on a draining shard start on another shard of their zone. */
    private List<Distribution.Home> leaderHomes(ColocationGroup group, Request request, List<ShardId> eligible) {
        ClusterCatalog catalog = services.catalog();
        ShardKey key = group.leader().key();
        List<Zone> zoned = ZoneGuard.zonesOf(catalog, group.leader());
        List<ShardRow> shards = catalog.shards();
        List<Distribution.Home> homes = new ArrayList<>();
        for (ColocationGroup.Placement range : group.placement(catalog, request.namespace, request.key)) {
            byte[] min = key.bounds().encode(group.translate(range.min(), key));
            Optional<String> zone = zoned.stream()
                    .filter(each -> each.range().contains(min))
                    .map(Zone::name)
                    .findFirst();
            // Beyond the limit of initial chunks, only the zoned ones cannot wait for the alignment.
            if (zone.isPresent() || (eligible.contains(range.shard()) && homes.size() < InitialChunks.MAX_PER_SHARD)) {
                ShardId home = shards.stream()
                        .filter(shard -> shard.takes(zone))
                        .map(ShardRow::id)
                        .min(Comparator.comparing(id -> !id.equals(range.shard())))
                        .orElse(range.shard());
                homes.add(new Distribution.Home(range.min(), range.max(), List.of(home)));
            }
        }
        return homes;
    }

    private boolean wantsUniqueIds(Request request) {
        return request.uniqueIds.orElse(true);
    }

    /** Returns the collection's current shard, then the others that can receive chunks. */
    private List<ShardId> eligibleShards(ShardId owner) {
        List<ShardId> shards = new ArrayList<>(List.of(owner));
        for (ShardRow shard : services.catalog().shards()) {
            if (!shard.id().equals(owner) && shard.takes(Optional.empty())) {
                shards.add(shard.id());
            }
        }
        return shards;
    }

    /** Creates the requested time series, or throws NamespaceExists if the collection has other options. */
    private void ensureTimeSeries(Request request, ShardId owner, Operation operation) {
        request.timeseries.ifPresent(series -> services.shards()
                .call(
                        owner,
                        new BsonDocument("create", new BsonString(request.namespace.collection()))
                                .append("timeseries", series)
                                .append("$db", new BsonString(request.namespace.database())),
                        operation.deadline()));
    }

    /** Another change of the collection may have ended while this one waited for it. */
    private void checkUntracked(Namespace namespace) {
        if (services.catalog().collection(namespace).isPresent()) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "'%s' was changed during the operation. Retry the operation.", namespace);
        }
    }

    /** @throws CommandException 23 AlreadyInitialized if it is sharded in another way */
    private Optional<RawDocument> alreadyDone(Request request) {
        Optional<CollectionRow> existing = services.catalog().collection(request.namespace);
        if (existing.isEmpty() || existing.get().isUnsplittable()) {
            return Optional.empty();
        }
        boolean same = existing.get().key().equals(request.key)
                && existing.get().unique() == request.has(ShardingOption.UNIQUE);
        if (!same) {
            throw ALREADY_INITIALIZED.because(
                    "Collection '%s' is already sharded, with key %s%s",
                    request.namespace, existing.get().key(), existing.get().unique() ? " unique" : "");
        }
        if (!request.layout.isSatisfiedBy(existing.get().key())) {
            throw ALREADY_INITIALIZED.because(
                    "Collection '%s' is already sharded, with another layout. Change it with reshardCollection.",
                    request.namespace);
        }
        return Optional.of(
                RawDocument.of(new BsonDocument("collectionsharded", new BsonString(request.namespace.toString()))));
    }

    /** Shards a moved collection as one chunk on its current shard. Returns the chunks into which to distribute it, if any. */
    private List<ReshardPlan.Part> shardWhereItIs(Request request, CollectionRow row, Operation operation) {
        ShardId owner = services.catalog()
                .table(request.namespace)
                .orElseThrow(() -> CONFLICTING_OPERATION_IN_PROGRESS.because(
                        "'%s' was dropped during the operation", request.namespace))
                .shards()
                .iterator()
                .next();
        List<ReshardPlan.Part> chunks = chunksOfMoved(request, owner);
        ensureTimeSeries(request, owner, operation);
        ShardKey key = storedKey(request, owner, operation);
        boolean empty = CheckKeyIndexReply.parse(services.shards()
                        .call(
                                owner,
                                new CheckKeyIndexRequest(
                                                request.namespace,
                                                key,
                                                request.has(ShardingOption.UNIQUE),
                                                request.has(ShardingOption.ENFORCE_UNIQUENESS_CHECK))
                                        .toBson(request.has(ShardingOption.IMPLICITLY_CREATE_INDEX)),
                                operation.deadline()))
                .empty();
        if (request.has(ShardingOption.PRESPLIT_HASHED_ZONES) && !empty) {
            throw INVALID_OPTIONS.because(
                    "presplitHashedZones requires an empty collection, but '%s' has documents", request.namespace);
        }
        List<StoredGlobalIndex> converted = request.conversion
                .map(option -> {
                    BsonArray indexes = new BsonArray(services.lookup().localIndexes(row, operation));
                    ShardCollection.checkUniqueKey(request.namespace, key, request.options, indexes);
                    return StoredGlobalIndex.convert(
                            request.namespace,
                            services.ids().objectId(),
                            indexes,
                            key,
                            option.zone(),
                            /* maintainAtOnce= */ false);
                })
                .orElse(List.of());
        List<StoredGlobalIndex> global = new ArrayList<>(converted);
        if (wantsUniqueIds(request) && row.needsIdIndex(key)) {
            global.add(uniqueIds.newIndex(row));
        }
        boolean done = services.changes()
                .makeWhole(
                        request.namespace,
                        row.uuid(),
                        new CollectionRow.Form(
                                request.layout
                                        .forSharding()
                                        .restrict(key, request.namespace, row.isTimeSeries(), !empty),
                                request.has(ShardingOption.UNIQUE),
                                false,
                                global,
                                request.conversion),
                        new Generation(
                                services.ids().objectId(), services.store().tick()),
                        owner);
        if (!done) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "'%s' has moved during the operation. Retry the operation.", request.namespace);
        }
        BsonDocument unusedRefreshed = services.shards()
                .call(
                        owner,
                        new RefreshPlacementRequest(request.namespace, false)
                                .toBson()
                                .append("comment", ShardCollection.changeEvent(row.uuid(), key, request.options)),
                        operation.deadline());
        // Chunks cannot migrate until the converted indexes are built.
        return converted.isEmpty() && empty ? chunks : List.of();
    }

    private List<ReshardPlan.Part> chunksOfMoved(Request request, ShardId owner) {
        if (group(request).isPresent()) {
            return List.of(); // It follows its leader.
        }
        List<ShardId> shards = eligibleShards(owner);
        List<Distribution.Home> homes = homes(request, shards);
        if (homes.isEmpty()) {
            // Each shard then gets adjacent chunks, which take one migration.
            homes = List.of(new Distribution.Home(
                    request.key.bounds().min(), request.key.bounds().max(), shards));
        }
        return Distribution.first(
                request.key,
                dividesZones(request) ? 1 : chunks(request, shards.size()),
                homes,
                request.has(ShardingOption.PRESPLIT_HASHED_ZONES),
                shards);
    }

    /** Whether the hashes of each zone are divided evenly among its shards, instead of into a given number of chunks. */
    private boolean dividesZones(Request request) {
        return request.key.isHashed(0)
                && request.numInitialChunks == 0
                && !zones.rows(request.namespace).isEmpty();
    }

    /** Where the zones that were made before want their ranges. */
    private List<Distribution.Home> homes(Request request, List<ShardId> shards) {
        List<BsonDocument> rows = zones.rows(request.namespace);
        if (request.has(ShardingOption.PRESPLIT_HASHED_ZONES) && rows.isEmpty()) {
            throw INVALID_OPTIONS.because(
                    "presplitHashedZones requires zones, but '%s' has none. Define them with sh.updateZoneKeyRange first.",
                    request.namespace);
        }
        List<Distribution.Home> homes = new ArrayList<>();
        try {
            homes.addAll(Zones.homes(request.key, rows, services.catalog().shards()));
        } catch (CommandException ofOtherKey) {
            if (ofOtherKey.code() != BAD_VALUE) {
                throw ofOtherKey;
            }
            throw INVALID_OPTIONS.because(
                    "A zone range of '%s' does not match shard key %s: %s. Remove it with "
                            + "sh.removeRangeFromZone, or shard by its fields.",
                    request.namespace, request.key, ofOtherKey.getMessage());
        }
        if (request.has(ShardingOption.PRESPLIT_HASHED_ZONES) && !request.key.isHashed(0)) {
            homes.forEach(home -> checkPresplit(request.key, home));
        }
        if (dividesZones(request)) {
            return EvenDistribution.of(request.key, 1, List.of(), Zones.byZone(rows, homes), shards).stream()
                    .map(part -> new Distribution.Home(part.min(), part.max(), List.of(part.shard())))
                    .toList();
        }
        return Collections.unmodifiableList(homes);
    }

    /** What lies above the first keys of a range is cut by their hashes only if all of them are in it. */
    private static void checkPresplit(ShardKey key, Distribution.Home home) {
        boolean fromHashed = false;
        boolean ends = false;
        for (int i = 0; i < key.fields().size(); i++) {
            String field = key.fields().get(i);
            fromHashed |= key.isHashed(i);
            if (fromHashed && home.min().get(field).getBsonType() != BsonType.MIN_KEY) {
                throw INVALID_OPTIONS.because(
                        "presplitHashedZones needs ranges that begin at MinKey in '%s', unlike %s", field, home.min());
            }
            ends |= !fromHashed && !home.min().get(field).equals(home.max().get(field));
        }
        if (!ends) {
            throw INVALID_OPTIONS.because(
                    "presplitHashedZones requires a field before the hashed field to differ between the zone "
                            + "bounds %s and %s",
                    home.min(), home.max());
        }
    }

    private static int chunks(Request request, int shards) {
        if (!request.key.isHashed(0)) {
            return 1;
        }
        long most = (long) InitialChunks.MAX_PER_SHARD * shards;
        if (request.numInitialChunks < 0 || request.numInitialChunks > most) {
            throw INVALID_OPTIONS.because(
                    "numInitialChunks must be 1 to %d with %d shards, not %d", most, shards, request.numInitialChunks);
        }
        return request.numInitialChunks == 0 ? shards : (int) request.numInitialChunks;
    }
}
