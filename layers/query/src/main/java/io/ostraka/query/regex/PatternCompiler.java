package io.ostraka.query.regex;

import com.ibm.icu.text.UnicodeSet;
import io.ostraka.query.regex.Instruction.Op;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.NullMarked;

/** Translates a syntax tree into instructions, last term first, so that each term knows its successor. Used once. */
@NullMarked
final class PatternCompiler {
    private static final int MAX_TERMS = 200_000;
    private static final int MAX_DEPTH = 1_000;

    private static final int MAX_START_STEPS = 200;
    private static final int ASCII = 128;
    private static final long INSTRUCTION_BYTES = 56;

    private final RegexMemory memory;
    private final Map<Integer, CodePoints> singletons = new HashMap<>();
    private final Map<Integer, RegexNode> groups;
    private final Map<String, Integer> names;
    private final List<Instruction> code = new ArrayList<>();
    private int registers;
    private int terms;
    private int depth;

    PatternCompiler(Map<Integer, RegexNode> groups, Map<String, Integer> names, RegexMemory memory) {
        this.memory = memory;
        this.groups = groups;
        this.names = new HashMap<>(names);
        groups.keySet().forEach(group -> this.names.put(group.toString(), group));
        registers = Program.register(groups.size());
    }

    Program compile(RegexNode whole) {
        int start = emit(whole, add(Op.MATCH, 0, 0));
        Map<Integer, Integer> subroutines = new HashMap<>();
        for (int i = 0; i < code.size(); i++) {
            Instruction call = code.get(i);
            if (call.op() == Op.CALL) {
                int entry = subroutines.computeIfAbsent(
                        call.first(), group -> emit(Objects.requireNonNull(groups.get(group)), add(Op.RETURN, 0, 0)));
                code.set(i, new Instruction(Op.CALL, call.next(), call.first(), entry));
            }
        }
        return new Program(
                code.toArray(Instruction[]::new), start, groups.size(), registers, startsWith(start), memory.bytes());
    }

    private boolean[] startsWith(int start) {
        boolean[] possible = new boolean[ASCII];
        Deque<Integer> pending = new ArrayDeque<>(List.of(start));
        for (int visited = 0; !pending.isEmpty(); visited++) {
            Instruction step = code.get(pending.pop());
            boolean consumes =
                    step.op() == Op.LITERAL || ((step.op() == Op.GREEDY || step.op() == Op.LAZY) && step.first() > 0);
            if (consumes) {
                for (int c = 0; c < ASCII; c++) {
                    possible[c] |= step.op() == Op.LITERAL
                            ? step.literal()[0] == c
                            : step.set().contains(c);
                }
            } else if (visited < MAX_START_STEPS
                    && (step.op() == Op.SPLIT || step.op() == Op.SAVE_POSITION || step.op() == Op.WORD_BOUNDARY)) {
                pending.addAll(step.op() == Op.SPLIT ? List.of(step.next(), step.second()) : List.of(step.next()));
            } else {
                Arrays.fill(possible, true);
                break;
            }
        }
        return possible;
    }

    /** Returns the index of the term's first instruction. */
    private int emit(RegexNode term, int next) {
        enter();
        int start = switch (term) {
            case RegexNode.Literal _ -> sequence(List.of(term), next);
            case RegexNode.AnyOf _ -> repeat(new RegexNode.Repeat(term, 1, 1, true), next);
            case RegexNode.Sequence(var parts) -> sequence(parts, next);
            case RegexNode.Alternatives(var branches) -> firstOf(branches, branch -> emit(branch, next));
            case RegexNode.Capture(var group, var body) ->
                add(
                        Op.SAVE_POSITION,
                        emit(body, add(Op.CAPTURE, next, Program.register(group))),
                        Program.register(group) + 2);
            case RegexNode.Atomic(var body) -> {
                int mark = registers++;
                yield add(Op.MARK, emit(body, add(Op.CUT, next, mark)), mark);
            }
            case RegexNode.Conditional(var condition, var yes, var no) -> {
                int mark = registers++;
                int matched = emit(condition, add(Op.CUT, emit(yes, next), mark));
                yield add(Op.MARK, add(split(matched, emit(no, next), true)), mark);
            }
            case RegexNode.Repeat repeat -> repeat(repeat, next);
            case RegexNode.Look look -> look(look, next);
            case RegexNode.WordBoundary(var word) -> add(new Instruction(Op.WORD_BOUNDARY, next, 0, 0, word));
            case RegexNode.Reference(var op, var name) -> add(op, next, group(name));
            case RegexNode.Simple(var op) -> add(op, next, 0);
        };
        depth--;
        return start;
    }

    private void enter() {
        if (++terms > MAX_TERMS || ++depth > MAX_DEPTH) {
            throw Pattern.invalid("regular expression is too large");
        }
    }

    private int group(String name) {
        Integer number = names.get(name);
        if (number == null) {
            throw Pattern.invalid("reference to non-existent subpattern");
        }
        return number;
    }

    private int sequence(List<RegexNode> parts, int next) {
        int start = next;
        for (int i = parts.size() - 1; i >= 0; ) {
            StringBuilder literal = new StringBuilder();
            for (; i >= 0 && parts.get(i) instanceof RegexNode.Literal(var c); i--) {
                literal.appendCodePoint(c);
                terms++;
            }
            start = literal.isEmpty()
                    ? emit(parts.get(i--), start)
                    : add(new Instruction(
                            Op.LITERAL,
                            start,
                            0,
                            0,
                            CodePoints.NONE,
                            literal.reverse().toString().getBytes(StandardCharsets.UTF_8)));
        }
        return start;
    }

    private int firstOf(List<RegexNode> branches, ToIntFunction<RegexNode> emitter) {
        int start = emitter.applyAsInt(branches.getLast());
        for (int i = branches.size() - 2; i >= 0; i--) {
            start = add(split(emitter.applyAsInt(branches.get(i)), start, true));
        }
        return start;
    }

    private int repeat(RegexNode.Repeat repeat, int next) {
        if (repeat.body() instanceof RegexNode.Literal && repeat.min() == 1 && repeat.max() == RegexNode.UNBOUNDED) {
            // The first copy stays a literal, so that ^a+ has a prefix for index bounds.
            return emit(
                    repeat.body(),
                    repeat(new RegexNode.Repeat(repeat.body(), 0, RegexNode.UNBOUNDED, repeat.greedy()), next));
        }
        RegexNode body = repeat.body() instanceof RegexNode.Literal(var c)
                ? new RegexNode.AnyOf(
                        singletons.computeIfAbsent(c, _ -> memory.add(new CodePoints(new UnicodeSet(c, c)))))
                : repeat.body();
        if (body instanceof RegexNode.AnyOf(var set)) {
            return add(new Instruction(repeat.greedy() ? Op.GREEDY : Op.LAZY, next, repeat.min(), repeat.max(), set));
        }
        int start = next;
        int copies = repeat.min();
        if (repeat.max() == RegexNode.UNBOUNDED) {
            int entered = registers++;
            int loop = add(Op.FAIL, 0, 0); // Replaced once the body's address is known.
            int iteration = add(
                    Op.SAVE_POSITION, emit(body, add(new Instruction(Op.EXIT_IF_EMPTY, loop, entered, next))), entered);
            code.set(loop, split(iteration, next, repeat.greedy()));
            start = copies-- > 0 ? iteration : loop;
        } else {
            for (int i = repeat.min(); i < repeat.max(); i++) {
                start = add(split(emit(body, start), next, repeat.greedy()));
            }
        }
        for (int i = 0; i < copies; i++) {
            start = emit(body, start);
        }
        return start;
    }

    private int look(RegexNode.Look look, int next) {
        int mark = registers++;
        int position = registers++;
        int exit = add(Op.CUT, add(Op.RESTORE_POSITION, next, position), mark);
        List<RegexNode> branches = look.body() instanceof RegexNode.Alternatives(var all) ? all : List.of(look.body());
        int start = firstOf(
                branches,
                branch -> look.behind() ? add(Op.STEP_BACK, emit(branch, exit), length(branch)) : emit(branch, exit));
        return add(Op.SAVE_POSITION, add(Op.MARK, start, mark), position);
    }

    /** The number of characters that a term in a lookbehind matches. */
    private int length(RegexNode term) {
        enter();
        long length = switch (term) {
            case RegexNode.Literal _, RegexNode.AnyOf _ -> 1;
            case RegexNode.Look _, RegexNode.WordBoundary _ -> 0;
            case RegexNode.Simple(var op) -> op == Op.GRAPHEME ? -1 : 0;
            case RegexNode.Sequence(var parts) ->
                parts.stream().mapToLong(this::length).sum();
            case RegexNode.Alternatives(var branches) -> commonLength(branches);
            case RegexNode.Conditional conditional -> commonLength(List.of(conditional.yes(), conditional.no()));
            case RegexNode.Capture capture -> length(capture.body());
            case RegexNode.Atomic(var body) -> length(body);
            case RegexNode.Repeat repeat ->
                repeat.min() == repeat.max() ? (long) repeat.min() * length(repeat.body()) : -1;
            case RegexNode.Reference _ -> -1;
        };
        if (length < 0 || length > Integer.MAX_VALUE) {
            throw Pattern.invalid("lookbehind assertion is not fixed length");
        }
        depth--;
        return (int) length;
    }

    private int commonLength(List<RegexNode> branches) {
        int[] lengths = branches.stream().mapToInt(this::length).distinct().toArray();
        return lengths.length == 1 ? lengths[0] : -1;
    }

    private static Instruction split(int one, int other, boolean inOrder) {
        return new Instruction(Op.SPLIT, inOrder ? one : other, 0, inOrder ? other : one);
    }

    private int add(Op op, int next, int operand) {
        return add(new Instruction(op, next, operand, 0));
    }

    private int add(Instruction instruction) {
        memory.add(INSTRUCTION_BYTES + instruction.literal().length);
        code.add(instruction);
        return code.size() - 1;
    }
}
