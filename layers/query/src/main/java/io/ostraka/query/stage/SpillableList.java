package io.ostraka.query.stage;

import static io.ostraka.core.error.ErrorCode.QUERY_EXCEEDED_MEMORY_LIMIT_NO_DISK_USE_ALLOWED;
import static java.util.Objects.requireNonNull;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.sort.SpillForm;
import io.ostraka.query.value.ValueSize;
import io.ostraka.query.value.Values;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.RandomAccess;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A random-access list that spills to disk beyond a memory limit. Closing releases its space. Not thread-safe. */
@NullMarked
public final class SpillableList<T> extends AbstractList<T> implements RandomAccess, AutoCloseable {
    private static final int OVERHEAD_BYTES = 48;

    /** Measures and encodes elements. */
    interface Form<T> extends SpillForm<T> {
        /** Returns an element's approximate size in memory. */
        long bytes(T row);
    }

    private final String stage;
    private final long bytesMax;
    private final Form<T> form;
    private final SpillSpace space;
    private final OperatorMemory memory;
    private final List<T> held = new ArrayList<>();
    private SpillSpace.@Nullable Rows rows;
    private long[] places = new long[0];
    private int spilled;
    private long bytes;

    private SpillableList(String stage, long bytesMax, Form<T> form, RunContext context) {
        this.stage = stage;
        this.bytesMax = bytesMax;
        this.form = form;
        this.space = context.spill();
        this.memory = new OperatorMemory(stage, context);
    }

    /** Creates a list of documents; {@code stage} names the stage in errors. */
    public static SpillableList<RawDocument> documents(String stage, RunContext context) {
        return new SpillableList<>(stage, context.limits().sortBytesMax(), DocumentForm.INSTANCE, context);
    }

    /** Creates one of {@code share} lists of values that divide the memory limit. */
    public static SpillableList<BsonValue> values(String stage, RunContext context, int share) {
        return new SpillableList<>(stage, context.limits().sortBytesMax() / share, ValueForm.INSTANCE, context);
    }

    /** Appends an element. Throws QueryExceededMemoryLimitNoDiskUseAllowed if it must spill and cannot. */
    @Override
    @SuppressWarnings("ReferenceEquality")
    public boolean add(T row) {
        if (rows == null) {
            // Equal windows share one result.
            bytes += (!held.isEmpty() && held.getLast() == row ? 0 : form.bytes(row)) + OVERHEAD_BYTES;
            if (bytes <= bytesMax && !memory.mustSpill(bytes)) {
                return held.add(row);
            }
            if (!space.isThere()) {
                throw QUERY_EXCEEDED_MEMORY_LIMIT_NO_DISK_USE_ALLOWED.because(
                        "Exceeded memory limit for %s of %d bytes, but did not opt in to spilling to disk. Match fewer"
                                + " documents, or project fewer fields, before it.",
                        stage, bytesMax);
            }
            rows = space.rows();
        }
        if (spilled == places.length) {
            places = Arrays.copyOf(places, Math.max(1_024, 2 * spilled));
        }
        places[spilled++] = rows.add(form.encode(row));
        return true;
    }

    @Override
    public T get(int index) {
        if (index < held.size()) {
            return held.get(index);
        }
        return form.decode(requireNonNull(rows).get(places[index - held.size()]));
    }

    @Override
    public int size() {
        return held.size() + spilled;
    }

    @Override
    public void close() {
        held.clear();
        memory.close();
        if (rows != null) {
            rows.close();
            rows = null;
        }
    }

    private enum DocumentForm implements Form<RawDocument> {
        INSTANCE;

        @Override
        public long bytes(RawDocument document) {
            return document.sizeWithMetadata();
        }

        @Override
        public byte[] encode(RawDocument document) {
            return document.pack();
        }

        @Override
        public RawDocument decode(byte[] bytes) {
            return RawDocument.unpack(bytes, 0);
        }
    }

    /** Encodes a value as the only field of a document. */
    private enum ValueForm implements Form<BsonValue> {
        INSTANCE;

        @Override
        public long bytes(BsonValue value) {
            return new ValueSize("$setWindowFields").add(value).heapBytes();
        }

        @Override
        public byte[] encode(BsonValue value) {
            RawDocument document = Values.isMissing(value)
                    ? RawDocument.EMPTY
                    : new RawBuilder().put("", value).build();
            return document.toByteArray();
        }

        @Override
        public BsonValue decode(byte[] bytes) {
            BsonValue value = RawDocument.of(bytes).get("");
            return value == null ? Values.MISSING : value;
        }
    }
}
