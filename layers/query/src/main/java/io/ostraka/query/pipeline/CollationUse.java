package io.ostraka.query.pipeline;

import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Decides whether a collation can change a stage's result. Unlisted stages and operators are assumed to depend on it. */
@NullMarked
final class CollationUse {
    private static final Set<String> COMPARISONS = Set.of("$cmp", "$eq", "$gt", "$gte", "$lt", "$lte", "$ne");
    private static final Set<String> INDEPENDENT_CONDITIONS = Set.of("$options", "$regex", "$type");
    private static final Set<String> INDEPENDENT_OPERATORS = Set.of("""
            $abs $add $avg $ceil $count $divide $exp $floor $ln $log $log10 $mod $multiply $pow $round $sqrt
            $stdDevPop $stdDevSamp $subtract $sum $trunc
            $and $cond $ifNull $let $literal $not $or $switch
            $arrayElemAt $concatArrays $filter $first $isArray $last $map $push $range $reduce $reverseArray $size $slice $zip
            $arrayToObject $getField $mergeObjects $objectToArray $setField $unsetField
            $concat $ltrim $regexFind $regexFindAll $regexMatch $replaceAll $replaceOne $rtrim $split $strLenBytes
            $strLenCP $substr $substrBytes $substrCP $toLower $toUpper $trim
            $dateAdd $dateDiff $dateFromParts $dateFromString $dateSubtract $dateToParts $dateToString $dateTrunc
            $dayOfMonth $dayOfWeek $dayOfYear $hour $millisecond $minute $month $second $week $year
            $convert $isNumber $toBool $toDate $toDecimal $toDouble $toInt $toLong $toObjectId $toString $type
            """.split("\\s+"));

    private CollationUse() {}

    static boolean inStage(BsonDocument stage) {
        return anyField(stage, (name, argument) -> switch (name) {
            case "$count", "$limit", "$sample", "$skip", "$unset", "$unwind" -> false;
            case "$addFields", "$project", "$redact", "$replaceRoot", "$replaceWith", "$set" -> inExpression(argument);
            case "$group" ->
                anyField(
                        argument,
                        (field, value) -> field.equals("_id") ? !isNonStringConstant(value) : inExpression(value));
            case "$match" -> inFilter(argument);
            default -> true;
        });
    }

    private static boolean inExpression(BsonValue expression) {
        return elements(expression).stream().anyMatch(CollationUse::inExpression)
                || anyField(expression, (name, argument) -> inOperator(name, argument) || inExpression(argument));
    }

    private static boolean inOperator(String name, BsonValue arguments) {
        return COMPARISONS.contains(name)
                ? elements(arguments).stream().noneMatch(CollationUse::isNonStringConstant)
                : name.startsWith("$") && !INDEPENDENT_OPERATORS.contains(name);
    }

    private static boolean inFilter(BsonValue filter) {
        return anyField(filter, (name, value) -> switch (name) {
            case "$and", "$nor", "$or" -> elements(value).stream().anyMatch(CollationUse::inFilter);
            case "$comment" -> false;
            case "$expr" -> inExpression(value);
            default -> inCondition(value);
        });
    }

    private static boolean inCondition(BsonValue condition) {
        boolean independent =
                condition instanceof BsonDocument operators && INDEPENDENT_CONDITIONS.containsAll(operators.keySet());
        return !independent && containsString(condition);
    }

    private static boolean containsString(BsonValue value) {
        return value.isString()
                || value.isSymbol()
                || elements(value).stream().anyMatch(CollationUse::containsString)
                || anyField(value, (_, inner) -> containsString(inner));
    }

    private static boolean isNonStringConstant(BsonValue value) {
        return value.isNumber() || value.isBoolean() || value.isNull() || value.isDateTime() || value.isObjectId();
    }

    private static List<BsonValue> elements(BsonValue value) {
        return value instanceof BsonArray array ? array : List.of();
    }

    private static boolean anyField(BsonValue value, BiPredicate<String, BsonValue> condition) {
        return value instanceof BsonDocument document
                && document.entrySet().stream().anyMatch(field -> condition.test(field.getKey(), field.getValue()));
    }
}
