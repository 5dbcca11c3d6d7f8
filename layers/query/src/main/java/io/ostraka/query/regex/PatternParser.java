package io.ostraka.query.regex;

import static java.util.regex.Pattern.compile;

import io.ostraka.query.regex.Instruction.Op;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Parses the structure of a PCRE pattern: alternatives, repeats, groups and references. */
@NullMarked
final class PatternParser {
    private static final int MAX_DEPTH = 250;
    private static final int MAX_COUNT = 100_000;
    private static final java.util.regex.Pattern COUNTS = compile("\\{(\\d+)(,(\\d*))?}");
    private static final java.util.regex.Pattern NUMBER = compile("[+-]?\\d{1,9}");
    private static final java.util.regex.Pattern NAME = compile("[\\pL_][\\pL\\d_]*");
    private static final java.util.regex.Pattern OPTIONS = compile("(\\^?)([imsxnJU]*)-?([imsxnJU]*)([:)])");

    private final PatternReader in;
    private final Map<String, Integer> names = new HashMap<>();
    private final Map<Integer, RegexNode> groups = new HashMap<>();
    private int lastGroup;
    private int depth;

    private PatternParser(PatternReader in) {
        this.in = in;
    }

    static Program parse(PatternReader in) {
        PatternParser parser = new PatternParser(in);
        RegexNode whole = oneOf(parser.branches(false));
        if (!in.atEnd()) {
            throw Pattern.invalid("unmatched closing parenthesis");
        }
        parser.groups.put(0, whole);
        return new PatternCompiler(parser.groups, parser.names, in.memory).compile(whole);
    }

    private static RegexNode oneOf(List<RegexNode> branches) {
        return branches.size() == 1 ? branches.getFirst() : new RegexNode.Alternatives(branches);
    }

    private List<RegexNode> branches(boolean shareGroupNumbers) {
        List<RegexNode> branches = new ArrayList<>();
        int before = lastGroup;
        int highest = lastGroup;
        do {
            lastGroup = shareGroupNumbers ? before : lastGroup;
            List<RegexNode> terms = new ArrayList<>();
            in.skipIgnored();
            while (!in.atEnd() && !in.sees("|") && !in.sees(")")) {
                terms.add(repeated(atom()));
            }
            branches.add(terms.size() == 1 ? terms.getFirst() : new RegexNode.Sequence(terms));
            highest = Math.max(highest, lastGroup);
        } while (in.accept("|"));
        lastGroup = highest;
        return branches;
    }

    private record Counts(int min, int max) {}

    private @Nullable Counts quantifier() {
        in.skipIgnored();
        if (in.accept("*")) {
            return new Counts(0, RegexNode.UNBOUNDED);
        }
        if (in.accept("+")) {
            return new Counts(1, RegexNode.UNBOUNDED);
        }
        if (in.accept("?")) {
            return new Counts(0, 1);
        }
        MatchResult counts = in.sees("{") ? in.accept(COUNTS) : null;
        if (counts == null) {
            return null;
        }
        int min = count(counts.group(1));
        int max = counts.group(2) == null ? min : count(counts.group(3));
        if (max < min) {
            throw Pattern.invalid("numbers out of order in {} quantifier");
        }
        return new Counts(min, max);
    }

    private static int count(String digits) {
        if (digits.isEmpty()) {
            return RegexNode.UNBOUNDED;
        }
        if (digits.length() > 9 || Integer.parseInt(digits) > MAX_COUNT) {
            throw Pattern.invalid("number too big in {} quantifier");
        }
        return Integer.parseInt(digits);
    }

    private RegexNode repeated(RegexNode atom) {
        RegexNode term = atom;
        for (Counts counts = quantifier(); counts != null; counts = quantifier()) {
            term = in.accept("+")
                    ? new RegexNode.Atomic(new RegexNode.Repeat(term, counts.min, counts.max, true))
                    : new RegexNode.Repeat(term, counts.min, counts.max, in.accept("?") == in.has('U'));
        }
        return term;
    }

    private RegexNode atom() {
        if (quantifier() != null) {
            throw Pattern.invalid("quantifier does not follow a repeatable item");
        }
        if (in.accept("(")) {
            return group();
        }
        if (in.accept(".")) {
            return new RegexNode.AnyOf(in.has('s') ? CodePoints.ALL : CodePoints.NOT_NEWLINE);
        }
        if (in.accept("^")) {
            return new RegexNode.Simple(in.has('m') ? Op.LINE_START : Op.TEXT_START);
        }
        if (in.accept("$")) {
            return new RegexNode.Simple(in.has('m') ? Op.LINE_END : Op.FINAL_LINE_END);
        }
        boolean wordEnd = in.accept("[[:>:]]");
        if (wordEnd || in.accept("[[:<:]]")) {
            CodePoints word = in.wordCharacters();
            return new RegexNode.Sequence(
                    List.of(new RegexNode.WordBoundary(word), new RegexNode.Look(new RegexNode.AnyOf(word), wordEnd)));
        }
        return !in.sees("\\N{U+") && in.accept("\\") ? escape() : in.singleCharacter();
    }

    private RegexNode escape() {
        int c = in.next();
        return switch (c) {
            case 'A' -> new RegexNode.Simple(Op.TEXT_START);
            case 'z' -> new RegexNode.Simple(Op.TEXT_END);
            case 'Z' -> new RegexNode.Simple(Op.FINAL_LINE_END);
            case 'G' -> new RegexNode.Simple(Op.SEARCH_START);
            case 'K' -> new RegexNode.Simple(Op.RESET_START);
            case 'X' -> new RegexNode.Simple(Op.GRAPHEME);
            case 'b' -> new RegexNode.WordBoundary(in.wordCharacters());
            case 'B' -> RegexNode.not(new RegexNode.WordBoundary(in.wordCharacters()));
            case 'N' -> new RegexNode.AnyOf(CodePoints.NOT_NEWLINE);
            case 'R' ->
                new RegexNode.Atomic(new RegexNode.Alternatives(List.of(
                        new RegexNode.Sequence(List.of(new RegexNode.Literal('\r'), new RegexNode.Literal('\n'))),
                        new RegexNode.AnyOf(in.memory.add(new CodePoints(NamedClasses.verticalSpace()))))));
            case 'k' -> backreference(groupName());
            case 'g' ->
                in.sees("<") || in.sees("'")
                        ? new RegexNode.Reference(Op.CALL, groupName())
                        : backreference(groupName());
            default -> numberedReferenceOrCharacter(c);
        };
    }

    /** Several digits are an octal character unless that many groups precede them. */
    private RegexNode numberedReferenceOrCharacter(int first) {
        in.unread(Character.charCount(first));
        MatchResult digits = first >= '1' && first <= '9' ? in.accept(NUMBER) : null;
        if (digits != null) {
            if (first >= '8' || Integer.parseInt(digits.group()) <= Math.max(9, lastGroup)) {
                return backreference(digits.group());
            }
            in.unread(digits.group().length());
        }
        in.unread(1);
        return in.singleCharacter();
    }

    private RegexNode backreference(String group) {
        return new RegexNode.Reference(in.has('i') ? Op.FOLDED_BACKREFERENCE : Op.BACKREFERENCE, group);
    }

    /** Reads a name or number in any of the three kinds of delimiters, or a bare number. */
    private String groupName() {
        for (String pair : List.of("<>", "''", "{}")) {
            if (in.accept(pair.substring(0, 1))) {
                return absolute(in.until(pair.charAt(1)));
            }
        }
        MatchResult number = in.accept(NUMBER);
        if (number == null) {
            throw Pattern.invalid("a group name or number is expected");
        }
        return absolute(number.group());
    }

    private String absolute(String reference) {
        if (!NUMBER.matcher(reference).matches()) {
            return reference;
        }
        int base = switch (reference.charAt(0)) {
            case '+' -> lastGroup;
            case '-' -> lastGroup + 1;
            default -> 0;
        };
        return Integer.toString(base + Integer.parseInt(reference));
    }

    private RegexNode group() {
        if (in.accept("*")) {
            return verb(in.until(')'));
        }
        if (!in.accept("?")) {
            return in.has('n') ? body() : capture();
        }
        if (in.sees("=") || in.sees("!") || in.sees("<=") || in.sees("<!")) {
            return lookaround();
        }
        if (in.accept(">")) {
            return new RegexNode.Atomic(body());
        }
        if (in.accept("|")) {
            return oneOf(enclosedBranches(true));
        }
        if (in.accept("(")) {
            return conditional();
        }
        if (in.accept("P=")) {
            return backreference(in.until(')'));
        }
        if (in.accept("P>") || in.accept("&")) {
            return new RegexNode.Reference(Op.CALL, in.until(')'));
        }
        if (in.accept("P") || in.sees("<") || in.sees("'")) {
            String name = groupName();
            if (!NAME.matcher(name).matches()) {
                throw Pattern.invalid("invalid group name " + name);
            }
            names.putIfAbsent(name, lastGroup + 1);
            return capture();
        }
        MatchResult options = in.accept(OPTIONS);
        if (options != null) {
            return withOptions(options);
        }
        String called = in.accept("R)") ? "0" : in.until(')');
        if (!NUMBER.matcher(called).matches()) {
            throw Pattern.invalid("unrecognized character after (? or (?-");
        }
        return new RegexNode.Reference(Op.CALL, absolute(called));
    }

    private static RegexNode verb(String name) {
        return new RegexNode.Simple(
                switch (name) {
                    case "F", "FAIL" -> Op.FAIL;
                    case "SKIP" -> Op.SKIP;
                    case "PRUNE" -> Op.PRUNE;
                    case "COMMIT" -> Op.COMMIT;
                    default -> throw Pattern.invalid("(*" + name + ") is not supported");
                });
    }

    private RegexNode withOptions(MatchResult change) {
        String outer = in.options();
        String inner = (change.group(1).isEmpty() ? outer : outer.replaceAll("[imnsx]", "")) + change.group(2);
        in.setOptions(change.group(3).isEmpty() ? inner : inner.replaceAll("[" + change.group(3) + "]", ""));
        if (change.group(4).equals(")")) {
            return RegexNode.EMPTY;
        }
        RegexNode body = body();
        in.setOptions(outer);
        return body;
    }

    private RegexNode lookaround() {
        boolean behind = in.accept("<");
        if (in.accept("!")) {
            return RegexNode.not(new RegexNode.Look(body(), behind));
        }
        expect("=");
        return new RegexNode.Look(body(), behind);
    }

    private RegexNode conditional() {
        RegexNode condition;
        if (in.accept("?")) {
            condition = lookaround();
        } else if (in.accept("DEFINE)")) {
            condition = new RegexNode.Simple(Op.FAIL);
        } else if (in.sees("<") || in.sees("'")) {
            condition = new RegexNode.Reference(Op.GROUP_IS_SET, groupName());
            expect(")");
        } else {
            condition = new RegexNode.Reference(Op.GROUP_IS_SET, absolute(in.until(')')));
        }
        List<RegexNode> branches = enclosedBranches(false);
        if (branches.size() > 2) {
            throw Pattern.invalid("conditional subpattern contains more than two branches");
        }
        return new RegexNode.Conditional(
                condition, branches.getFirst(), branches.size() == 2 ? branches.get(1) : RegexNode.EMPTY);
    }

    private RegexNode capture() {
        int number = ++lastGroup;
        RegexNode body = body();
        groups.putIfAbsent(number, body);
        return new RegexNode.Capture(number, body);
    }

    private RegexNode body() {
        return oneOf(enclosedBranches(false));
    }

    private List<RegexNode> enclosedBranches(boolean shareGroupNumbers) {
        if (++depth > MAX_DEPTH) {
            throw Pattern.invalid("parentheses are too deeply nested");
        }
        String outer = in.options();
        List<RegexNode> branches = branches(shareGroupNumbers);
        expect(")");
        in.setOptions(outer);
        depth--;
        return branches;
    }

    private void expect(String syntax) {
        if (!in.accept(syntax)) {
            throw Pattern.invalid("missing " + syntax);
        }
    }
}
