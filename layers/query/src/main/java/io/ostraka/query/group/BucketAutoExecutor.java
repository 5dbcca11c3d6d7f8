package io.ostraka.query.group;

import static io.ostraka.core.error.ErrorCode.GRANULARITY_NAN;
import static io.ostraka.core.error.ErrorCode.GRANULARITY_NEEDS_NUMBERS;
import static io.ostraka.core.error.ErrorCode.GRANULARITY_NEGATIVE;
import static java.util.Objects.requireNonNull;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.key.KeyString;
import io.ostraka.query.accumulator.Accumulator;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Slots;
import io.ostraka.query.sort.BoundedSort;
import io.ostraka.query.sort.SpillForm;
import io.ostraka.query.stage.BlockingStage;
import io.ostraka.query.stage.Granularity;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.Values;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Runs {@code $bucketAuto}. Equal values share a bucket, so there may be fewer buckets than requested. */
@NullMarked
public final class BucketAutoExecutor implements BlockingStage {
    private record Item(BsonValue by, long position, RawDocument document) {}

    private final Stage.BucketAuto stage;
    private final RunContext context;
    private final BoundedSort<Item> sort;
    private final Slots slots = new Slots();
    private final AccumulatedFields fields;

    public BucketAutoExecutor(Stage.BucketAuto stage, RunContext context) {
        this.stage = stage;
        this.context = context;
        this.fields = new AccumulatedFields(stage.output(), slots, context);
        this.sort = new BoundedSort<>(0, ItemForm.INSTANCE, context);
    }

    public Iterator<RawDocument> run(DocumentStream input) {
        long[] count = new long[1];
        Evaluator groupBy = new Evaluator(stage.by(), context);
        BlockingStage.forEach(input, context, document -> {
            BsonValue value = groupBy.evaluate(document);
            BsonValue by = Values.isMissing(value) ? BsonNull.VALUE : value;
            if (stage.granularity().isPresent()) {
                checkRoundable(by);
            }
            KeyString key = context.collation().key(by);
            sort.add(key, new Item(by, count[0], document), document.sizeWithMetadata() + key.bytes().length);
            count[0]++;
        });
        return new Buckets(sort.inOrder(), Math.max(1, Math.round((double) count[0] / stage.count())));
    }

    @Override
    public void close() {
        sort.close();
    }

    /** Builds buckets from consecutive documents. */
    private final class Buckets implements Iterator<RawDocument> {
        private final Iterator<Item> items;
        private final long size;
        private @Nullable Item next;
        private int made;
        private @Nullable BsonValue min;

        Buckets(Iterator<Item> items, long size) {
            this.items = items;
            this.size = size;
            next = items.hasNext() ? items.next() : null;
            if (next != null && stage.granularity().isPresent()) {
                min = stage.granularity().get().below(next.by);
            }
        }

        @Override
        public boolean hasNext() {
            return next != null;
        }

        @Override
        public RawDocument next() {
            boolean last = ++made == stage.count();
            try (Bucket bucket = new Bucket(requireNonNull(next).by)) {
                while (next != null && (last || bucket.count < size)) {
                    take(bucket);
                }
                return stage.granularity()
                        .map(granularity -> rounded(bucket, granularity))
                        .orElseGet(() -> plain(bucket));
            }
        }

        private void take(Bucket bucket) {
            context.interruption().check();
            bucket.add(requireNonNull(next));
            next = items.hasNext() ? items.next() : null;
        }

        private RawDocument plain(Bucket bucket) {
            while (next != null && context.collation().equal(next.by, bucket.last)) {
                take(bucket);
            }
            return bucket.shown(bucket.first, next != null ? next.by : bucket.last);
        }

        /** Builds a bucket with rounded bounds, including all values below the upper bound. */
        private RawDocument rounded(Bucket bucket, Granularity granularity) {
            BsonValue max = granularity.above(bucket.last);
            while (next != null
                    && (ValueOrder.ORDER.compare(next.by, max) < 0 || ValueOrder.equal(next.by, bucket.last))) {
                take(bucket);
            }
            if (!Values.isTrue(max) && next != null) {
                max = granularity.below(next.by); // A bucket of zeros ends below the next value.
            }
            RawDocument made = bucket.shown(requireNonNull(min), max);
            min = max;
            return made;
        }
    }

    /** The accumulators of one bucket. */
    private final class Bucket implements AutoCloseable {
        private final boolean needsInputOrder =
                stage.output().stream().anyMatch(field -> field.kind().isOrderSensitive());
        private final BoundedSort<Item> inputOrder = new BoundedSort<>(0, ItemForm.INSTANCE, context);
        private final OperatorMemory memory = new OperatorMemory("$bucketAuto", context);
        private final BsonValue first;
        private final List<Accumulator> accumulators = new ArrayList<>();
        private long heldBytes;
        private BsonValue last;
        private long count;

        Bucket(BsonValue first) {
            this.first = first;
            this.last = first;
            stage.output().forEach(field -> accumulators.add(AccumulatedFields.make(field, BsonNull.VALUE, context)));
        }

        void add(Item item) {

            last = item.by;
            count++;
            if (needsInputOrder) {
                inputOrder.add(KeyString.of(new BsonInt64(item.position)), item, item.document.sizeWithMetadata());
            } else {
                accumulate(item);
            }
        }

        @Override
        public void close() {
            memory.close();
            inputOrder.close();
        }

        private void accumulate(Item item) {
            context.interruption().check();
            PipelineRow row = new PipelineRow(slots, item.document);
            long bytes = 0;
            for (int i = 0; i < accumulators.size(); i++) {
                fields.add(i, accumulators.get(i), row);
                bytes += accumulators.get(i).peakBytes();
                if (bytes > heldBytes) {
                    memory.holdIfLarge(bytes);
                }
            }
            memory.hold(bytes);
            heldBytes = bytes;
        }

        RawDocument shown(BsonValue min, BsonValue max) {
            inputOrder.inOrder().forEachRemaining(this::accumulate);
            RawBuilder bucket = new RawBuilder()
                    .openDocument("_id")
                    .put("min", min)
                    .put("max", max)
                    .close();
            for (int i = 0; i < accumulators.size(); i++) {
                BsonValue value = accumulators.get(i).result();
                if (!Values.isMissing(value)) {
                    bucket.put(stage.output().get(i).name(), value);
                }
            }
            return bucket.build();
        }
    }

    private static void checkRoundable(BsonValue value) {
        if (!Values.isNumber(value)) {
            throw GRANULARITY_NEEDS_NUMBERS.because(
                    "$bucketAuto can specify a 'granularity' with numeric boundaries only, but found a value with type:"
                            + " %s",
                    Values.typeName(value));
        }
        double number = Values.toDouble(value);
        if (Double.isNaN(number)) {
            throw GRANULARITY_NAN.because(
                    "$bucketAuto can specify a 'granularity' with numeric boundaries only, but found a NaN");
        }
        if (number < 0) {
            throw GRANULARITY_NEGATIVE.because(
                    "$bucketAuto can specify a 'granularity' with non-negative numbers only, but found %s",
                    Values.show(value));
        }
    }

    /** A document behind a header with its sort value and input position. */
    private enum ItemForm implements SpillForm<Item> {
        INSTANCE;

        @Override
        public byte[] encode(Item item) {
            byte[] by = new RawBuilder()
                    .put("", item.by)
                    .put("position", item.position)
                    .build()
                    .toByteArray();
            byte[] document = item.document.pack();
            return ByteBuffer.allocate(by.length + document.length)
                    .put(by)
                    .put(document)
                    .array();
        }

        @Override
        public Item decode(byte[] bytes) {
            RawDocument by = RawDocument.of(bytes);
            return new Item(by.get(""), by.find("position").int64(), RawDocument.unpack(bytes, by.size()));
        }
    }
}
