package io.ostraka.query.regex;

import io.ostraka.query.regex.Instruction.Op;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The syntax tree of a regular expression. Options such as case folding are already applied to its leaves. */
@NullMarked
sealed interface Term {
    Term EMPTY = new Sequence(List.of());
    int UNBOUNDED = Integer.MAX_VALUE;

    record Literal(int codePoint) implements Term {}

    record AnyOf(CodePoints set) implements Term {}

    record Sequence(List<Term> terms) implements Term {}

    record Alternatives(List<Term> terms) implements Term {}

    record Capture(int group, Term body) implements Term {}

    record Atomic(Term body) implements Term {}

    record Repeat(Term body, int min, int max, boolean greedy) implements Term {}

    /** A positive lookahead or lookbehind. */
    record Look(Term body, boolean behind) implements Term {}

    record Conditional(Term condition, Term yes, Term no) implements Term {}

    record WordBoundary(CodePoints word) implements Term {}

    /** A backreference, subroutine call or condition on the group with this name or decimal number. */
    record Reference(Op op, String group) implements Term {}

    /** An instruction without operands, such as an anchor. */
    record Simple(Op op) implements Term {}

    static Term not(Term assertion) {
        return new Conditional(assertion, new Simple(Op.FAIL), EMPTY);
    }
}
