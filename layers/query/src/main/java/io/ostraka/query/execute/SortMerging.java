package io.ostraka.query.execute;

import io.ostraka.core.key.KeyString;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import java.util.List;
import java.util.PriorityQueue;

/** Sorted inputs as one, each record once. */
final class SortMerging extends Operator {
    private record Head(KeyString key, int input, Row row) implements Comparable<Head> {
        @Override
        public int compareTo(Head other) {
            int order = key.compareTo(other.key);
            return order != 0 ? order : Integer.compare(input, other.input);
        }
    }

    private final PlanNode.SortMerge merge;
    private final List<Source.Walk<Row>> inputs;
    private final RunContext context;
    private final PriorityQueue<Head> heads = new PriorityQueue<>();
    private final SeenRecords seen;
    private final OperatorMemory memory;
    private long headBytes;
    private boolean started;

    SortMerging(PlanNode.SortMerge merge, List<Source.Walk<Row>> inputs, RunContext context) {
        super(inputs);
        this.merge = merge;
        this.inputs = inputs;
        this.context = context;
        this.memory = new OperatorMemory("Merging sorted index scans", context);
        this.seen = new SeenRecords(context);
    }

    @Override
    public void close() {
        seen.close();
        memory.close();
        super.close();
    }

    private void pull(int input) {
        Row row = inputs.get(input).next();
        if (row != null) {
            headBytes += row.document().size();
            memory.hold(headBytes);
            heads.add(new Head(merge.by().keyOf(row.document(), context.collation()), input, row));
        }
    }

    @Override
    public Row next() {
        if (!started) {
            started = true;
            for (int i = 0; i < inputs.size(); i++) {
                pull(i);
            }
        }
        while (!heads.isEmpty()) {
            Head head = heads.poll();
            headBytes -= head.row.document().size();
            pull(head.input);
            if (seen.add(head.row.id())) {
                return head.row;
            }
        }
        return null;
    }
}
