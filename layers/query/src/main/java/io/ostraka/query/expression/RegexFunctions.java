package io.ostraka.query.expression;

import static io.ostraka.core.error.ErrorCode.INVALID_REGEX_OPTIONS;
import static io.ostraka.core.error.ErrorCode.REGEX_FUNCTION_INVALID;
import static io.ostraka.core.error.ErrorCode.REGEX_FUNCTION_PATTERN_INVALID;
import static io.ostraka.core.error.ErrorCode.REGEX_NOT_STRING;
import static io.ostraka.core.error.ErrorCode.REGEX_OPTIONS_IN_BOTH;
import static io.ostraka.core.error.ErrorCode.REGEX_OPTIONS_NOT_STRING;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.regex.Pattern;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.value.Values;
import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Functions of regular expressions. */
final class RegexFunctions {
    private static final List<String> NAMES = List.of("input", "regex", "options");

    static final List<Function> ALL = List.of(
            function("$regexFind", 1, found -> found.isEmpty() ? BsonNull.VALUE : found.get(0)),
            function("$regexFindAll", Integer.MAX_VALUE, found -> found),
            function("$regexMatch", 1, found -> Values.of(!found.isEmpty())));

    private record Compiled(BsonValue regex, BsonValue options, Pattern pattern) {}

    /** The pattern that one call has used last. It is held weakly, because a computed one can be large and is not charged. */
    private WeakReference<Compiled> last = new WeakReference<>(null);

    private RegexFunctions() {}

    private static Function function(String name, int most, java.util.function.Function<BsonArray, BsonValue> result) {
        return Function.named(name, 2, NAMES, new Function.Body() {
            @Override
            public BsonValue apply(BsonValue[] arguments, RunContext context) {
                return prepare().apply(arguments, context);
            }

            @Override
            public Function.Body prepare() {
                RegexFunctions call = new RegexFunctions();
                return (arguments, context) -> result.apply(call.find(name, arguments, most, context));
            }
        });
    }

    private BsonArray find(String name, BsonValue[] arguments, int most, RunContext context) {
        if (Values.isNullish(arguments[0]) || Values.isNullish(arguments[1])) {
            return new BsonArray();
        }
        Compiled compiled = last.get();
        if (compiled == null || !compiled.regex.equals(arguments[1]) || !compiled.options.equals(arguments[2])) {
            compiled = new Compiled(arguments[1], arguments[2], pattern(name, arguments));
            last = new WeakReference<>(compiled);
        }
        Pattern pattern = compiled.pattern;
        if (!arguments[0].isString()) {
            throw REGEX_FUNCTION_INVALID.because(
                    "%s needs 'input' to be of type string, found %s", name, Values.typeName(arguments[0]));
        }
        byte[] utf8 = arguments[0].asString().getValue().getBytes(StandardCharsets.UTF_8);
        int from = 0;
        int counted = 0;
        int index = 0;
        try (BoundedArray all = new BoundedArray(name, context)) {
            while ((from == 0 || from < utf8.length) && all.values().size() < most) {
                Optional<Pattern.Match> match = pattern.find(utf8, from, context.interruption()::check);
                if (match.isEmpty()) {
                    break;
                }
                for (; counted < match.get().begin(); counted = next(utf8, counted)) {
                    index++;
                }
                all.add(describe(utf8, match.get(), index));
                int end = match.get().end();
                from = end > match.get().begin() ? end : next(utf8, end);
            }
            return all.values();
        }
    }

    private static int next(byte[] utf8, int at) {
        int next = at + 1;
        while (next < utf8.length && (utf8[next] & 0xC0) == 0x80) {
            next++;
        }
        return next;
    }

    private static BsonDocument describe(byte[] utf8, Pattern.Match match, int index) {
        BsonArray captures = new BsonArray();
        for (int i = 0; i < match.groups().size(); i += 2) {
            int begin = match.groups().get(i);
            captures.add(
                    begin < 0
                            ? BsonNull.VALUE
                            : text(utf8, begin, match.groups().get(i + 1)));
        }

        return new BsonDocument("match", text(utf8, match.begin(), match.end()))
                .append("idx", new BsonInt32(index))
                .append("captures", captures);
    }

    private static BsonString text(byte[] utf8, int begin, int end) {
        return new BsonString(new String(utf8, begin, end - begin, StandardCharsets.UTF_8));
    }

    private static Pattern pattern(String name, BsonValue[] arguments) {
        String options = arguments[2].isString() ? arguments[2].asString().getValue() : "";
        if (!Values.isNullish(arguments[2]) && !arguments[2].isString()) {
            throw REGEX_OPTIONS_NOT_STRING.because("%s needs 'options' to be of type string", name);
        }
        if (arguments[1].isRegularExpression()) {
            String own = arguments[1].asRegularExpression().getOptions();
            if (!own.isEmpty() && !options.isEmpty()) {
                throw REGEX_OPTIONS_IN_BOTH.because("%s: found regex option(s) in both 'regex' and 'options'", name);
            }
            return compiled(name, arguments[1].asRegularExpression().getPattern(), own + options);
        }
        if (!arguments[1].isString()) {
            throw REGEX_NOT_STRING.because(
                    "%s needs 'regex' to be of type string or regex, found %s", name, Values.typeName(arguments[1]));
        }
        return compiled(name, arguments[1].asString().getValue(), options);
    }

    private static Pattern compiled(String name, String pattern, String options) {
        String unknown = options.replaceAll("[imsxu]", "");
        if (!unknown.isEmpty()) {
            throw INVALID_REGEX_OPTIONS.because("%s: invalid flag in regex options: %s", name, unknown);
        }
        try {
            return Pattern.of(pattern, options);
        } catch (CommandException e) {
            if (e.code() != ErrorCode.INVALID_REGEX) {
                throw e;
            }
            throw REGEX_FUNCTION_PATTERN_INVALID.because("%s: %s", name, e.getMessage());
        }
    }
}
