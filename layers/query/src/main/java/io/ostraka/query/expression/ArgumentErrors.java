package io.ostraka.query.expression;

import static io.ostraka.core.error.ErrorCode.ACCUMULATOR_N_NEEDS_INPUT;
import static io.ostraka.core.error.ErrorCode.ACCUMULATOR_N_NEEDS_N;
import static io.ostraka.core.error.ErrorCode.ACCUMULATOR_N_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.ACCUMULATOR_N_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.COND_MISSING_ELSE;
import static io.ostraka.core.error.ErrorCode.COND_MISSING_IF;
import static io.ostraka.core.error.ErrorCode.COND_MISSING_THEN;
import static io.ostraka.core.error.ErrorCode.COND_UNKNOWN_FIELD;
import static io.ostraka.core.error.ErrorCode.DATE_ADD_MISSING;
import static io.ostraka.core.error.ErrorCode.DATE_ADD_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.DATE_DIFF_NEEDS_END;
import static io.ostraka.core.error.ErrorCode.DATE_DIFF_NEEDS_START;
import static io.ostraka.core.error.ErrorCode.DATE_DIFF_NEEDS_UNIT;
import static io.ostraka.core.error.ErrorCode.DATE_DIFF_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.DATE_DIFF_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.DATE_FROM_PARTS_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.DATE_FROM_PARTS_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.DATE_FROM_STRING_NEEDS_TEXT;
import static io.ostraka.core.error.ErrorCode.DATE_FROM_STRING_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.DATE_FROM_STRING_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.DATE_PART_NEEDS_DATE;
import static io.ostraka.core.error.ErrorCode.DATE_PART_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.DATE_TO_PARTS_NEEDS_DATE;
import static io.ostraka.core.error.ErrorCode.DATE_TO_PARTS_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.DATE_TO_PARTS_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.DATE_TO_STRING_NEEDS_DATE;
import static io.ostraka.core.error.ErrorCode.DATE_TO_STRING_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.DATE_TO_STRING_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.DATE_TRUNC_NEEDS_DATE;
import static io.ostraka.core.error.ErrorCode.DATE_TRUNC_NEEDS_UNIT;
import static io.ostraka.core.error.ErrorCode.DATE_TRUNC_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.DATE_TRUNC_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.DATE_UNIT_INVALID;
import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.FILTER_NEEDS_COND;
import static io.ostraka.core.error.ErrorCode.FILTER_NEEDS_INPUT;
import static io.ostraka.core.error.ErrorCode.FILTER_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.FILTER_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.GET_FIELD_NEEDS_FIELD;
import static io.ostraka.core.error.ErrorCode.GET_FIELD_NEEDS_INPUT;
import static io.ostraka.core.error.ErrorCode.GET_FIELD_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.IDL_FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.IDL_UNKNOWN_FIELD;
import static io.ostraka.core.error.ErrorCode.LET_NEEDS_IN;
import static io.ostraka.core.error.ErrorCode.LET_NEEDS_VARS;
import static io.ostraka.core.error.ErrorCode.LET_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.LET_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.MAP_NEEDS_IN;
import static io.ostraka.core.error.ErrorCode.MAP_NEEDS_INPUT;
import static io.ostraka.core.error.ErrorCode.MAP_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.MAP_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.REDUCE_NEEDS_IN;
import static io.ostraka.core.error.ErrorCode.REDUCE_NEEDS_INITIAL_VALUE;
import static io.ostraka.core.error.ErrorCode.REDUCE_NEEDS_INPUT;
import static io.ostraka.core.error.ErrorCode.REDUCE_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.REDUCE_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.REGEX_FUNCTION_NEEDS_INPUT;
import static io.ostraka.core.error.ErrorCode.REGEX_FUNCTION_NEEDS_REGEX;
import static io.ostraka.core.error.ErrorCode.REGEX_FUNCTION_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.REGEX_FUNCTION_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.REPLACE_NEEDS_FIND;
import static io.ostraka.core.error.ErrorCode.REPLACE_NEEDS_INPUT;
import static io.ostraka.core.error.ErrorCode.REPLACE_NEEDS_REPLACEMENT;
import static io.ostraka.core.error.ErrorCode.REPLACE_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.REPLACE_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.SET_FIELD_NEEDS_FIELD;
import static io.ostraka.core.error.ErrorCode.SET_FIELD_NEEDS_INPUT;
import static io.ostraka.core.error.ErrorCode.SET_FIELD_NEEDS_VALUE;
import static io.ostraka.core.error.ErrorCode.SET_FIELD_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.SET_FIELD_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.SORT_ARRAY_NEEDS_INPUT;
import static io.ostraka.core.error.ErrorCode.SORT_ARRAY_NEEDS_SORT;
import static io.ostraka.core.error.ErrorCode.SORT_ARRAY_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.SORT_ARRAY_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.SWITCH_BRANCH_NEEDS_CASE;
import static io.ostraka.core.error.ErrorCode.SWITCH_BRANCH_NEEDS_THEN;
import static io.ostraka.core.error.ErrorCode.SWITCH_BRANCH_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.SWITCH_BRANCH_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.SWITCH_NEEDS_BRANCH;
import static io.ostraka.core.error.ErrorCode.SWITCH_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.SWITCH_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.TRIM_NEEDS_INPUT;
import static io.ostraka.core.error.ErrorCode.TRIM_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.TRIM_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.WRONG_NUMBER_OF_ARGUMENTS;
import static io.ostraka.core.error.ErrorCode.ZIP_INVALID;
import static io.ostraka.core.error.ErrorCode.ZIP_NEEDS_INPUTS;
import static io.ostraka.core.error.ErrorCode.ZIP_UNKNOWN;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.value.Values;
import java.util.Map;
import org.bson.BsonValue;

/**
 * What is said about operators whose arguments have names, when one is unknown or left out. Each operator has codes of its own.
 *
 * @param notObject the argument is no document
 * @param unknown a name the operator does not know
 * @param missing by the name of what was left out
 */
record ArgumentErrors(ErrorCode notObject, ErrorCode unknown, Map<String, ErrorCode> missing) {
    private static final ArgumentErrors OTHER = new ArgumentErrors(FAILED_TO_PARSE, FAILED_TO_PARSE, Map.of());
    private static final ArgumentErrors DATE_PART =
            new ArgumentErrors(DATE_PART_UNKNOWN, DATE_PART_UNKNOWN, Map.of("date", DATE_PART_NEEDS_DATE));

    /** By the operator that stands for its siblings, which have the same codes. */
    private static final Map<String, ArgumentErrors> TABLE = Map.ofEntries(
            Map.entry(
                    "$cond",
                    new ArgumentErrors(
                            WRONG_NUMBER_OF_ARGUMENTS,
                            COND_UNKNOWN_FIELD,
                            Map.of("if", COND_MISSING_IF, "then", COND_MISSING_THEN, "else", COND_MISSING_ELSE))),
            Map.entry(
                    "$filter",
                    new ArgumentErrors(
                            FILTER_NOT_OBJECT,
                            FILTER_UNKNOWN,
                            Map.of("input", FILTER_NEEDS_INPUT, "cond", FILTER_NEEDS_COND))),
            Map.entry(
                    "$map",
                    new ArgumentErrors(
                            MAP_NOT_OBJECT, MAP_UNKNOWN, Map.of("input", MAP_NEEDS_INPUT, "in", MAP_NEEDS_IN))),
            Map.entry(
                    "$reduce",
                    new ArgumentErrors(
                            REDUCE_NOT_OBJECT,
                            REDUCE_UNKNOWN,
                            Map.of(
                                    "input",
                                    REDUCE_NEEDS_INPUT,
                                    "initialValue",
                                    REDUCE_NEEDS_INITIAL_VALUE,
                                    "in",
                                    REDUCE_NEEDS_IN))),
            Map.entry(
                    "$let",
                    new ArgumentErrors(
                            LET_NOT_OBJECT, LET_UNKNOWN, Map.of("vars", LET_NEEDS_VARS, "in", LET_NEEDS_IN))),
            Map.entry(
                    "$switch",
                    new ArgumentErrors(SWITCH_NOT_OBJECT, SWITCH_UNKNOWN, Map.of("branches", SWITCH_NEEDS_BRANCH))),
            Map.entry(
                    "a branch of $switch",
                    new ArgumentErrors(
                            SWITCH_BRANCH_NOT_OBJECT,
                            SWITCH_BRANCH_UNKNOWN,
                            Map.of("case", SWITCH_BRANCH_NEEDS_CASE, "then", SWITCH_BRANCH_NEEDS_THEN))),
            Map.entry(
                    "$getField",
                    new ArgumentErrors(
                            FAILED_TO_PARSE,
                            GET_FIELD_UNKNOWN,
                            Map.of("field", GET_FIELD_NEEDS_FIELD, "input", GET_FIELD_NEEDS_INPUT))),
            Map.entry(
                    "$setField",
                    new ArgumentErrors(
                            SET_FIELD_NOT_OBJECT,
                            SET_FIELD_UNKNOWN,
                            Map.of(
                                    "field",
                                    SET_FIELD_NEEDS_FIELD,
                                    "input",
                                    SET_FIELD_NEEDS_INPUT,
                                    "value",
                                    SET_FIELD_NEEDS_VALUE))),
            Map.entry(
                    "$unsetField",
                    new ArgumentErrors(
                            SET_FIELD_NOT_OBJECT,
                            SET_FIELD_UNKNOWN,
                            Map.of("field", SET_FIELD_NEEDS_FIELD, "input", SET_FIELD_NEEDS_INPUT))),
            Map.entry("$zip", new ArgumentErrors(ZIP_INVALID, ZIP_UNKNOWN, Map.of("inputs", ZIP_NEEDS_INPUTS))),
            Map.entry(
                    "$sortArray",
                    new ArgumentErrors(
                            SORT_ARRAY_NOT_OBJECT,
                            SORT_ARRAY_UNKNOWN,
                            Map.of("input", SORT_ARRAY_NEEDS_INPUT, "sortBy", SORT_ARRAY_NEEDS_SORT))),
            Map.entry("$trim", new ArgumentErrors(TRIM_NOT_OBJECT, TRIM_UNKNOWN, Map.of("input", TRIM_NEEDS_INPUT))),
            Map.entry(
                    "$replaceOne",
                    new ArgumentErrors(
                            REPLACE_NOT_OBJECT,
                            REPLACE_UNKNOWN,
                            Map.of(
                                    "input",
                                    REPLACE_NEEDS_INPUT,
                                    "find",
                                    REPLACE_NEEDS_FIND,
                                    "replacement",
                                    REPLACE_NEEDS_REPLACEMENT))),
            Map.entry(
                    "$regexMatch",
                    new ArgumentErrors(
                            REGEX_FUNCTION_NOT_OBJECT,
                            REGEX_FUNCTION_UNKNOWN,
                            Map.of("input", REGEX_FUNCTION_NEEDS_INPUT, "regex", REGEX_FUNCTION_NEEDS_REGEX))),
            Map.entry(
                    "$firstN",
                    new ArgumentErrors(
                            ACCUMULATOR_N_NOT_OBJECT,
                            ACCUMULATOR_N_UNKNOWN,
                            Map.of("n", ACCUMULATOR_N_NEEDS_N, "input", ACCUMULATOR_N_NEEDS_INPUT))),
            Map.entry(
                    "$percentile",
                    new ArgumentErrors(
                            FAILED_TO_PARSE,
                            IDL_UNKNOWN_FIELD,
                            Map.of(
                                    "input",
                                    IDL_FAILED_TO_PARSE,
                                    "p",
                                    IDL_FAILED_TO_PARSE,
                                    "method",
                                    IDL_FAILED_TO_PARSE))),
            Map.entry(
                    "$dateToString",
                    new ArgumentErrors(
                            DATE_TO_STRING_NOT_OBJECT,
                            DATE_TO_STRING_UNKNOWN,
                            Map.of("date", DATE_TO_STRING_NEEDS_DATE))),
            Map.entry(
                    "$dateFromString",
                    new ArgumentErrors(
                            DATE_FROM_STRING_NOT_OBJECT,
                            DATE_FROM_STRING_UNKNOWN,
                            Map.of("dateString", DATE_FROM_STRING_NEEDS_TEXT))),
            Map.entry(
                    "$dateFromParts",
                    new ArgumentErrors(DATE_FROM_PARTS_NOT_OBJECT, DATE_FROM_PARTS_UNKNOWN, Map.of())),
            Map.entry(
                    "$dateToParts",
                    new ArgumentErrors(
                            DATE_TO_PARTS_NOT_OBJECT, DATE_TO_PARTS_UNKNOWN, Map.of("date", DATE_TO_PARTS_NEEDS_DATE))),
            Map.entry(
                    "$dateAdd",
                    new ArgumentErrors(
                            DATE_UNIT_INVALID,
                            DATE_ADD_UNKNOWN,
                            Map.of(
                                    "startDate",
                                    DATE_ADD_MISSING,
                                    "unit",
                                    DATE_ADD_MISSING,
                                    "amount",
                                    DATE_ADD_MISSING))),
            Map.entry(
                    "$dateDiff",
                    new ArgumentErrors(
                            DATE_DIFF_NOT_OBJECT,
                            DATE_DIFF_UNKNOWN,
                            Map.of(
                                    "startDate",
                                    DATE_DIFF_NEEDS_START,
                                    "endDate",
                                    DATE_DIFF_NEEDS_END,
                                    "unit",
                                    DATE_DIFF_NEEDS_UNIT))),
            Map.entry(
                    "$dateTrunc",
                    new ArgumentErrors(
                            DATE_TRUNC_NOT_OBJECT,
                            DATE_TRUNC_UNKNOWN,
                            Map.of("date", DATE_TRUNC_NEEDS_DATE, "unit", DATE_TRUNC_NEEDS_UNIT))));

    private static final Map<String, String> SIBLINGS = Map.ofEntries(
            Map.entry("$median", "$percentile"),
            Map.entry("$ltrim", "$trim"),
            Map.entry("$rtrim", "$trim"),
            Map.entry("$replaceAll", "$replaceOne"),
            Map.entry("$regexFind", "$regexMatch"),
            Map.entry("$regexFindAll", "$regexMatch"),
            Map.entry("$lastN", "$firstN"),
            Map.entry("$maxN", "$firstN"),
            Map.entry("$minN", "$firstN"),
            Map.entry("$dateSubtract", "$dateAdd"));

    private static ArgumentErrors of(Function function) {
        return function.names().equals(DateFunctions.PART_ARGUMENTS) ? DATE_PART : of(function.name());
    }

    private static ArgumentErrors of(String operator) {
        return TABLE.getOrDefault(SIBLINGS.getOrDefault(operator, operator), OTHER);
    }

    static CommandException notObject(String operator, BsonValue argument) {
        int code = switch (operator) {
            case "$percentile" -> 7436200;
            case "$firstN", "$lastN" -> 5787801;
            case "$median" -> 7436201;
            default -> of(operator).notObject().number();
        };
        return location(
                code, "%s only supports an object as its argument, found %s", operator, Values.typeName(argument));
    }

    static CommandException unknown(Function function, String name) {
        return unknown(of(function), function.name(), name);
    }

    static CommandException unknown(String operator, String name) {
        return unknown(of(operator), operator, name);
    }

    private static CommandException unknown(ArgumentErrors errors, String operator, String name) {
        return errors.unknown().because("Unrecognized parameter to %s: %s", operator, name);
    }

    static CommandException missing(Function function, String name) {
        return missing(of(function), function.name(), name);
    }

    static CommandException missing(String operator, String name) {
        return missing(of(operator), operator, name);
    }

    private static CommandException missing(ArgumentErrors errors, String operator, String name) {
        return errors.missing()
                .getOrDefault(name, FAILED_TO_PARSE)
                .because("Missing '%s' parameter to %s", name, operator);
    }
}
