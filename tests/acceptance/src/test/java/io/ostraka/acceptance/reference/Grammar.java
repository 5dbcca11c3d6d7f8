package io.ostraka.acceptance.reference;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/**
 * Generates values from grammars in the resource directory {@code grammars}.
 *
 * <p>A rule is {@code name = choice | 3* weighted choice} and may continue on indented lines. In a choice,
 * {@code <name>} expands a rule and {@code (? text ?)} is kept half of the time. The result is shell syntax, in which
 * {@code 1L} is a long and {@code 1m} a decimal.
 */
final class Grammar {
    private static final Pattern WEIGHTED = Pattern.compile("(\\d+)\\* (.*)");
    private static final Pattern OPTIONAL = Pattern.compile("\\(\\?(.*?)\\?\\)");
    private static final Pattern RULE = Pattern.compile("<(\\w+)>");
    private static final Pattern STRING_OR_NUMBER =
            Pattern.compile("\"(?:\\\\.|[^\"\\\\])*\"|(-?\\d[\\d.]*(?:E[+-]\\d+)?)([Lm])\\b");

    private final Map<String, List<String>> rules = new HashMap<>();

    Grammar(String... names) {
        for (String name : names) {
            try (InputStream in = Grammar.class.getResourceAsStream("/grammars/" + name + ".grammar")) {
                new String(in.readAllBytes(), StandardCharsets.UTF_8)
                        .replaceAll("\n +", " ")
                        .lines()
                        .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                        .forEach(this::addRule);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private void addRule(String line) {
        String[] sides = line.split(" = ", 2);
        List<String> choices = new ArrayList<>();
        for (String choice : sides[1].split(" \\| ", -1)) {
            Matcher weighted = WEIGHTED.matcher(choice);
            choices.addAll(
                    weighted.matches()
                            ? Collections.nCopies(Integer.parseInt(weighted.group(1)), weighted.group(2))
                            : List.of(choice));
        }
        if (rules.put(sides[0], choices) != null) {
            throw new IllegalArgumentException("Duplicate rule " + sides[0]);
        }
    }

    BsonValue generate(String rule, Draw random) {
        String text = STRING_OR_NUMBER.matcher(expand(rule, random)).replaceAll(match -> switch (match.group(2)) {
            case null -> "$0";
            case "L" -> "NumberLong('$1')";
            default -> "NumberDecimal('$1')";
        });
        return BsonDocument.parse("{value: " + text + "}").get("value");
    }

    String expand(String rule, Draw random) {
        String choice = OPTIONAL.matcher(random.pick(rules.get(rule))).replaceAll(_ -> random.maybe(50, "$1"));
        return RULE.matcher(choice).replaceAll(match -> Matcher.quoteReplacement(expand(match.group(1), random)));
    }
}
