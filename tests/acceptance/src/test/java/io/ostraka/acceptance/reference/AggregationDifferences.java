package io.ostraka.acceptance.reference;

import io.ostraka.core.bson.ValueOrder;
import io.ostraka.query.value.Arithmetic;
import io.ostraka.query.value.Values;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonNull;
import org.bson.BsonValue;

/** Recognizes the differences in aggregation that docs/reference/differences-in-detail.md describes. */
final class AggregationDifferences {
    private static final Pattern INEXACT =
            operators("a?(sin|cos|tan)h?|atan2|exp|ln|log|log10|pow|stdDev(Pop|Samp)|covariance(Pop|Samp)");

    private static final Pattern CHOOSING = operators("(min|max)N?|addToSet|densify|set(Union|Intersection)");
    private static final Pattern DATE_ADD = operators("date(Add|Subtract)");
    private static final Pattern ROUNDING = operators("ceil|floor");
    private static final Pattern DATES =
            operators("toDate|convert|date\\w+|dayOf\\w+|iso\\w+|year|month|week|hour|minute|second");
    private static final Pattern SORT_THROUGH_ARRAY = Pattern.compile("\"sortBy\": \\{\"(a\\.|os\\.)");

    private static final Pattern LENIENT_DATE =
            Pattern.compile("T\\d:\\d\\d ?pm|\\d \\d+\", \"format\": \"[^\"]*%Z|\"format\": \"%Y %[^mbB] %d\"");
    private static final Pattern WRAPPED_KEY = Pattern.compile("\\{:(M(in|ax)Key)}");
    private static final Pattern LENIENT_MESSAGE =
            Pattern.compile("used to partition cannot evaluate|Unrecognized window function, \\$mergeObjects");
    private static final Pattern LONG_MONTH_NAME = Pattern.compile("\"\\d{4}-[A-Za-z]{5,}-\\d");
    private static final Pattern CURRENT_IN_RANGE =
            Pattern.compile("\"sortBy\": \\{\"(\\w+)\".*\"range\": \\[[^]]*\"current\"");
    private static final Pattern REPEATED_UNSET = Pattern.compile("\"\\$unset\": \\[(\"\\w+\"), \\1]");
    private static final Pattern STATISTICS = operators("stdDev(Pop|Samp)|covariance(Pop|Samp)");

    /** Errors of MongoDB for input to which Ostraka gives a meaning. */
    private static final Set<Integer> LENIENT =
            Set.of(18537, 31034, 40237, 4341115, 5371602, 5423900, 5624903, 5733408, 5876900);

    private static final BigDecimal DOUBLE_TOLERANCE = new BigDecimal("1e-14");
    private static final BigDecimal DECIMAL_TOLERANCE = new BigDecimal("1e-31");

    private AggregationDifferences() {}

    static Optional<String> subject(Difference difference) {
        String command = difference.input().commands().getFirst().toJson();
        if (LENIENT_DATE.matcher(command).find()
                && !difference.ostraka().failed()
                && (difference.mongodb().failed()
                        ? difference.mongodb().codes().equals(List.of(241))
                        : command.contains("onError"))) {
            return Optional.of("Lenient date strings");
        }
        return switch (difference.kind()) {
            case VALUE -> valueSubject(difference, command);
            case WRITE ->
                Optional.of("Lenient aggregation arguments")
                        .filter(_ -> (difference.mongodb().codes().equals(List.of(31250))
                                        && REPEATED_UNSET.matcher(command).find())
                                || lenientMerge(difference, command));
            case ACCEPTED ->
                Optional.of("Lenient aggregation arguments")
                        .filter(_ -> lenientMerge(difference, command)
                                || LENIENT.containsAll(difference.mongodb().codes())
                                || LENIENT_MESSAGE
                                        .matcher(difference.mongodb().messages().getFirst())
                                        .find());
            default -> Optional.empty();
        };
    }

    private static Optional<String> valueSubject(Difference difference, String command) {
        if (INEXACT.matcher(command).find() && differsOnlyBy(difference, AggregationDifferences::lastDigits)) {
            return Optional.of("Last digits of inexact functions");
        }
        if (STATISTICS.matcher(command).find()
                && command.contains("\"window\"")
                && differsOnlyBy(difference, AggregationDifferences::drifted)) {
            return Optional.of("Sliding window statistics");
        }
        if (command.contains("\"format\": \"%Y %j %d\"") && differsOnlyBy(difference, AggregationDifferences::dates)) {
            return Optional.of("%j in $dateFromString");
        }
        if (command.contains("\"defaults\"") && differsOnlyBy(difference, AggregationDifferences::droppedNull)) {
            return Optional.of("Missing defaults of $zip");
        }
        if (command.contains("\"startOfWeek\": null")
                && !command.contains("\"unit\": \"week\"")
                && differsOnlyBy(difference, (theirs, _) -> theirs.isNull())) {
            return Optional.of("startOfWeek: null");
        }
        if (LONG_MONTH_NAME.matcher(command).find() && differsOnlyBy(difference, (_, ours) -> ours.isDateTime())) {
            return Optional.of("Lenient date strings");
        }
        if (command.contains("$replaceAll")
                && differsOnlyBy(
                        difference,
                        (theirs, _) -> theirs.isString()
                                && theirs.asString().getValue().contains("\uFFFD"))) {
            return Optional.of("$replaceAll of the empty string");
        }
        if (CHOOSING.matcher(command).find() && differsOnlyBy(difference, ValueOrder::equal)) {
            return Optional.of("Choice among equal values");
        }
        if (DATES.matcher(command).find()
                && command.contains("\"$oid\": \"f")
                && differsOnlyBy(
                        difference, (theirs, ours) -> theirs.getBsonType() == ours.getBsonType() && !ours.isArray())) {
            return Optional.of("Dates of ObjectIds after 2038");
        }
        if (DATE_ADD.matcher(command).find() && differsOnlyBy(difference, AggregationDifferences::lostSecond)) {
            return Optional.of("$dateAdd before 1970");
        }
        if (ROUNDING.matcher(command).find()
                && differsOnlyBy(
                        difference,
                        (theirs, ours) -> Values.isNaN(theirs)
                                && ours.isDecimal128()
                                && Math.abs(Values.toDouble(ours)) >= 1e34)) {
            return Optional.of("$ceil and $floor of huge decimals");
        }
        if (SORT_THROUGH_ARRAY.matcher(command).find()
                && !command.contains("$sortArray")
                && agreeOn(difference, document -> document.get("_id", BsonNull.VALUE))) {
            return Optional.of("Paths through arrays in sortBy");
        }
        if (command.contains("$densify")
                && (densifiesFromMonthEnd(command) || mixesNullAndMissingPartitions(difference, command))
                && storedDocuments(difference.mongodb()).equals(storedDocuments(difference.ostraka()))) {
            return Optional.of("Duplicates in $densify");
        }
        if (command.contains("$percentile")
                && differsOnlyBy(
                        difference,
                        (theirs, ours) -> theirs.equals(new BsonDouble(Double.MIN_NORMAL))
                                && ours.isDouble()
                                && ours.asDouble().getValue() < Double.MIN_NORMAL)) {
            return Optional.of("Largest percentile");
        }
        if (dependsOnOrderOfTies(difference, command)) {
            return Optional.of("Choice among equal values");
        }
        if (WRAPPED_KEY
                        .matcher(Report.text(new BsonArray(difference.mongodb().replies())))
                        .find()
                && unwrapped(difference.mongodb()).equals(unwrapped(difference.ostraka()))) {
            return Optional.of("MinKey and MaxKey in $group");
        }
        return Optional.empty();
    }

    private static boolean densifiesFromMonthEnd(String command) {
        return command.contains("\"month\"") && command.contains("-01-31T");
    }

    private static boolean mixesNullAndMissingPartitions(Difference difference, String command) {
        return command.contains("[\"g\"]")
                && difference.input().data().get("@coll").stream().anyMatch(document -> document.isNull("g"));
    }

    /** A range that ends at "current" separates documents with equal sort keys, whose order is unspecified. */
    private static boolean dependsOnOrderOfTies(Difference difference, String command) {
        Matcher window = CURRENT_IN_RANGE.matcher(command);
        if (!window.find()) {
            return false;
        }
        Map<BsonValue, List<BsonValue>> idsByKey = new TreeMap<>(ValueOrder.ORDER);
        for (BsonDocument document : difference.input().data().get("@coll")) {
            idsByKey.computeIfAbsent(document.get(window.group(1), BsonNull.VALUE), _ -> new ArrayList<>())
                    .add(document.get("_id"));
        }
        List<BsonValue> tied = idsByKey.values().stream()
                .filter(ids -> ids.size() > 1)
                .flatMap(List::stream)
                .toList();
        return !tied.isEmpty()
                && agreeOn(difference, document -> tied.contains(document.get("_id")) ? document.get("_id") : document);
    }

    /** A variable of {@code let} without a value, or {@code on: "_id"} under a collation. */
    private static boolean lenientMerge(Difference difference, String command) {
        List<Integer> codes = difference.mongodb().codes();
        return (codes.equals(List.of(17276)) && command.contains("\"let\": {\"p\""))
                || ((codes.equals(List.of(51183)) || codes.equals(List.of(51190)))
                        && command.contains("\"on\": \"_id\"")
                        && command.contains("\"collation\""));
    }

    private static Stream<BsonDocument> results(Outcome outcome) {
        return outcome.replies().getLast().getArray("documents", new BsonArray()).stream()
                .map(BsonValue::asDocument);
    }

    private static boolean agreeOn(Difference difference, Function<BsonDocument, BsonValue> part) {
        return results(difference.mongodb())
                .map(part)
                .toList()
                .equals(results(difference.ostraka()).map(part).toList());
    }

    /** Documents that {@code $densify} generates have no {@code _id}. */
    private static List<BsonDocument> storedDocuments(Outcome outcome) {
        return results(outcome).filter(document -> document.containsKey("_id")).toList();
    }

    private static List<String> unwrapped(Outcome outcome) {
        return results(outcome)
                .map(document -> WRAPPED_KEY.matcher(Report.text(document)).replaceAll("$1"))
                .sorted()
                .toList();
    }

    private static boolean dates(BsonValue theirs, BsonValue ours) {
        return theirs.isDateTime() && ours.isDateTime();
    }

    private static boolean drifted(BsonValue theirs, BsonValue ours) {
        return Values.isNumber(theirs)
                && Values.isNumber(ours)
                && Math.abs(Values.toDouble(theirs) - Values.toDouble(ours)) < 1e-6;
    }

    private static boolean droppedNull(BsonValue theirs, BsonValue ours) {
        return theirs.isArray()
                && ours.isArray()
                && ours.asArray().stream()
                        .filter(value -> !value.isNull())
                        .toList()
                        .equals(theirs.asArray().getValues());
    }

    private static boolean lostSecond(BsonValue theirs, BsonValue ours) {
        return theirs.isDateTime()
                && ours.isDateTime()
                && ours.asDateTime().getValue() - theirs.asDateTime().getValue() == 1000;
    }

    private static boolean lastDigits(BsonValue theirs, BsonValue ours) {
        if (theirs.getBsonType() != ours.getBsonType()
                || !(ours.isDouble() || ours.isDecimal128())
                || !Arithmetic.isFinite(theirs)
                || !Arithmetic.isFinite(ours)) {
            return false;
        }
        BigDecimal tolerance =
                Arithmetic.toBigDecimal(ours).abs().multiply(ours.isDouble() ? DOUBLE_TOLERANCE : DECIMAL_TOLERANCE);
        return Arithmetic.toBigDecimal(theirs)
                        .subtract(Arithmetic.toBigDecimal(ours))
                        .abs()
                        .compareTo(tolerance)
                <= 0;
    }

    static boolean differsOnlyBy(Difference difference, BiPredicate<BsonValue, BsonValue> tolerated) {
        return agree(
                new BsonArray(difference.mongodb().replies()),
                new BsonArray(difference.ostraka().replies()),
                tolerated);
    }

    private static boolean agree(BsonValue theirs, BsonValue ours, BiPredicate<BsonValue, BsonValue> tolerated) {
        if (theirs instanceof BsonDocument one && ours instanceof BsonDocument other) {
            return List.copyOf(one.keySet()).equals(List.copyOf(other.keySet()))
                    && one.keySet().stream().allMatch(name -> agree(one.get(name), other.get(name), tolerated));
        }
        if (theirs instanceof BsonArray one && ours instanceof BsonArray other) {
            return one.size() != other.size()
                    ? tolerated.test(theirs, ours)
                    : IntStream.range(0, one.size()).allMatch(i -> agree(one.get(i), other.get(i), tolerated));
        }
        return Outcome.identical(theirs, ours) || tolerated.test(theirs, ours);
    }

    private static Pattern operators(String names) {
        return Pattern.compile("\"\\$(" + names + ")\":");
    }
}
