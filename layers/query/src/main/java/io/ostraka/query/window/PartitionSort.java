package io.ostraka.query.window;

import static java.util.Objects.requireNonNull;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.sort.BoundedSort;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.query.sort.SpillForm;
import io.ostraka.query.stage.BlockingStage;
import io.ostraka.query.stage.SpillableList;
import io.ostraka.query.value.Values;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Sorts documents into partitions, spilling to disk if needed. */
@NullMarked
final class PartitionSort implements BlockingStage {
    private record Item(KeyString partition, RawDocument document) {}

    private final String stage;
    private final Evaluator partition;
    private final SortPattern order;
    private final RunContext context;
    private final BoundedSort<Item> sort;
    private @Nullable SpillableList<RawDocument> current;

    /** Creates a sorter; {@code stage} names the stage in errors. */
    PartitionSort(String stage, Expression partition, SortPattern order, RunContext context) {
        this.stage = stage;
        this.partition = new Evaluator(partition, context);
        this.order = order;
        this.context = context;
        this.sort = new BoundedSort<>(0, ItemForm.INSTANCE, context);
    }

    /** Returns the partitions. Each is valid until the next is requested. */
    Iterator<List<RawDocument>> of(DocumentStream input) {
        BlockingStage.forEach(input, context, document -> {
            BsonValue value = partition.evaluate(document);
            KeyString part = context.collation().key(Values.isMissing(value) ? BsonNull.VALUE : value);
            byte[] within = order.keyOf(document, context.collation()).bytes();
            byte[] key = Arrays.copyOf(part.bytes(), part.bytes().length + within.length);
            System.arraycopy(within, 0, key, part.bytes().length, within.length);
            sort.add(new KeyString(key, new byte[0]), new Item(part, document), document.sizeWithMetadata() + 64);
        });
        Iterator<Item> items = sort.inOrder();
        return new Iterator<>() {
            private @Nullable Item next = items.hasNext() ? items.next() : null;

            @Override
            public boolean hasNext() {
                return next != null;
            }

            @Override
            public List<RawDocument> next() {
                KeyString one = requireNonNull(next).partition;
                releasePartition();
                current = SpillableList.documents(stage, context);
                while (next != null && Arrays.equals(next.partition.bytes(), one.bytes())) {
                    context.interruption().check();
                    current.add(next.document);
                    next = items.hasNext() ? items.next() : null;
                }
                return current;
            }
        };
    }

    private void releasePartition() {
        if (current != null) {
            current.close();
            current = null;
        }
    }

    @Override
    public void close() {
        releasePartition();
        sort.close();
    }

    /** Encodes the partition key's length, the key and the document. */
    private enum ItemForm implements SpillForm<Item> {
        INSTANCE;

        @Override
        public byte[] encode(Item item) {
            byte[] partition = item.partition.bytes();
            byte[] document = item.document.pack();
            return ByteBuffer.allocate(Integer.BYTES + partition.length + document.length)
                    .putInt(partition.length)
                    .put(partition)
                    .put(document)
                    .array();
        }

        @Override
        public Item decode(byte[] bytes) {
            int document = Integer.BYTES + ByteBuffer.wrap(bytes).getInt();
            return new Item(
                    new KeyString(Arrays.copyOfRange(bytes, Integer.BYTES, document), new byte[0]),
                    RawDocument.unpack(bytes, document));
        }
    }
}
