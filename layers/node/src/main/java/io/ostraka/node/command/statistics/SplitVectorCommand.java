package io.ostraka.node.command.statistics;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.layout.ShardKeyIndex;
import io.ostraka.node.view.Snapshot;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;

/**
 * Implements {@code splitVector}.
 *
 * <pre>
 * { splitVector: "db.coll", keyPattern, min?, max?, maxChunkSizeBytes | maxChunkSize | force: true, maxSplitPoints? }
 *   →  { splitKeys: [ { key: value, … }, … ] }
 * </pre>
 *
 * Chunks are about half the given size, estimated from the average document size. {@code force} returns the median
 * key. Equal keys are never split. The result ends with the last key that fits into one reply.
 */
public final class SplitVectorCommand extends DeclaredCommand<SplitVectorCommand.Request> {
    /** The type and name that precede a key in the reply, at most. */
    private static final int ELEMENT_BYTES = 9;

    record Request(
            Namespace namespace,
            RawDocument keyPattern,
            Optional<RawDocument> min,
            Optional<RawDocument> max,
            long maxBytes,
            boolean force,
            long maxPoints,
            long maxDocuments) {}

    private final SnapshotOpener reading;

    public SplitVectorCommand(SnapshotOpener reading) {
        super(ShardingSpecs.SPLIT_VECTOR.withParser(SplitVectorCommand::parseRequest));
        this.reading = reading;
    }

    private static Request parseRequest(Fields fields) {
        long bytes = fields.countLong("maxChunkSizeBytes")
                .orElse(fields.countLong("maxChunkSize").orElse(0) << 20);
        boolean force = fields.bool("force", false);

        if (bytes <= 0 && !force) {
            throw INVALID_OPTIONS.because("need to specify the desired max chunk size");
        }
        return new Request(
                Namespace.parse(fields.ownString()),
                fields.requiredDocument("keyPattern"),
                fields.document("min").filter(bound -> !bound.isEmpty()),
                fields.document("max").filter(bound -> !bound.isEmpty()),
                bytes,
                force,
                fields.countLong("maxSplitPoints").orElse(0),
                fields.countLong("maxChunkObjects").orElse(0));
    }

    @Override
    public RawDocument run(Request request, Operation operation) {
        try (SnapshotOpener.Opened opened = reading.open(operation, request.namespace())) {
            ReadableCollection entry = opened.collection()
                    .orElseThrow(() -> NAMESPACE_NOT_FOUND.because("ns not found: %s", request.namespace()));
            RawBuilder reply = new RawBuilder().openArray("splitKeys");
            int at = 0;
            for (RawDocument key : keys(request, opened.snapshot(), entry, operation)) {
                reply.put(Integer.toString(at++), key);
            }
            return reply.close().build();
        }
    }

    private static List<RawDocument> keys(
            Request request, Snapshot snapshot, ReadableCollection entry, Operation operation) {
        ShardKey key = entry.resolveKey(ShardKey.parse(request.keyPattern().toBson()));
        byte[] low = request.min()
                .map(bound -> key.bounds().encode(key.bounds().complete(bound.toBson())))
                .orElse(key.lowest());
        byte[] high = request.max()
                .map(bound -> key.bounds().encode(key.bounds().complete(bound.toBson())))
                .orElse(key.highest());
        if (Arrays.compareUnsigned(low, high) >= 0) {
            return List.of();
        }
        KeyRange range = new KeyRange(low, high);
        ShardKeyIndex index = snapshot.stored(entry).requireShardKeyIndex(key);
        if (request.force()) {
            long all = 0;
            try (RecordCursor records = index.scan(range, Optional.empty())) {
                while (records.next()) {
                    operation.checkAlive();
                    all++;
                }
            }
            return every(Math.max(1, all / 2), 1, index, key, range, operation);
        }
        Totals totals = snapshot.totals(entry);
        long average = totals.documents() == 0 ? 1 : Math.max(1, totals.bytes() / totals.documents());
        long each = Math.max(1, request.maxBytes() / (2 * average));
        if (request.maxDocuments() > 0) {
            each = Math.min(each, request.maxDocuments());
        }
        long points = request.maxPoints() == 0 ? Long.MAX_VALUE : request.maxPoints();
        return every(each, points, index, key, range, operation);
    }

    /** Returns keys at a fixed interval of documents, without repeats. */
    private static List<RawDocument> every(
            long each, long maxPoints, ShardKeyIndex index, ShardKey key, KeyRange range, Operation operation) {
        List<RawDocument> points = new ArrayList<>();
        BsonDocument last = null;
        long count = 0;
        int bytes = 0;
        try (RecordCursor records = index.scan(range, Optional.empty())) {
            while (points.size() < maxPoints && records.next()) {
                operation.checkAlive();
                BsonDocument bound = count == 0 || count >= each ? index.boundAt(records) : null;
                if (last == null) {
                    last = bound;
                }
                if (count >= each
                        && !Arrays.equals(
                                key.bounds().encode(bound), key.bounds().encode(last))) {
                    RawDocument point = RawDocument.of(bound).compact();
                    bytes += point.size() + ELEMENT_BYTES;
                    if (bytes > BatchReply.MAX_BYTES && !points.isEmpty()) {
                        break;
                    }
                    operation.memory().holdReply(bytes);
                    points.add(point);
                    last = bound;
                    count = 0;
                }
                count++;
            }
        }
        return points;
    }
}
