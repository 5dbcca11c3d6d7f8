package io.ostraka.node.command.statistics;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Clock;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.view.Snapshot;
import java.util.Arrays;
import java.util.Optional;

/**
 * {@code dataSize}: bytes and documents of a collection, or of a range of a key.
 *
 * <pre>
 * { dataSize: "db.coll", keyPattern?, min?, max?, estimate?, maxSize?, maxObjects? }
 *   →  { estimate, size, numObjects, maxReached?, millis }
 * </pre>
 *
 * With {@code estimate} documents count with the average size and are not read.
 */
public final class DataSizeCommand extends DeclaredCommand<DataSizeCommand.Request> {
    record Request(
            Namespace namespace,
            Optional<RawDocument> keyPattern,
            Optional<RawDocument> min,
            Optional<RawDocument> max,
            boolean estimate,
            long maxSize,
            long maxObjects) {}

    private final Clock clock;
    private final SnapshotOpener reading;

    public DataSizeCommand(SnapshotOpener reading, Clock clock) {
        super(DiagnosticSpecs.DATA_SIZE.withParser(DataSizeCommand::parseRequest));
        this.reading = reading;
        this.clock = clock;
    }

    private static Request parseRequest(Fields fields) {
        Request request = new Request(
                Namespace.parse(fields.ownString()),
                fields.document("keyPattern"),
                fields.document("min").filter(bound -> !bound.isEmpty()),
                fields.document("max").filter(bound -> !bound.isEmpty()),
                fields.bool("estimate", false),
                fields.countLong("maxSize").orElse(0),
                fields.countLong("maxObjects").orElse(0));
        if (request.min.isPresent() != request.max.isPresent()) {
            throw BAD_VALUE.because("only one of min or max specified");
        }
        return request;
    }

    @Override
    public RawDocument run(Request request, Operation operation) {
        long started = clock.nanos();
        try (SnapshotOpener.Opened opened = reading.open(operation, request.namespace())) {
            Sum sum = new Sum(request);
            opened.collection().ifPresent(entry -> sum.add(opened.snapshot(), entry, operation));
            RawBuilder reply = new RawBuilder()
                    .put("estimate", request.estimate())
                    .put("size", sum.bytes)
                    .put("numObjects", sum.documents);
            if (sum.reached) {
                reply.put("maxReached", true);
            }
            return reply.put("millis", (clock.nanos() - started) / 1_000_000).build();
        }
    }

    private static final class Sum {
        private final Request request;
        private long bytes;
        private long documents;
        private boolean reached;

        Sum(Request request) {
            this.request = request;
        }

        void add(Snapshot snapshot, ReadableCollection collection, Operation operation) {
            Totals totals = snapshot.totals(collection);
            if (request.min.isEmpty()) {
                bytes = totals.ownedBytes();
                documents = totals.owned();
                return;
            }
            RawDocument pattern = request.keyPattern.orElseGet(() -> pattern(request.min.get()));
            ShardKey key = collection.resolveKey(ShardKey.parse(pattern.toBson()));
            byte[] low =
                    key.bounds().encode(key.bounds().complete(request.min.get().toBson()));
            byte[] high =
                    key.bounds().encode(key.bounds().complete(request.max.get().toBson()));
            if (Arrays.compareUnsigned(low, high) >= 0) {
                return;
            }
            long average = totals.documents() == 0 ? 0 : totals.bytes() / totals.documents();
            try (RecordCursor records = snapshot.stored(collection)
                    .requireShardKeyIndex(key)
                    .scan(new KeyRange(low, high), Optional.empty())) {
                while (!reached && records.next()) {
                    operation.checkAlive();
                    add(collection, records, average);
                }
            }
        }

        private void add(ReadableCollection collection, RecordCursor records, long average) {
            if (request.estimate) {
                bytes += average;
            } else {
                RawDocument document = records.document();
                if (!Snapshot.owns(collection, document)) {
                    return;
                }
                bytes += document.size();
            }
            documents++;
            reached = request.maxSize > 0 && bytes > request.maxSize
                    || request.maxObjects > 0 && documents > request.maxObjects;
        }

        private static RawDocument pattern(RawDocument bound) {
            RawBuilder pattern = new RawBuilder();
            var cursor = bound.cursor();
            while (cursor.next()) {
                pattern.put(cursor.name(), 1);
            }
            return pattern.build();
        }
    }
}
