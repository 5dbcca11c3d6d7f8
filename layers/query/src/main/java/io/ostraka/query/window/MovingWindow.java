package io.ostraka.query.window;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.accumulator.Accumulator;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.group.AccumulatedFields;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.SpillableList;
import io.ostraka.query.stage.Stage;
import java.util.List;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Accumulates a wide sliding window, adding each document only twice. It keeps a suffix state for each document before
 * a pivot and one running state after it, and combines the two. When the window passes the pivot, its end becomes the
 * new pivot.
 */
@NullMarked
final class MovingWindow implements AutoCloseable {
    private final List<RawDocument> partition;
    private final Stage.Accumulated field;
    private final Evaluator input;
    private final RunContext context;
    /** The suffix states, from the pivot backwards. */
    private SpillableList<RawDocument> before;

    private Accumulator behind;
    private int mark;
    private int taken;

    MovingWindow(List<RawDocument> partition, Stage.Accumulated field, Evaluator input, RunContext context) {
        this.input = input;
        this.partition = partition;
        this.field = field;
        this.context = context;
        this.before = SpillableList.documents("$setWindowFields", context);
        this.behind = fresh();
    }

    private Accumulator fresh() {
        return AccumulatedFields.make(field, BsonNull.VALUE, context);
    }

    private void add(Accumulator accumulator, int at) {
        accumulator.add(input.evaluate(partition.get(at)));
    }

    /** Returns a window's result. Neither bound may decrease between calls. */
    BsonValue result(int from, int to) {
        if (from > mark) {
            setMark(from, to);
        }
        for (; taken < to; taken++) {
            add(behind, taken);
        }
        Accumulator whole = fresh();
        if (from < mark) {
            whole.combine(before.get(mark - 1 - from).toBson());
        }
        whole.combine(behind.partial());
        return whole.slidingResult();
    }

    private void setMark(int from, int to) {
        before.close();
        before = SpillableList.documents("$setWindowFields", context);
        BsonDocument next = null;
        for (int at = to - 1; at >= from; at--) {
            context.interruption().check();
            Accumulator own = fresh();
            add(own, at);
            if (next != null) {
                own.combine(next);
            }
            next = own.partial();
            before.add(RawDocument.of(next));
        }
        mark = to;
        taken = to;
        behind = fresh();
    }

    @Override
    public void close() {
        before.close();
    }
}
