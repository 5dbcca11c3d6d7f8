package io.ostraka.query.group;

import static java.util.Objects.requireNonNull;

import io.ostraka.core.bson.Decoding;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.accumulator.Accumulator;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.sort.KeyedRuns;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.ValueSize;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Spilled groups as runs sorted by key, which are merged one group at a time. Not thread-safe. */
@NullMarked
final class GroupRuns implements AutoCloseable {
    private final List<Stage.Accumulated> fields;
    private final RunContext context;
    private final KeyedRuns runs;

    /** The spilled bytes of large {@code $push} fields, so that one over the limit fails before it fills the disk. */
    private final Map<Map.Entry<ByteBuffer, Integer>, ValueSize> spilledPushes = new HashMap<>();

    GroupRuns(List<Stage.Accumulated> fields, RunContext context) {
        this.fields = fields;
        this.context = context;
        runs = new KeyedRuns(context);
    }

    boolean isEmpty() {
        return runs.isEmpty();
    }

    /** Writes a run, then calls {@code release} to free the groups before runs are merged. */
    void add(List<GroupState> groups, Runnable release) {
        groups.forEach(this::countSpilledPushes);
        groups.sort((one, other) -> Arrays.compareUnsigned(one.key, other.key));
        Iterator<GroupState> sorted = groups.iterator();
        runs.add(new Iterator<>() {
            @Override
            public boolean hasNext() {
                return sorted.hasNext();
            }

            @Override
            public KeyedRuns.Row next() {
                GroupState group = sorted.next();
                return new KeyedRuns.Row(group.key, group.partial().toByteArray());
            }
        });
        release.run();
        runs.compact();
    }

    private void countSpilledPushes(GroupState state) {
        for (int i = 0; i < state.accumulators.length; i++) {
            Accumulator push = state.accumulators[i];
            if (GroupState.isPush(fields.get(i)) && push.bytes() > OperatorMemory.STEP_BYTES) {
                spilledPushes
                        .computeIfAbsent(Map.entry(ByteBuffer.wrap(state.key), i), _ -> new ValueSize("$push"))
                        .grow(push.bytes(), 0);
            }
        }
    }

    /** Merges the runs by key, combining each group's states in run order. */
    Iterator<RawDocument> merged(OperatorMemory memory, Function<GroupState, RawDocument> encoder) {
        Iterator<KeyedRuns.Row> rows = runs.merged();
        return new Iterator<>() {
            private KeyedRuns.@Nullable Row next = rows.hasNext() ? rows.next() : null;

            @Override
            public boolean hasNext() {
                return next != null;
            }

            @Override
            public RawDocument next() {
                context.interruption().check();
                byte[] key = requireNonNull(next).key();
                GroupState state = new GroupState(GroupState.idOf(RawDocument.of(next.value())), fields, context);
                while (next != null && Arrays.equals(next.key(), key)) {
                    RawDocument partial = RawDocument.of(next.value());
                    memory.hold(state.heapBytes() + Decoding.heapBytes(partial, false));
                    state.combine(partial);
                    next = rows.hasNext() ? rows.next() : null;
                }
                memory.hold(state.heapBytes() + OperatorMemory.ENCODING_COPIES * state.bytes());
                RawDocument result = encoder.apply(state);
                memory.hold(result.size());
                return result;
            }
        };
    }

    @Override
    public void close() {
        runs.close();
    }
}
