package io.ostraka.query.regex;

import com.ibm.icu.lang.UCharacter;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.regex.Instruction.Op;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs a program on one text by backtracking on an explicit stack. Not thread-safe.
 *
 * <p>A stack entry is three ints: an instruction with an untried alternative, its position and a bound; or the
 * complement of a register's number and the value to restore.
 */
@NullMarked
final class Search implements AutoCloseable {
    private static final int FAILED = -1;
    private static final int ENTRY = 3;
    private static final int MAX_PREFIX = 16;
    private static final int MAX_STACK_BYTES = 48 << 20;
    private static final int STEPS_BETWEEN_CHECKS = 20_000;
    /** The limit for one start position, on top of an allowance for the text's length. */
    private static final int MAX_BACKTRACKS = 10_000_000;

    static final int BACKTRACKS_PER_BYTE = 8;

    private final Program program;
    private final Utf8Text text;
    private final Runnable checkpoint;
    private final int[] registers;
    private @Nullable RegexMemory memory;
    private int[] stack = {};
    private int top;
    private int position;
    private int searchStart;
    private int nextStart;
    private int steps;
    private boolean limitExceeded;

    Search(Program program, Utf8Text text, Runnable checkpoint) {
        this.program = program;
        this.text = text;
        this.checkpoint = checkpoint;
        registers = new int[program.registers()];
        Arrays.fill(registers, -1);
        charge(program.heapBytes());
    }

    private void charge(long bytes) {
        if (bytes >= RegexMemory.STEP_BYTES) {
            if (memory == null) {
                memory = new RegexMemory(checkpoint);
            }
            memory.add(bytes);
        }
    }

    @Override
    public void close() {
        if (memory != null) {
            memory.close();
        }
    }

    boolean find(int from) {
        searchStart = from;
        Instruction first = program.code()[program.start()];
        int last = first.op() == Op.TEXT_START ? text.begin() : text.end();
        for (int start = from; start <= last && !limitExceeded; start = nextStart) {
            start = skipToCandidate(start, last);
            nextStart = text.after(start);
            if (mayStart(first, start) && hasPrefix(first, start)) {
                if (matchAt(start)) {
                    return true;
                }
                if (first.op() == Op.GREEDY && first.second() == RegexNode.UNBOUNDED) {
                    // A later start within the leading run would try the same continuations again.
                    nextStart = Math.max(nextStart, text.span(start, first.set(), 0, RegexNode.UNBOUNDED));
                }
            }
        }
        return false;
    }

    /** Whether the search was abandoned because it backtracked too often. */
    boolean limitExceeded() {
        return limitExceeded;
    }

    Pattern.Match match() {
        List<Integer> groups = new ArrayList<>();
        for (int group = 1; group < program.groups(); group++) {
            groups.add(registers[Program.register(group)]);
            groups.add(registers[Program.register(group) + 1]);
        }
        return new Pattern.Match(Math.clamp(registers[Program.register(0)], searchStart, position), position, groups);
    }

    private boolean mayStart(Instruction step, int at) {
        count(1);
        return step.op() == Op.LITERAL
                ? text.has(at, step.literal())
                : step.op() != Op.GREEDY || step.first() == 0 || text.has(at, step.set());
    }

    /** Tests the first single characters of a pattern without running it. A literal that ignores case consists of those. */
    private boolean hasPrefix(Instruction first, int start) {
        Instruction step = first;
        int at = start;
        for (int i = 0; i < MAX_PREFIX && step.op() == Op.GREEDY && step.first() == 1 && step.second() == 1; i++) {
            if (!text.has(at, step.set())) {
                return false;
            }
            at = text.after(at);
            step = program.code()[step.next()];
        }
        return step.op() != Op.LITERAL || text.has(at, step.literal());
    }

    /** Skips the ASCII characters that cannot start a match. */
    private int skipToCandidate(int from, int last) {
        byte[] bytes = text.bytes();
        boolean[] possible = program.startsWith();
        int at = from;
        while (at < last && bytes[at] >= 0 && !possible[bytes[at]]) {
            at++;
        }
        count(at - from);
        return at;
    }

    private boolean matchAt(int start) {
        position = start;
        registers[Program.register(0)] = start;
        long backtracks = MAX_BACKTRACKS + (long) BACKTRACKS_PER_BYTE * (text.end() - text.begin());
        for (int address = program.start(); program.code()[address].op() != Op.MATCH; ) {
            count(1);
            address = execute(address);
            if (address == FAILED) {
                address = backtrack();
                limitExceeded = --backtracks < 0;
                if (address == FAILED || limitExceeded) {
                    return false;
                }
            }
        }
        return true;
    }

    private void count(int work) {
        steps += work;
        if (steps > STEPS_BETWEEN_CHECKS) {
            steps = 0;
            checkpoint.run();
        }
    }

    /** Returns the address of the next instruction, or {@link #FAILED}. */
    private int execute(int address) {
        Instruction step = program.code()[address];
        int operand = step.first();
        switch (step.op()) {
            case LITERAL -> position = text.has(position, step.literal()) ? position + step.literal().length : FAILED;
            case GREEDY, LAZY -> repeat(address, step);
            case SPLIT, SKIP, PRUNE, COMMIT -> push(address, position, 0);
            case EXIT_IF_EMPTY -> {
                return position == registers[operand] ? step.second() : step.next();
            }
            case SAVE_POSITION -> set(operand, position);
            case RESTORE_POSITION -> position = registers[operand];
            case RESET_START -> set(Program.register(0), position);
            case STEP_BACK -> stepBack(operand);
            case CAPTURE -> {
                set(operand, registers[operand + 2]);
                set(operand + 1, position);
            }
            case MARK -> set(operand, top);
            case CUT -> cut(registers[operand]);
            case CALL -> {
                return call(step);
            }
            case RETURN -> {
                return returnToCaller();
            }
            case BACKREFERENCE, FOLDED_BACKREFERENCE ->
                position = afterGroupText(operand, step.op() == Op.FOLDED_BACKREFERENCE);
            case GRAPHEME -> position = text.afterGrapheme(position);
            default -> position = holds(step) ? position : FAILED;
        }
        return position == FAILED ? FAILED : step.next();
    }

    private boolean holds(Instruction assertion) {
        boolean atEnd = position == text.end();
        return switch (assertion.op()) {
            case TEXT_START -> position == text.begin();
            case TEXT_END -> atEnd;
            case SEARCH_START -> position == searchStart;
            case LINE_START -> position == text.begin() || (!atEnd && text.bytes()[position - 1] == '\n');
            case LINE_END -> atEnd || text.bytes()[position] == '\n';
            case FINAL_LINE_END -> atEnd || (position == text.end() - 1 && text.bytes()[position] == '\n');
            case WORD_BOUNDARY ->
                text.has(text.before(position), assertion.set()) != text.has(position, assertion.set());
            case GROUP_IS_SET -> registers[Program.register(assertion.first())] >= 0;
            case FAIL -> false;
            default -> throw new IllegalStateException(assertion.op() + " is not an assertion");
        };
    }

    private void repeat(int address, Instruction step) {
        if (step.first() == 1 && step.second() == 1) {
            position = text.has(position, step.set()) ? text.after(position) : FAILED;
            return;
        }
        count(step.first());
        int shortest = text.span(position, step.set(), step.first(), step.first());
        int optional = step.second() - step.first();
        position = shortest;
        if (shortest == FAILED || optional == 0) {
            return;
        }
        if (step.op() == Op.LAZY) {
            push(address, position, optional);
            return;
        }
        position = text.span(shortest, step.set(), 0, optional);
        count(position - shortest);
        if (position > shortest) {
            push(address, position, shortest);
        }
    }

    /** Restores the most recent state with an untried alternative, and returns that alternative's address. */
    private int backtrack() {
        while (top > 0) {
            top -= ENTRY;
            int address = stack[top];
            if (address < 0) {
                registers[~address] = stack[top + 1];
                continue;
            }
            Instruction step = program.code()[address];
            position = stack[top + 1];
            int bound = stack[top + 2];
            switch (step.op()) {
                case SPLIT -> {
                    return step.second();
                }
                case GREEDY -> {
                    do {
                        position = text.before(position);
                    } while (position > bound && !mayStart(program.code()[step.next()], position));
                    position = Math.max(position, bound);
                    if (position > bound) {
                        push(address, position, bound);
                    }
                    return step.next();
                }
                case LAZY -> {
                    if (bound > 0 && text.has(position, step.set())) {
                        position = text.after(position);
                        push(address, position, bound - 1);
                        return step.next();
                    }
                }
                case SKIP -> {
                    nextStart = Math.max(nextStart, position);
                    cut(0);
                }
                case COMMIT -> {
                    nextStart = Integer.MAX_VALUE;
                    cut(0);
                }
                case PRUNE -> cut(0);
                default -> throw new IllegalStateException(step.op() + " has no alternative");
            }
        }
        return FAILED;
    }

    private void cut(int height) {
        count(top - height);
        int kept = height;
        for (int entry = height; entry < top; entry += ENTRY) {
            if (stack[entry] < 0) {
                System.arraycopy(stack, entry, stack, kept, ENTRY);
                kept += ENTRY;
            }
        }
        top = kept;
    }

    private int call(Instruction step) {
        count(registers.length);
        int frame = top;
        for (int register = 0; register < registers.length; register++) {
            set(register, registers[register]);
        }
        registers[Program.FRAME] = frame;
        registers[Program.RETURN_ADDRESS] = step.next();
        return step.second();
    }

    private int returnToCaller() {
        int frame = registers[Program.FRAME];
        int address = registers[Program.RETURN_ADDRESS];
        for (int register = 0; register < registers.length; register++) {
            set(register, stack[frame + register * ENTRY + 1]);
        }
        return address;
    }

    private void stepBack(int characters) {
        for (int i = 0; i < characters && position != FAILED; i++) {
            count(1);
            position = position > text.begin() ? text.before(position) : FAILED;
        }
    }

    private int afterGroupText(int group, boolean folded) {
        int from = registers[Program.register(group)];
        int to = registers[Program.register(group) + 1];
        int at = position;
        for (; from < to && at < text.end(); from = text.after(from), at = text.after(at)) {
            count(1);
            int expected = text.codePoint(from);
            int found = text.codePoint(at);
            if (expected != found
                    && !(folded && UCharacter.foldCase(expected, true) == UCharacter.foldCase(found, true))) {
                break;
            }
        }
        return to < 0 || from < to ? FAILED : at;
    }

    private void set(int register, int value) {
        push(~register, registers[register], 0);
        registers[register] = value;
    }

    private void push(int address, int at, int bound) {
        if (top == stack.length) {
            if (top * Integer.BYTES >= MAX_STACK_BYTES) {
                throw ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                        "A regular expression needs more than %d MB to match one value. Repeat a character class instead of a group.",
                        MAX_STACK_BYTES >> 20);
            }
            charge((long) top * Integer.BYTES);
            stack = Arrays.copyOf(stack, Math.max(8 * ENTRY, 2 * top));
        }
        stack[top] = address;
        stack[top + 1] = at;
        stack[top + 2] = bound;
        top += ENTRY;
    }
}
