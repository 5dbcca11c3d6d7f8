package io.ostraka.query.group;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.query.accumulator.Accumulator;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Slots;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.Values;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Objects;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The input of a {@code $group}, divided on disk by the hash of its keys, so that each partition can be grouped in
 * memory. The rows of a group keep their order. Not thread-safe.
 */
@NullMarked
final class GroupPartitions implements AutoCloseable {
    private static final int PARTITION_BITS = 4;
    private static final int PARTITIONS = 1 << PARTITION_BITS;

    /** Names the key in a row of evaluated values. A partial result starts with {@code _id} instead. */
    private static final String KEY = "$";

    private final Stage.Group group;
    private final RunContext context;
    private final int depth;
    private final SpillSpace.@Nullable Writer[] writers = new SpillSpace.Writer[PARTITIONS];
    private final Deque<SpillSpace.Run> unread = new ArrayDeque<>();
    private @Nullable GroupExecutor current;

    /** {@code depth} is the number of times that this input has been partitioned already. */
    GroupPartitions(Stage.Group group, RunContext context, int depth) {
        this.group = group;
        this.context = context;
        this.depth = depth;
    }

    void addPartial(BsonValue id, RawDocument partial) {
        write(id, "_id".equals(partial.firstName()) ? partial : withIdFirst(id, partial));
    }

    private static RawDocument withIdFirst(BsonValue id, RawDocument partial) {
        return new RawBuilder().put("_id", id).elements(partial).build();
    }

    /** Adds the values that a document gives to its group's accumulators. */
    void addValues(BsonValue id, AccumulatedFields fields, PipelineRow input) {
        RawBuilder row = new RawBuilder(64).put(KEY, id);
        try (OperatorMemory memory = new OperatorMemory("$group", context)) {
            for (int i = 0; i < group.fields().size(); i++) {
                BsonValue value = fields.input(i, input);
                if (!Values.isMissing(value)) {
                    row.put(group.fields().get(i).name(), value);
                    memory.holdIfLarge((long) OperatorMemory.ENCODING_COPIES * row.size());
                }
            }
            write(id, row.build());
        }
    }

    /** Adds a row that an earlier partitioning wrote. */
    void write(BsonValue id, RawDocument row) {
        // Each depth uses other bits of the hash.
        long hash = context.collation().key(id).hashCode() * 0x9E3779B97F4A7C15L;
        int partition = (int) (hash << (depth * PARTITION_BITS) >>> (Long.SIZE - PARTITION_BITS));
        SpillSpace.Writer writer = writers[partition];
        if (writer == null) {
            writer = context.spill().begin();
            writers[partition] = writer;
        }
        writer.add(row.toByteArray());
    }

    /** Groups one partition at a time. Nothing may be added afterwards. */
    Iterator<RawDocument> results() {
        for (SpillSpace.Writer writer : writers) {
            if (writer != null) {
                unread.add(writer.end());
            }
        }
        return new Iterator<>() {
            private Iterator<RawDocument> groups = Collections.emptyIterator();

            @Override
            public boolean hasNext() {
                while (!groups.hasNext() && !unread.isEmpty()) {
                    groups = groupNextPartition();
                }
                return groups.hasNext();
            }

            @Override
            public RawDocument next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                return groups.next();
            }
        };
    }

    private Iterator<RawDocument> groupNextPartition() {
        if (current != null) {
            current.close();
        }
        GroupExecutor executor = new GroupExecutor(group, new Slots(), context, depth + 1);
        current = executor;
        try (SpillSpace.Run rows = unread.remove()) {
            for (byte[] bytes = rows.next(); bytes != null; bytes = rows.next()) {
                context.interruption().check();
                RawDocument row = RawDocument.of(bytes);
                RawCursor first = row.cursor();
                if (first.next() && first.nameLength() == KEY.length()) {
                    executor.accumulateSpilled(first.value(), row, accumulators -> addValues(row, accumulators));
                } else {
                    executor.combine(row);
                }
            }
        }
        return executor.results();
    }

    private void addValues(RawDocument row, Accumulator[] accumulators) {
        for (int i = 0; i < accumulators.length; i++) {
            BsonValue value = row.get(group.fields().get(i).name());
            accumulators[i].add(value == null ? Values.MISSING : value);
        }
    }

    @Override
    public void close() {
        if (current != null) {
            current.close();
        }
        unread.forEach(SpillSpace.Run::close);
        unread.clear();
        Arrays.stream(writers).filter(Objects::nonNull).forEach(SpillSpace.Writer::close);
    }
}
