package io.ostraka.sharding.ddl;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.IdHash;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.sharding.catalog.ChunkRow;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.GlobalOption;
import io.ostraka.sharding.catalog.LayoutOption;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.catalog.StoredGlobalIndex;
import io.ostraka.sharding.lock.LockRequest;
import io.ostraka.sharding.protocol.DdlReplies.PrepareCollectionReply;
import io.ostraka.sharding.protocol.DdlRequests.CreateCollectionRequest;
import io.ostraka.sharding.protocol.DdlRequests.PrepareCollectionRequest;
import io.ostraka.sharding.protocol.DdlRequests.RefreshPlacementRequest;
import io.ostraka.sharding.protocol.ShardingOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.bson.types.ObjectId;

/**
 * {@code shardCollection}: begins to track a collection.
 *
 * <p><b>States.</b> {@code prepare}: the primary shard checks or makes collection and index, and blocks writes.
 * {@code participants}: the other shards that get chunks make the same collection. {@code commit}: the catalog takes
 * it. {@code release}: all of them learn what they own, and the primary lets writers go on (they start again with the
 * new placement). {@code abort}: the primary lets writers go on as before.
 *
 * <p><b>On abort.</b> Only in prepare and participants. Empty collections made on participants stay: they are taken
 * over, or dropped, by whoever shards or drops the collection next.
 */
public final class ShardCollection implements Coordinator {
    public static final String TYPE = "shardCollection";

    /**
     * Everything that is decided before the first step, so that each leader does the same.
     *
     * @param shards all that may get chunks, the primary first
     * @param chunks how many chunks a hashed collection that is empty begins with
     * @param homes where the ranges of zones must be, if it is empty
     * @param idSecret the secret of the ID index, if the collection is to get one where its key needs it
     */
    public record Request(
            Namespace namespace,
            ShardKey key,
            Set<ShardingOption> options,
            List<ShardId> shards,
            int chunks,
            List<Distribution.Home> homes,

            ObjectId epoch,
            BsonTimestamp timestamp,
            long wallMillis,
            Optional<GlobalOption> conversion,
            LayoutOption layout,
            Optional<UUID> idSecret) {
        public Request(
                Namespace namespace,
                ShardKey key,
                Set<ShardingOption> options,
                List<ShardId> shards,
                int chunks,
                List<Distribution.Home> homes,
                ObjectId epoch,
                BsonTimestamp timestamp,
                long wallMillis) {
            this(
                    namespace,
                    key,
                    options,
                    shards,
                    chunks,
                    homes,
                    epoch,
                    timestamp,
                    wallMillis,
                    Optional.empty(),
                    LayoutOption.DEFAULT,
                    Optional.empty());
        }

        public boolean has(ShardingOption option) {
            return options.contains(option);
        }

        BsonDocument toBson() {
            BsonDocument stored = new BsonDocument("ns", new BsonString(namespace.toString()))
                    .append("key", key.toBson())
                    .append("unique", BsonBoolean.valueOf(has(ShardingOption.UNIQUE)))
                    .append("implicitlyCreateIndex", BsonBoolean.valueOf(has(ShardingOption.IMPLICITLY_CREATE_INDEX)))
                    .append("enforceUniquenessCheck", BsonBoolean.valueOf(has(ShardingOption.ENFORCE_UNIQUENESS_CHECK)))
                    .append("simpleCollation", BsonBoolean.valueOf(has(ShardingOption.SIMPLE_COLLATION)))
                    .append("shards", ShardNames.toBson(shards))
                    .append("chunks", new BsonInt32(chunks))
                    .append(
                            "homes",
                            new BsonArray(homes.stream()
                                    .map(Distribution.Home::toBson)
                                    .toList()))
                    .append("presplit", BsonBoolean.valueOf(has(ShardingOption.PRESPLIT_HASHED_ZONES)))
                    .append("epoch", new BsonObjectId(epoch))
                    .append("timestamp", timestamp)
                    .append("at", new BsonDateTime(wallMillis))
                    .append(
                            GlobalOption.CONVERSION,
                            conversion.<BsonValue>map(GlobalOption::toBson).orElse(BsonBoolean.FALSE))
                    .append(LayoutOption.FIELD, new BsonString(layout.name()))
                    .append("unsplittable", BsonBoolean.valueOf(has(ShardingOption.UNSPLITTABLE)));
            idSecret.ifPresent(secret -> stored.put(IdHash.SECRET, new BsonBinary(secret)));
            return stored;
        }

        static Request of(BsonDocument stored) {
            List<ShardId> shards = ShardNames.of(stored.getArray("shards"));
            Set<ShardingOption> options = ShardingOption.enabled(Map.of(
                    ShardingOption.UNIQUE,
                    stored.getBoolean("unique").getValue(),
                    ShardingOption.IMPLICITLY_CREATE_INDEX,
                    stored.getBoolean("implicitlyCreateIndex").getValue(),
                    ShardingOption.ENFORCE_UNIQUENESS_CHECK,
                    stored.getBoolean("enforceUniquenessCheck").getValue(),
                    ShardingOption.SIMPLE_COLLATION,
                    stored.getBoolean("simpleCollation").getValue(),
                    ShardingOption.PRESPLIT_HASHED_ZONES,
                    stored.getBoolean("presplit", BsonBoolean.FALSE).getValue(),
                    ShardingOption.UNSPLITTABLE,
                    stored.getBoolean("unsplittable", BsonBoolean.FALSE).getValue()));
            return new Request(
                    Namespace.parse(stored.getString("ns").getValue()),
                    ShardKey.of(stored.getDocument("key")),
                    options,
                    shards,
                    stored.getInt32("chunks").getValue(),
                    stored.getArray("homes", new BsonArray()).stream()
                            .map(home -> Distribution.Home.of(home.asDocument()))
                            .toList(),
                    stored.getObjectId("epoch").getValue(),
                    stored.getTimestamp("timestamp"),
                    stored.getDateTime("at").getValue(),
                    GlobalOption.parse(stored, GlobalOption.CONVERSION),
                    LayoutOption.valueOf(
                            stored.getString(LayoutOption.FIELD, new BsonString(LayoutOption.DEFAULT.name()))
                                    .getValue()),
                    Optional.ofNullable(stored.getBinary(IdHash.SECRET, null)).map(BsonBinary::asUuid));
        }
    }

    private enum State {
        NEW,
        PREPARE,
        PARTICIPANTS,
        COMMIT,
        RELEASE,
        ABORT,
        DONE
    }

    private final Request request;
    private State state;
    /** The primary shard's {@link PrepareCollectionReply}; empty before it has replied. */
    private BsonDocument prepared;
    /** Why it was stopped, as a reply. */
    private BsonDocument error;

    public ShardCollection(Request request) {
        this(request, State.NEW, new BsonDocument(), new BsonDocument());
    }

    private ShardCollection(Request request, State state, BsonDocument prepared, BsonDocument error) {
        this.request = request;
        this.state = state;
        this.prepared = prepared;
        this.error = error;
    }

    /** Reads {@link #toBson}. */
    public static ShardCollection of(BsonDocument stored) {
        return new ShardCollection(
                Request.of(stored.getDocument("request")),
                State.valueOf(stored.getString("state").getValue()),
                stored.getDocument("prepared"),
                stored.getDocument("error"));
    }

    @Override
    public BsonDocument id() {
        return Coordinator.id(TYPE, request.namespace.toString());
    }

    @Override
    public LockRequest locks() {
        return LockRequest.shardCollection(request.namespace, candidates());
    }

    @Override
    public BsonDocument request() {
        BsonDocument asked = request.toBson();
        for (String chosenHere : List.of("epoch", "timestamp", "at", "shards", "homes", IdHash.SECRET)) {
            asked.remove(chosenHere);
        }
        return asked;
    }

    @Override
    public BsonDocument toBson() {
        return new BsonDocument("_id", id())
                .append("request", request.toBson())
                .append("state", new BsonString(state.name()))
                .append("prepared", prepared)
                .append("error", error);
    }

    @Override
    public boolean isDone() {
        return state == State.DONE;
    }

    @Override
    public BsonDocument result() {
        if (!error.isEmpty()) {
            throw CommandException.fromReply(error);
        }
        return new BsonDocument("collectionsharded", new BsonString(request.namespace.toString()));
    }

    @Override
    public List<Effect> on(Event event) {
        return switch (event) {
            case Event.Started _ when state == State.NEW -> become(State.PREPARE);
            case Event.Resumed _ -> effects();
            case Event.Replied(var _, var replies)
            when state == State.PREPARE -> {
                prepared = replies.get(primary()).clone();
                if (request.has(ShardingOption.PRESPLIT_HASHED_ZONES)
                        && !prepared().empty()) {
                    error = INVALID_OPTIONS
                            .because(
                                    "presplitHashedZones requires an empty collection, but '%s' has documents",
                                    request.namespace)
                            .toReply();
                    yield become(State.ABORT);
                }
                try {
                    if (request.conversion.isPresent()) {
                        checkUniqueKey(
                                request.namespace,
                                request.key,
                                request.options,
                                prepared().indexes());
                    }
                    var _ = converted();
                    var _ = storedKey();
                } catch (CommandException unsupported) {
                    error = unsupported.toReply();
                    yield become(State.ABORT);
                }
                yield become(participants().isEmpty() ? State.COMMIT : State.PARTICIPANTS);
            }
            case Event.Replied _ when state == State.PARTICIPANTS -> become(State.COMMIT);
            case Event.Committed _ when state == State.COMMIT -> become(State.RELEASE);
            case Event.Replied _ when state == State.RELEASE || state == State.ABORT -> become(State.DONE);
            case Event.Refused(var _, var refusal)
            when state == State.PREPARE || state == State.PARTICIPANTS || state == State.COMMIT -> {
                // A refused commit has changed nothing: the catalog takes all or nothing.
                error = refusal.toReply();
                yield become(State.ABORT);
            }
            case Event.Started _,
                    Event.Replied _,
                    Event.Committed _,
                    Event.Watched _,
                    Event.Planned _,
                    Event.Returned _,
                    Event.Refused _ -> List.of();
        };
    }

    private List<Effect> become(State next) {
        state = next;
        return effects();
    }

    private ShardId primary() {
        return request.shards.getFirst();
    }

    private PrepareCollectionReply prepared() {
        return PrepareCollectionReply.parse(prepared);
    }

    /** Shards beside the primary that get chunks: only of a collection without documents do they. */
    private List<ShardId> participants() {
        Set<ShardId> owners = parts().stream().map(ReshardPlan.Part::shard).collect(Collectors.toSet());
        return candidates().stream().skip(1).filter(owners::contains).toList();
    }

    /** A dedicated shard is not among the request's shards, but can be the home of a range. */
    private List<ShardId> candidates() {
        return Stream.concat(request.shards.stream(), request.homes.stream().flatMap(home -> home.shards().stream()))
                .distinct()
                .toList();
    }

    private List<ReshardPlan.Part> parts() {
        return prepared().empty()
                ? Distribution.first(
                        request.key,
                        request.chunks,
                        request.homes,
                        request.has(ShardingOption.PRESPLIT_HASHED_ZONES),
                        request.shards)
                : Distribution.first(request.key, 1, List.of(), false, request.shards);
    }

    private List<Effect> effects() {
        return switch (state) {
            case NEW, DONE -> List.of();
            case PREPARE -> List.of(new Effect.Call("prepare", Map.of(primary(), prepareCommand())));
            case PARTICIPANTS -> {
                // Shards adopt the layout after the commit, so an abort leaves none behind.
                Map<ShardId, BsonDocument> commands = new HashMap<>();
                for (ShardId shard : participants()) {
                    commands.put(
                            shard,
                            new CreateCollectionRequest(
                                            request.namespace,
                                            uuid(),
                                            prepared().options(),
                                            prepared().indexes(),
                                            Optional.of(request.key.withLayoutFields(0)))
                                    .toBson());
                }
                yield List.of(new Effect.Call("participants", commands));
            }
            case COMMIT -> List.of(new Effect.Track("commit", primary(), row(), chunks(), details()));
            case RELEASE -> List.of(new Effect.Call("release", releasesWithEvent()));
            case ABORT -> List.of(new Effect.Call("abort", releases()));
        };
    }

    /** To whoever has blocked its writers, or may have. */
    private Map<ShardId, BsonDocument> releases() {
        Map<ShardId, BsonDocument> commands = new HashMap<>();
        commands.put(primary(), release());
        if (!prepared.isEmpty()) {
            participants().forEach(shard -> commands.put(shard, release()));
        }
        return commands;
    }

    private BsonDocument release() {
        return new RefreshPlacementRequest(request.namespace, true).toBson();
    }

    private BsonDocument prepareCommand() {
        return new PrepareCollectionRequest(request.namespace, request.key, request.options).toBson();
    }

    private UUID uuid() {
        return prepared().uuid();
    }

    private ShardKey storedKey() {
        return request.layout.restrict(
                request.key,
                request.namespace,
                prepared().options().containsKey("timeseries"),
                !prepared().empty());
    }

    private CollectionRow row() {
        Generation generation = new Generation(request.epoch, request.timestamp);
        CollectionRow row = CollectionRow.create(
                request.namespace,
                uuid(),
                storedKey(),
                request.has(ShardingOption.UNIQUE),
                generation,
                request.wallMillis);
        BsonDocument options = prepared().options();
        if (options.isDocument("collation")) {
            row = row.collated(options.getDocument("collation"));
        }
        if (options.isDocument("timeseries")) {
            row = row.withTimeSeries(options.getDocument("timeseries"));
        }
        List<StoredGlobalIndex> global = new ArrayList<>(converted());
        if (request.idSecret.isPresent() && row.needsIdIndex(request.key)) {
            global.add(StoredGlobalIndex.ofIds(
                    row, request.epoch, request.idSecret.get(), !prepared().hasChosenIds()));
        }
        StoredGlobalIndex.putInto(row.document(), global);
        GlobalOption.putSetting(row.document(), request.conversion);
        return request.has(ShardingOption.UNSPLITTABLE) ? row.unsplittable() : row;
    }

    /** With {@code globalUniqueIndexes} the shard checks no unique indexes, so a unique shard key may still lack one. */
    public static void checkUniqueKey(
            Namespace namespace, ShardKey key, Set<ShardingOption> options, BsonArray indexes) {
        if (options.contains(ShardingOption.UNIQUE)
                && !key.fields().equals(List.of("_id"))
                && indexes.stream()
                        .map(spec -> IndexDefinition.parse(RawDocument.of(spec.asDocument())))
                        .noneMatch(index -> index.unique()
                                && index.supports(key)
                                && index.fields().size() == key.size())) {
            throw INVALID_OPTIONS.because(
                    "Cannot shard '%s' by the unique key %s: its index on that key is not unique", namespace, key);
        }
    }

    /** Existing documents stay in one chunk, under their local unique indexes, until these are built. */
    private List<StoredGlobalIndex> converted() {
        return request.conversion
                .map(option -> StoredGlobalIndex.convert(
                        request.namespace,
                        request.epoch,
                        prepared().indexes(),
                        request.key,
                        option.zone(),
                        /* maintainAtOnce= */ !participants().isEmpty()))
                .orElse(List.of());
    }

    private List<ChunkRow> chunks() {
        return InitialChunks.rows(uuid(), new Generation(request.epoch, request.timestamp), request.key, parts());
    }

    private BsonDocument details() {
        return new BsonDocument("shardKey", request.key.describe())
                .append("numChunks", new BsonInt32(parts().size()))
                .append("primary", new BsonString(primary().name()));
    }

    /** Asks the primary shard to log the change event. It travels as a comment. */
    private Map<ShardId, BsonDocument> releasesWithEvent() {
        Map<ShardId, BsonDocument> commands = releases();
        if (!request.has(ShardingOption.UNSPLITTABLE)) {
            commands.get(primary()).append("comment", changeEvent(uuid(), request.key, request.options));
        }
        return commands;
    }

    /** Returns the comment that makes a shard log the change event when it refreshes its placement. */
    public static BsonDocument changeEvent(UUID uuid, ShardKey key, Set<ShardingOption> options) {
        BsonDocument description = new BsonDocument("shardKey", key.pattern())
                .append("unique", BsonBoolean.valueOf(options.contains(ShardingOption.UNIQUE)))
                .append(
                        "presplitHashedZones",
                        BsonBoolean.valueOf(options.contains(ShardingOption.PRESPLIT_HASHED_ZONES)))
                .append("capped", BsonBoolean.FALSE);
        return new BsonDocument(TYPE, description).append("collectionUUID", new BsonBinary(uuid));
    }
}
