package io.ostraka.query.regex;

import io.ostraka.query.regex.Instruction.Op;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The syntax tree of a regular expression. Options such as case folding are already applied to its leaves. */
@NullMarked
sealed interface RegexNode {
    RegexNode EMPTY = new Sequence(List.of());
    int UNBOUNDED = Integer.MAX_VALUE;

    record Literal(int codePoint) implements RegexNode {}

    record AnyOf(CodePoints set) implements RegexNode {}

    record Sequence(List<RegexNode> terms) implements RegexNode {}

    record Alternatives(List<RegexNode> terms) implements RegexNode {}

    record Capture(int group, RegexNode body) implements RegexNode {}

    record Atomic(RegexNode body) implements RegexNode {}

    record Repeat(RegexNode body, int min, int max, boolean greedy) implements RegexNode {}

    /** A positive lookahead or lookbehind. */
    record Look(RegexNode body, boolean behind) implements RegexNode {}

    record Conditional(RegexNode condition, RegexNode yes, RegexNode no) implements RegexNode {}

    record WordBoundary(CodePoints word) implements RegexNode {}

    /** A backreference, subroutine call or condition on the group with this name or decimal number. */
    record Reference(Op op, String group) implements RegexNode {}

    /** An instruction without operands, such as an anchor. */
    record Simple(Op op) implements RegexNode {}

    static RegexNode not(RegexNode assertion) {
        return new Conditional(assertion, new Simple(Op.FAIL), EMPTY);
    }
}
