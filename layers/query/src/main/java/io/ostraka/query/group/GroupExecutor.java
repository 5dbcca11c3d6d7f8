package io.ostraka.query.group;

import static io.ostraka.core.error.ErrorCode.QUERY_EXCEEDED_MEMORY_LIMIT_NO_DISK_USE_ALLOWED;
import static io.ostraka.core.error.ErrorCode.SWITCH_NO_BRANCH;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.bson.Decoding;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.Views;
import io.ostraka.core.error.CommandException;
import io.ostraka.query.accumulator.Accumulator;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.expression.TimeBins;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RowStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Slots;
import io.ostraka.query.stage.BlockingStage;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.ValueSize;
import io.ostraka.query.value.Values;
import java.util.Iterator;
import java.util.function.Consumer;
import org.bson.BsonInt32;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@code $group} or one of its halves. Beyond the memory limit it spills: to {@link GroupPartitions} if most
 * documents have started a new group, otherwise to {@link GroupRuns}.
 */
@NullMarked
public final class GroupExecutor implements BlockingStage {
    private static final int GROUP_OVERHEAD_BYTES = 160;

    /** With this many documents per group, sorted runs are much smaller than partitions of the input. */
    private static final int GOOD_REDUCTION = 4;

    /** Fewer groups say little about the rest of the input. */
    private static final int MIN_PARTITIONED_GROUPS = 1_000;

    /** Partitioning cannot separate keys with equal hashes. */
    private static final int MAX_PARTITION_DEPTH = 2;

    private final Stage.Group group;
    private final RunContext context;
    private final int depth;
    private final GroupTable table;
    private final Slots slots;
    private final Evaluator key;
    private final AccumulatedFields fields;
    private final GroupRuns runs;
    private final @Nullable TimeBins bins;
    private final OperatorMemory memory;

    /** Once set, it receives all further input. */
    private @Nullable GroupPartitions partitions;

    private long inputs;
    private long heapBytes;
    private long largestGroup;
    private long bytes;

    /** Prepares the stage for rows with these slots. */
    public GroupExecutor(Stage.Group group, Slots slots, RunContext context) {
        this(group, slots, context, 0);
    }

    /** {@code depth} is the number of times that the input has been partitioned. */
    GroupExecutor(Stage.Group group, Slots slots, RunContext context, int depth) {
        this.group = group;
        this.context = context;
        this.depth = depth;
        this.runs = new GroupRuns(group.fields(), context);
        this.slots = slots;
        this.key = new Evaluator(group.id(), slots, context);
        this.fields = new AccumulatedFields(group.fields(), slots, context);
        this.table = new GroupTable(context);
        this.bins = TimeBins.of(group.id(), slots).orElse(null);
        this.memory = new OperatorMemory("$group", context);
    }

    public Iterator<RawDocument> run(RowStream input) {
        if (ignoresContent()) {
            count(input);
        } else if (group.part() == Stage.Group.Part.COMBINE) {
            BlockingStage.forEach(input, context, this::combine);
        } else {
            input.forEachRow(context, this::accumulate);
        }
        return results();
    }

    /** Returns the groups. Nothing may be accumulated afterwards. */
    public Iterator<RawDocument> results() {
        if (partitions != null) {
            return partitions.results();
        }
        if (!runs.isEmpty()) {
            runs.add(table.groups(), this::release);
            return runs.merged(memory, this::encode);
        }
        Iterator<GroupState> states = table.groups().iterator();
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return states.hasNext();
            }

            @Override
            public RawDocument next() {
                return encode(states.next());
            }
        };
    }

    private RawDocument encode(GroupState state) {
        return group.part() == Stage.Group.Part.PARTIAL ? state.partial() : state.result();
    }

    /** Whether the stage only counts documents, as {@code countDocuments} does. */
    private boolean ignoresContent() {
        return group.part() != Stage.Group.Part.COMBINE
                && group.id() instanceof Expression.Literal
                && group.fields().stream()
                        .allMatch(field -> field.kind().name().equals("$sum")
                                && field.input().equals(new Expression.Literal(new BsonInt32(1))));
    }

    private void count(DocumentStream input) {
        // The sum stays an int while it fits.
        for (long left = input.count(context.interruption()::check); left > 0; left -= Integer.MAX_VALUE) {
            for (Accumulator sum : stateOf(id(new PipelineRow(slots, RawDocument.EMPTY))).accumulators) {
                sum.add(new BsonInt32((int) Math.min(left, Integer.MAX_VALUE)));
            }
        }
    }

    public void accumulate(RawDocument document) {
        accumulate(new PipelineRow(slots, document));
    }

    private void accumulate(PipelineRow row) {
        if (partitions != null) {
            partitions.addValues(id(row), fields, row);
            return;
        }
        // A stored key is decoded only if it starts a group.
        RawCursor stored = key.encoded(row);
        GroupState state = stored == null ? stateOf(id(row)) : table.find(stored);
        if (state == null) {
            state = start(id(row));
        }
        state.add(row, fields, context);
        account(state);
    }

    /** Lets the caller add values to the accumulators of a document's group. */
    public void accumulate(RawDocument keyFields, Consumer<Accumulator[]> values) {
        BsonValue id = id(new PipelineRow(slots, keyFields));
        GroupState state = partitions == null ? stateOf(id) : new GroupState(id, group.fields(), context);
        values.accept(state.accumulators);
        if (partitions == null) {
            account(state);
        } else {
            partitions.addPartial(id, state.partial());
        }
    }

    /** Adds a partition's row, whose values the caller decodes. */
    void accumulateSpilled(BsonValue id, RawDocument row, Consumer<Accumulator[]> values) {
        if (partitions != null) {
            partitions.write(id, row);
            return;
        }
        holdDecoded(row);
        GroupState state = stateOf(id);
        values.accept(state.accumulators);
        account(state);
    }

    void combine(RawDocument partial) {
        BsonValue id = GroupState.idOf(partial);
        if (partitions != null) {
            partitions.addPartial(id, partial);
            return;
        }
        GroupState state = stateOf(id);
        holdDecoded(partial);
        state.combine(partial);
        account(state);
    }

    private void holdDecoded(RawDocument row) {
        if (row.size() > OperatorMemory.STEP_BYTES) {
            memory.hold(heapBytes + Decoding.heapBytes(row, false));
        }
    }

    private BsonValue id(PipelineRow row) {
        try {
            BsonValue id = bins == null ? key.view(row) : bins.evaluate(row, key);
            return Values.isMissing(id) ? BsonNull.VALUE : id;
        } catch (CommandException e) {
            // A value outside the boundaries of $bucket has a code of its own.
            throw e.code() == SWITCH_NO_BRANCH ? location(7158303, "%s", e.getMessage()) : e;
        }
    }

    private GroupState stateOf(BsonValue id) {
        GroupState state = table.find(id);
        return state == null ? start(id) : state;
    }

    /** Adds the group that the table has just failed to find. */
    private GroupState start(BsonValue id) {
        GroupState state = new GroupState(Views.detach(id), group.fields(), context);
        table.add(state);
        bytes += 2L * state.key.length + GROUP_OVERHEAD_BYTES;
        heapBytes += new ValueSize("$group").add(id).heapBytes() + state.key.length + GROUP_OVERHEAD_BYTES;
        return state;
    }

    private void account(GroupState state) {
        inputs++;
        long own = state.bytes();
        if (own != state.accountedBytes) {
            long heap = state.heapBytes();
            bytes += own - state.accountedBytes;
            heapBytes += heap - state.accountedHeapBytes;
            state.accountedBytes = own;
            state.accountedHeapBytes = heap;
        }
        largestGroup = Math.max(largestGroup, own);
        if (bytes > context.limits().groupBytesMax()
                || memory.mustSpill(heapBytes + OperatorMemory.ENCODING_COPIES * largestGroup)) {
            spill(state.isSmall());
        }
    }

    private void spill(boolean smallStates) {
        if (!context.spill().isThere()) {
            throw QUERY_EXCEEDED_MEMORY_LIMIT_NO_DISK_USE_ALLOWED.because(
                    "Exceeded memory limit for $group of %d bytes, but did not opt in to spilling to disk. "
                            + "Pass allowDiskUse: true.",
                    context.limits().groupBytesMax());
        }
        if (smallStates
                && runs.isEmpty()
                && depth < MAX_PARTITION_DEPTH
                && table.groups().size() >= MIN_PARTITIONED_GROUPS
                && inputs < (long) GOOD_REDUCTION * table.groups().size()) {
            GroupPartitions divided = new GroupPartitions(group, context, depth);
            partitions = divided;
            for (GroupState state : table.groups()) {
                context.interruption().check();
                divided.addPartial(state.id, state.partial());
            }
            release();
        } else {
            runs.add(table.groups(), this::release);
        }
    }

    private void release() {
        table.clear();
        bytes = 0;
        heapBytes = 0;
        largestGroup = 0;
        memory.close();
    }

    @Override
    public void close() {
        release();
        runs.close();
        if (partitions != null) {
            partitions.close();
        }
    }
}
