package io.ostraka.query.update;

import io.ostraka.query.filter.Filter;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.bson.BsonValue;

/** What an update operator does at one path. */
sealed interface Modifier {
    record Set(BsonValue value, boolean onInsertOnly) implements Modifier {}

    record Unset() implements Modifier {}

    record Add(BsonValue amount) implements Modifier {}

    record Multiply(BsonValue factor) implements Modifier {}

    /** {@code $min} and {@code $max}. */
    record Extreme(BsonValue value, boolean greatest) implements Modifier {}

    record Rename(String to) implements Modifier {}

    record Push(List<BsonValue> values, OptionalLong position, OptionalLong slice, Optional<BsonValue> sort)
            implements Modifier {
        public Push {
            values = List.copyOf(values);
        }
    }

    record AddToSet(List<BsonValue> values) implements Modifier {
        public AddToSet {
            values = List.copyOf(values);
        }
    }

    record Pop(boolean first) implements Modifier {}

    /** Takes out elements equal to the value. */
    record PullValue(BsonValue value) implements Modifier {}

    /** Removes matching elements. The filter tests the fields of documents, or else {@code {"": element}}. */
    record PullMatching(Filter filter, boolean onFields) implements Modifier {}

    record PullAll(List<BsonValue> values) implements Modifier {
        public PullAll {
            values = List.copyOf(values);
        }
    }

    record CurrentDate(boolean timestamp) implements Modifier {}

    enum BitOperation {
        AND,
        OR,
        XOR
    }

    record Bit(List<BitStep> steps) implements Modifier {
        public Bit {
            steps = List.copyOf(steps);
        }
    }

    /** One of the operations of {@code $bit}, which follow each other. */
    record BitStep(BitOperation operation, BsonValue operand) {}
}
