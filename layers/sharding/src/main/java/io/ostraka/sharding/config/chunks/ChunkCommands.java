package io.ostraka.sharding.config.chunks;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.CANNOT_SPLIT;
import static io.ostraka.core.error.ErrorCode.CLEAR_JUMBO_FIND_WITHOUT_KEY;
import static io.ostraka.core.error.ErrorCode.CLEAR_JUMBO_NO_SUCH_CHUNK;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.MOVE_CHUNK_FIND_WITHOUT_KEY;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_SHARDED;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.ChunkRow;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ColocationGroup;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.protocol.ChunkRequests.SplitPointsRequest;
import io.ostraka.sharding.protocol.Replies.SplitPointsReply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonValue;

/**
 * Splitting, merging and moving chunks by hand.
 *
 * <pre>
 * { split: "db.coll", find: {key} | bounds: [lo, hi] | middle: {key} }     →  { }
 * { mergeChunks: "db.coll", bounds: [lo, hi] }                             →  { }
 * { moveChunk: "db.coll", find: {key} | bounds: [lo, hi], to: shard, ... } →  { millis }
 * { moveRange: "db.coll", toShard: shard, min: {key}?, max: {key}? , ... } →  { }
 * { clearJumboFlag: "db.coll", find: {key} | bounds: [lo, hi] }            →  { }
 * </pre>
 *
 * {@code find} and {@code bounds} split a chunk at its median by size; {@code middle} splits it there. A range that is moved and has one
 * bound ends where its chunk does, or where it holds as much as a chunk may.
 */
public final class ChunkCommands {
    private final ConfigServices services;
    private final ChunkMigrations moves;

    public ChunkCommands(ConfigServices services, ChunkMigrations moves) {
        this.services = services;
        this.moves = moves;
    }

    /** Which chunk a user means. */
    private record Target(Optional<BsonDocument> find, List<BsonDocument> bounds) {
        static Target of(Fields fields) {
            List<BsonDocument> bounds = new ArrayList<>();
            for (BsonValue bound : fields.array("bounds")) {
                if (!bound.isDocument()) {
                    throw BAD_VALUE.because("bounds must be two documents, as in [{x: 1}, {x: 9}]");
                }
                bounds.add(bound.asDocument());
            }
            if (!bounds.isEmpty() && bounds.size() != 2) {
                throw BAD_VALUE.because("bounds must be two documents, as in [{x: 1}, {x: 9}]");
            }
            return new Target(fields.document("find").map(RawDocument::toBson), bounds);
        }

        int given() {
            return (find.isPresent() ? 1 : 0) + (bounds.isEmpty() ? 0 : 1);
        }
    }

    private record SplitRequest(Namespace namespace, Target target, Optional<BsonDocument> middle) {}

    private record MoveRequest(Namespace namespace, Target target, ShardId to, boolean waitForDelete) {}

    private record RangeRequest(
            Namespace namespace,
            ShardId to,
            Optional<BsonDocument> min,
            Optional<BsonDocument> max,
            boolean waitForDelete) {}

    private record MergeRequest(Namespace namespace, Target target) {}

    public List<Command<?>> all() {
        return List.of(
                ShardingSpecs.SPLIT
                        .forwarded()
                        .withParser(ChunkCommands::splitRequest)
                        .handle(this::split),
                ShardingSpecs.MERGE_CHUNKS
                        .forwarded()
                        .withParser(fields -> new MergeRequest(Namespace.parse(fields.ownString()), Target.of(fields)))
                        .handle(this::merge),
                ShardingSpecs.CLEAR_JUMBO_FLAG
                        .forwarded()
                        .withParser(fields -> new MergeRequest(Namespace.parse(fields.ownString()), Target.of(fields)))
                        .handle(this::clearJumbo),
                ShardingSpecs.MOVE_CHUNK
                        .forwarded()
                        .withParser(ChunkCommands::moveRequest)
                        .handle(this::moveChunk),
                ShardingSpecs.MOVE_RANGE
                        .forwarded()
                        .withParser(ChunkCommands::rangeRequest)
                        .handle(this::moveRange));
    }

    private static SplitRequest splitRequest(Fields fields) {
        IgnoredOptions.accept(fields, "force");
        SplitRequest request = new SplitRequest(
                Namespace.parse(fields.ownString()),
                Target.of(fields),
                fields.document("middle").map(RawDocument::toBson));
        if (request.target.given() + (request.middle.isPresent() ? 1 : 0) != 1) {
            throw BAD_VALUE.because("split needs exactly one of find, bounds and middle");
        }
        return request;
    }

    private static MoveRequest moveRequest(Fields fields) {
        MoveRequest request = new MoveRequest(
                Namespace.parse(fields.ownString()),
                Target.of(fields),
                new ShardId(fields.requiredString("to")),
                fields.bool("waitForDelete", false) || fields.bool("_waitForDelete", false));
        // Accepted as MongoDB does: moves here are of no bounded size, and always as safe as a majority.
        for (String accepted : List.of("forceJumbo", "secondaryThrottle", "_secondaryThrottle", "maxChunkSizeBytes")) {
            fields.value(accepted);
        }
        if (request.target.given() != 1) {
            throw ErrorCode.INVALID_OPTIONS.because("moveChunk needs exactly one of find and bounds");
        }
        return request;
    }

    private static RangeRequest rangeRequest(Fields fields) {
        RangeRequest request = new RangeRequest(
                Namespace.parse(fields.ownString()),
                new ShardId(fields.requiredString("toShard")),
                fields.document("min").map(RawDocument::toBson),
                fields.document("max").map(RawDocument::toBson),
                fields.bool("waitForDelete", false));
        for (String accepted : List.of("forceJumbo", "secondaryThrottle")) {
            fields.value(accepted);
        }
        if (request.min.isEmpty() && request.max.isEmpty()) {
            throw ErrorCode.INVALID_OPTIONS.because("moveRange needs min, max or both");
        }
        return request;
    }

    private ShardKey key(Namespace namespace) {
        return collection(namespace).key();
    }

    private CollectionRow collection(Namespace namespace) {
        return services.catalog().collection(namespace).orElseThrow(() -> notSharded(namespace));
    }

    private static CommandException notSharded(Namespace namespace) {
        return NAMESPACE_NOT_SHARDED.because(
                "Collection '%s' is not sharded; shard it with sh.shardCollection(\"%s\", key)", namespace, namespace);
    }

    private ChunkRow chunk(Namespace namespace, Target target, ErrorCode withoutKey) {
        CollectionRow collection = collection(namespace);
        ShardKey key = collection.key();
        if (target.find.isPresent()) {
            byte[] at = key.keyOfFind(RawDocument.of(target.find.get()))
                    .orElseThrow(() -> collection.isUnsplittable()
                            ? notSharded(namespace)
                            : withoutKey.because(
                                    "find %s must have all fields of the shard key %s", target.find.get(), key));
            return holding(namespace, at);
        }
        byte[] min = key.bounds().encode(target.bounds.get(0));
        byte[] max = key.bounds().encode(target.bounds.get(1));
        ChunkRow row = holding(namespace, min);
        if (!Arrays.equals(row.range().min(), min) || !Arrays.equals(row.range().max(), max)) {
            throw (withoutKey == CLEAR_JUMBO_FIND_WITHOUT_KEY ? CLEAR_JUMBO_NO_SUCH_CHUNK : BAD_VALUE)
                    .because(
                            "'%s' has no chunk with bounds %s and %s; the chunk at that position spans %s to %s",
                            namespace, target.bounds.get(0), target.bounds.get(1), row.min(), row.max());
        }
        return row;
    }

    /** @throws io.ostraka.core.error.CommandException 2 for the upper end of all keys, at which no chunk begins */
    private ChunkRow holding(Namespace namespace, byte[] key) {
        if (Arrays.equals(key, key(namespace).highest())) {
            throw BAD_VALUE.because(
                    "No chunk of '%s' contains MaxKey in all shard key fields: it is the exclusive upper "
                            + "bound of the last chunk",
                    namespace);
        }
        return services.catalog()
                .chunk(namespace, key)
                .orElseThrow(() -> NAMESPACE_NOT_SHARDED.because("Collection '%s' is not sharded", namespace));
    }

    /** The chunk that holds the keys right below a bound. */
    private ChunkRow below(Namespace namespace, byte[] bound) {
        return services.catalog()
                .table(namespace)
                .map(table -> table.chunkBelow(bound))
                .flatMap(chunk ->
                        services.catalog().chunk(namespace, chunk.range().min()))
                .orElseThrow(() -> NAMESPACE_NOT_SHARDED.because("Collection '%s' is not sharded", namespace));
    }

    private BsonDocument split(SplitRequest request, Operation operation) {
        ShardKey key = key(request.namespace);
        if (request.middle.isPresent()) {
            BsonDocument middle = bound(key, request.middle.get());
            byte[] at = key.bounds().encode(middle);
            if (Arrays.equals(at, key.highest())
                    || Arrays.equals(holding(request.namespace, at).range().min(), at)) {
                // MongoDB sends no code here, so programs match on its phrase.
                throw CANNOT_SPLIT.because(
                        "new split key %s is a boundary key of existing chunk of '%s'", middle, request.namespace);
            }
            services.splits().split(request.namespace, Optional.empty(), List.of(middle));
            ColocationGroup.of(services.catalog(), request.namespace)
                    .ifPresent(new Colocation(services, moves)::shareSplits);
            return new BsonDocument();
        }
        ChunkRow row = chunk(request.namespace, request.target, BAD_VALUE);
        BsonDocument asked = SplitPointsRequest.median(request.namespace, row.min(), row.max())
                .toBson();
        List<BsonDocument> points = SplitPointsReply.parse(
                        services.shards().call(row.shard(), asked, operation.deadline()))
                .points();
        if (points.isEmpty()) {
            throw CANNOT_SPLIT.because(
                    "the chunk from %s to %s of '%s' cannot be split: it holds fewer than two key values",
                    row.min(), row.max(), request.namespace);
        }
        services.splits()
                .split(
                        request.namespace,
                        Optional.empty(),
                        List.of(points.get(0).asDocument()));
        return new BsonDocument();
    }

    /** A bound as a user writes it: dotted or in order, all fields. */
    private static BsonDocument bound(ShardKey key, BsonDocument given) {
        BsonDocument bound = new BsonDocument();
        for (String field : key.fields()) {
            if (!given.containsKey(field)) {
                throw BAD_VALUE.because("%s must have all fields of the shard key %s", given, key);
            }
            bound.put(field, given.get(field));
        }
        if (bound.size() != given.size()) {
            throw BAD_VALUE.because("%s has fields that are not in the shard key %s", given, key);
        }
        return key.bounds().complete(bound);
    }

    private BsonDocument merge(MergeRequest request, Operation operation) {
        if (request.target.bounds.isEmpty()) {
            throw BAD_VALUE.because("mergeChunks needs bounds: [lower, upper]");
        }
        key(request.namespace);
        services.splits().merge(request.namespace, request.target.bounds.get(0), request.target.bounds.get(1));
        return new BsonDocument();
    }

    private BsonDocument clearJumbo(MergeRequest request, Operation operation) {
        if (request.target.given() != 1) {
            throw INVALID_OPTIONS.because("clearJumboFlag needs exactly one of find and bounds");
        }
        ChunkRow row = chunk(request.namespace, request.target, CLEAR_JUMBO_FIND_WITHOUT_KEY);
        services.splits().markJumbo(request.namespace, row.min(), false);
        return new BsonDocument();
    }

    private BsonDocument moveChunk(MoveRequest request, Operation operation) {
        long started = services.clock().nanos();
        ChunkRow row = chunk(request.namespace, request.target, MOVE_CHUNK_FIND_WITHOUT_KEY);
        ShardId to = recipient(row, request.to);
        new Colocation(services, moves)
                .move(request.namespace, row.min(), row.max(), to, request.waitForDelete, operation);
        return new BsonDocument("millis", new BsonInt64((services.clock().nanos() - started) / 1_000_000));
    }

    /** The bound that leaves about as much in a range as a chunk may hold; none where it holds no more. */
    private Optional<BsonDocument> chunkful(
            Namespace namespace,
            ChunkRow row,
            BsonDocument min,
            BsonDocument max,
            boolean fromTop,
            Operation operation) {
        long bytes = services.settings()
                .chunkBytes(services.catalog()
                        .collection(namespace)
                        .orElseThrow(() -> NAMESPACE_NOT_SHARDED.because("Collection '%s' is not sharded", namespace)));
        BsonDocument asked = new SplitPointsRequest(namespace, min, max, bytes, fromTop).toBson();
        return SplitPointsReply.parse(services.shards().call(row.shard(), asked, operation.deadline()))
                .points()
                .stream()
                .findFirst();
    }

    private BsonDocument moveRange(RangeRequest request, Operation operation) {
        ShardKey key = key(request.namespace);
        ChunkRow row = request.min.isPresent()
                ? holding(request.namespace, key.bounds().encode(bound(key, request.min.get())))
                : below(request.namespace, key.bounds().encode(bound(key, request.max.orElseThrow())));
        BsonDocument min = request.min.map(bound -> bound(key, bound)).orElse(row.min());
        BsonDocument max = request.max.map(bound -> bound(key, bound)).orElse(row.max());
        if (request.min.isEmpty()) {
            min = chunkful(request.namespace, row, min, max, true, operation).orElse(min);
        } else if (request.max.isEmpty()) {
            max = chunkful(request.namespace, row, min, max, false, operation).orElse(max);
        }
        ShardId to = recipient(row, request.to);
        new Colocation(services, moves).move(request.namespace, min, max, to, request.waitForDelete, operation);
        return new BsonDocument();
    }

    private ShardId recipient(ChunkRow chunk, ShardId given) {
        ShardId to = services.catalog().resolve(given);
        if (!chunk.shard().equals(to)) {
            services.catalog().shard(to).checkNotDraining();
        }
        return to;
    }
}
