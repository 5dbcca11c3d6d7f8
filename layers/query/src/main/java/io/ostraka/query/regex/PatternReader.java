package io.ostraka.query.regex;

import com.ibm.icu.text.UnicodeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads the characters, escapes and character classes of a pattern, and tracks the options in force. */
@NullMarked
final class PatternReader {
    private static final java.util.regex.Pattern POSIX_CLASS = java.util.regex.Pattern.compile("\\[:(\\^?)([a-z]+):]");

    final RegexMemory memory;
    private final String text;
    private final boolean strict;
    private int position;
    private String options;
    private boolean unicode;
    private boolean quoted;

    /** @param strict whether an unknown escape is an error, or stands for its letter */
    PatternReader(String text, String options, boolean strict, RegexMemory memory) {
        this.memory = memory;
        this.text = text;
        this.options = options;
        this.strict = strict;
        while (text.startsWith("(*", position)) {
            if (accept("(*UCP)")) {
                unicode = true;
            } else if (!(accept("(*UTF)") || accept("(*UTF8)") || accept("(*LF)") || accept("(*BSR_UNICODE)"))) {
                break;
            }
        }
    }

    String options() {
        return options;
    }

    void setOptions(String replacement) {
        options = replacement;
    }

    boolean has(char option) {
        return options.indexOf(option) >= 0;
    }

    boolean atEnd() {
        return position == text.length();
    }

    /** Whether this syntax comes next. Between {@code \Q} and {@code \E} nothing is syntax. */
    boolean sees(String syntax) {
        return !quoted && text.startsWith(syntax, position);
    }

    boolean accept(String syntax) {
        boolean found = sees(syntax);
        position += found ? syntax.length() : 0;
        return found;
    }

    @Nullable
    MatchResult accept(java.util.regex.Pattern syntax) {
        Matcher matcher = syntax.matcher(text).region(position, text.length());
        if (quoted || !matcher.lookingAt()) {
            return null;
        }
        position = matcher.end();
        return matcher;
    }

    void unread(int characters) {
        position -= characters;
    }

    int next() {
        if (atEnd()) {
            throw Pattern.invalid("unexpected end of pattern");
        }
        int c = text.codePointAt(position);
        position += Character.charCount(c);
        return c;
    }

    /** Returns the text before a terminator, and consumes both. */
    String until(char terminator) {
        int end = text.indexOf(terminator, position);
        if (end < 0) {
            throw Pattern.invalid("missing " + terminator);
        }
        String part = text.substring(position, end);
        position = end + 1;
        return part;
    }

    /** Skips comments, quote marks and, with option x, white space. */
    void skipIgnored() {
        for (skipQuoteMarks(); !quoted && !atEnd(); skipQuoteMarks()) {
            if (accept("(?#")) {
                until(')');
            } else if (has('x') && sees("#")) {
                int end = text.indexOf('\n', position);
                position = end < 0 ? text.length() : end;
            } else if (has('x') && " \t\n\13\f\r\u0085\u200E\u200F\u2028\u2029".indexOf(text.charAt(position)) >= 0) {
                position++;
            } else {
                return;
            }
        }
    }

    private void skipQuoteMarks() {
        while (sees("\\Q") || text.startsWith("\\E", position)) {
            quoted = sees("\\Q");
            position += 2;
        }
    }

    CodePoints wordCharacters() {
        return memory.add(new CodePoints(NamedClasses.posix("word", unicode)));
    }

    /** Reads a term that matches exactly one character. */
    RegexNode singleCharacter() {
        if (strict && sees("[:") && accept(POSIX_CLASS) != null) {
            throw Pattern.invalid("POSIX named classes are supported only within a class");
        }
        UnicodeSet set = accept("[") ? bracketClass() : escapedClass();
        if (set == null) {
            int c = character();
            if (!has('i')) {
                return new RegexNode.Literal(c);
            }
            set = new UnicodeSet(c, c).closeOver(UnicodeSet.SIMPLE_CASE_INSENSITIVE);
        }
        return new RegexNode.AnyOf(memory.add(new CodePoints(set)));
    }

    private UnicodeSet bracketClass() {
        boolean negated = accept("^");
        UnicodeSet ranges = new UnicodeSet();
        UnicodeSet classes = new UnicodeSet();
        skipQuoteMarks();
        do {
            if (atEnd()) {
                throw Pattern.invalid("missing terminating ] for character class");
            }
            UnicodeSet named = namedClass();
            if (named != null) {
                classes.addAll(named);
            } else {
                addRange(ranges);
            }
            skipQuoteMarks();
        } while (!accept("]"));
        classes.addAll(has('i') ? ranges.closeOver(UnicodeSet.SIMPLE_CASE_INSENSITIVE) : ranges);
        return negated ? classes.complement() : classes;
    }

    private void addRange(UnicodeSet set) {
        int first = character();
        int last = first;
        skipQuoteMarks();
        if (!sees("-]") && accept("-")) {
            skipQuoteMarks();
            if (namedClass() != null) {
                throw Pattern.invalid("invalid range in character class");
            }
            last = character();
        }
        if (last < first) {
            throw Pattern.invalid("range out of order in character class");
        }
        set.add(first, last);
    }

    private @Nullable UnicodeSet namedClass() {
        MatchResult posix = sees("[:") ? accept(POSIX_CLASS) : null;
        if (posix == null) {
            return escapedClass();
        }
        String name = posix.group(2);
        boolean folded = has('i') && !unicode && (name.equals("upper") || name.equals("lower"));
        UnicodeSet set = NamedClasses.posix(folded ? "alpha" : name, unicode);
        return posix.group(1).isEmpty() ? set : set.complement();
    }

    private @Nullable UnicodeSet escapedClass() {
        int start = position;
        int letter = accept("\\") ? next() : 0;
        UnicodeSet set = switch (letter) {
            case 'd', 'D' -> NamedClasses.posix("digit", unicode);
            case 'w', 'W' -> NamedClasses.posix("word", unicode);
            case 's', 'S' -> NamedClasses.posix("space", unicode);
            case 'h', 'H' -> NamedClasses.posix("blank", true);
            case 'v', 'V' -> NamedClasses.verticalSpace();
            case 'p', 'P' ->
                accept("{^")
                        ? NamedClasses.property(until('}')).complement()
                        : NamedClasses.property(accept("{") ? until('}') : Character.toString(next()));
            default -> null;
        };
        if (set == null) {
            position = start;
            return null;
        }
        return Character.isUpperCase(letter) ? set.complement() : set;
    }

    private int character() {
        if (!accept("\\")) {
            return next();
        }
        if (accept("x{") || accept("N{U+")) {
            return bracedCodePoint(16);
        }
        if (accept("o{")) {
            return bracedCodePoint(8);
        }
        int c = next();
        int control = "abefnrt".indexOf(c);
        if (control >= 0) {
            return "\7\b\33\f\n\r\t".charAt(control);
        }
        if (c >= '0' && c <= '7') {
            position--;
            return digits(8, 3);
        }
        if (c == 'x') {
            return digits(16, 2);
        }
        if (c == 'u' && !strict) {
            return digits(16, 4);
        }
        if (c == 'c') {
            return Character.toUpperCase(next()) ^ 0x40;
        }
        if (strict && c < 0x80 && Character.isLetter(c)) {
            throw Pattern.invalid("unrecognized escape \\" + Character.toString(c));
        }
        return c;
    }

    private int bracedCodePoint(int radix) {
        int c = sees("}") ? -1 : digits(radix, 8);
        if (!accept("}") || !Character.isValidCodePoint(c) || Character.getType(c) == Character.SURROGATE) {
            throw Pattern.invalid("invalid code point in \\x{} or \\o{}");
        }
        return c;
    }

    private int digits(int radix, int most) {
        int value = 0;
        for (int i = 0;
                i < most
                        && !atEnd()
                        && text.charAt(position) < 0x80
                        && Character.digit(text.charAt(position), radix) >= 0;
                i++) {
            value = value * radix + Character.digit(next(), radix);
        }
        return value;
    }
}
