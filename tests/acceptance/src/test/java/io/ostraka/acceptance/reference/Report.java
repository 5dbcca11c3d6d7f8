package io.ostraka.acceptance.reference;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonDecimal128;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonValue;
import org.bson.json.JsonMode;
import org.bson.json.JsonWriterSettings;

/** Counts the differences of a run and describes a few examples of each kind. */
final class Report {
    private static final int LINE_LENGTH = 700;
    private static final JsonWriterSettings SHELL =
            JsonWriterSettings.builder().outputMode(JsonMode.SHELL).build();

    private final Map<String, Map<String, Integer>> counts = new TreeMap<>();
    private final Map<String, Integer> groupSizes = new TreeMap<>();
    private final Map<String, Set<String>> examples = new HashMap<>();

    void count(Family family, String label) {
        counts.computeIfAbsent(family.name(), key -> new TreeMap<>()).merge(label, 1, Integer::sum);
    }

    int total(String label) {
        return counts.values().stream()
                .mapToInt(family -> family.getOrDefault(label, 0))
                .sum();
    }

    int total(Difference.Kind kind) {
        return total(kind.name());
    }

    /** Counts a difference, and shrinks it if its group needs another example. */
    void add(Family family, Difference difference, UnaryOperator<Difference> shrink) {
        count(family, difference.kind().name());
        String group = family.name() + " " + difference.signature();
        int wanted = Integer.getInteger("reference.examples", 8);
        boolean hasCodes = difference.mongodb().failed() || difference.ostraka().failed();
        if (groupSizes.merge(group, 1, Integer::sum) <= (hasCodes ? Math.ceilDiv(wanted, 8) : wanted)) {
            examples.computeIfAbsent(group, key -> new LinkedHashSet<>()).add(describe(shrink.apply(difference)));
        }
    }

    /** Counts a documented difference and keeps examples, so that the rule that recognized it can be reviewed. */
    void addDocumented(Family family, Difference difference, String subject) {
        String label = "intentional " + difference.kind() + " (" + subject + ")";
        count(family, label);
        if (groupSizes.merge("~ " + label, 1, Integer::sum) <= Integer.getInteger("reference.examples", 8)) {
            examples.computeIfAbsent("~ " + label, key -> new LinkedHashSet<>()).add(describe(difference));
        }
    }

    String summary() {
        StringBuilder out = new StringBuilder();
        counts.forEach((family, labels) -> out.append(family + " " + labels + "\n"));
        return out.toString();
    }

    String details() {
        StringBuilder out = new StringBuilder();
        groupSizes.forEach((group, size) -> out.append("## " + group + " x" + size + "\n")
                .append(String.join("", examples.getOrDefault(group, Set.of()))));
        return out.toString();
    }

    private static String describe(Difference difference) {
        Case input = difference.input();
        StringBuilder out = new StringBuilder(line("- ", difference.commandText()));
        if (!input.setup().isEmpty()) {
            out.append(line("  setup ", text(new BsonArray(input.setup()))));
        }
        input.data()
                .forEach((name, documents) ->
                        out.append(documents.isEmpty() ? "" : line("  " + name + " ", text(new BsonArray(documents)))));
        return out
                + line("  MongoDB ", describe(difference.mongodb(), difference.kind()))
                + line("  Ostraka ", describe(difference.ostraka(), difference.kind()));
    }

    private static String describe(Outcome outcome, Difference.Kind kind) {
        String errors = outcome.messages().stream()
                .map(message -> message.replaceFirst(".*:: caused by :: ", "") + " ")
                .collect(Collectors.joining());
        if (kind == Difference.Kind.WRITE) {
            return errors + text(outcome.stored());
        }
        return outcome.failed() && kind != Difference.Kind.VALUE ? errors : text(new BsonArray(outcome.replies()));
    }

    private static String line(String label, String text) {
        return label + (text.length() > LINE_LENGTH ? text.substring(0, LINE_LENGTH) + "..." : text) + "\n";
    }

    /** Compact notation that shows types: 1 is an int, 1L a long, 1.0 a double and 1m a decimal. */
    static String text(BsonValue value) {
        return switch (value) {
            case BsonDocument document ->
                document.entrySet().stream()
                        .map(field -> field.getKey() + ":" + text(field.getValue()))
                        .collect(Collectors.joining(",", "{", "}"));
            case BsonArray array -> array.stream().map(Report::text).collect(Collectors.joining(",", "[", "]"));
            case BsonInt64 number -> number.getValue() + "L";
            case BsonDecimal128 number -> number.getValue() + "m";
            default -> {
                String json = new BsonDocument("v", value).toJson(SHELL);
                yield json.substring("{\"v\": ".length(), json.length() - 1).replaceAll("(.)\\1{40,}+", "$1$1$1...");
            }
        };
    }
}
