package io.ostraka.query.update;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.CONFLICTING_UPDATE_OPERATORS;
import static io.ostraka.core.error.ErrorCode.EMPTY_FIELD_NAME;
import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.script.Scripts;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/** Reads updates: operators, a replacement, or a pipeline. */
public final class UpdateParser {
    /** The place of the diff in the stage that applies it, which must be the only one. */
    private static final List<String> DIFF_PATH = List.of("$_internalApplyOplogUpdate", "oplogUpdate", "diff");

    private UpdateParser() {}

    /**
     * Reads the {@code u} of an update or the {@code update} of a findAndModify.
     *
     * @param update a cursor on a document or an array
     * @param arrayFilters as they were sent; empty if none
     */
    public static Update parse(RawCursor update, List<RawDocument> arrayFilters, Variables variables) {
        if (update.isArray()) {
            if (!arrayFilters.isEmpty()) {
                throw FAILED_TO_PARSE.because("arrayFilters may not be specified for pipeline-style updates");
            }
            return parsePipeline(update.document(), variables);
        }
        if (!update.isDocument()) {
            throw FAILED_TO_PARSE.because("Update argument must be either an object or an array");
        }
        return parse(update.document(), arrayFilters, variables);
    }

    /** Parses the stages of a pipeline update, given as an array's bytes. */
    public static Update parsePipeline(RawDocument stages, Variables variables) {
        RawCursor diff = stages.count() == 1 ? stages.find("0") : null;
        for (String name : DIFF_PATH) {
            diff = diff != null && diff.isDocument() ? diff.document().find(name) : null;
        }
        if (diff == null || !diff.isDocument()) {
            return new Update.Stages(Pipeline.parseUpdate(stages, variables));
        }
        OplogDiff.validate(diff.document());
        return new Update.Diff(diff.document());
    }

    /** Returns the stages of an update that applies the diff of an oplog entry's {@code o}. */
    public static RawDocument stagesApplying(RawDocument oplogUpdate) {
        return new RawBuilder(oplogUpdate.size() + 64)
                .openDocument("0")
                .openDocument(DIFF_PATH.get(0))
                .put(DIFF_PATH.get(1), oplogUpdate)
                .close()
                .close()
                .build();
    }

    /** Reads an update without variables. */
    public static Update parse(RawCursor update, List<RawDocument> arrayFilters) {
        return parse(update, arrayFilters, Variables.NONE);
    }

    /** Reads operators or a replacement, without variables. */
    public static Update parse(RawDocument update, List<RawDocument> arrayFilters) {
        return parse(update, arrayFilters, Variables.NONE);
    }

    /** Reads operators or a replacement. */
    public static Update parse(RawDocument update, List<RawDocument> arrayFilters, Variables variables) {
        String first = update.firstName();
        if (first == null || !first.startsWith("$")) {
            return replacement(update, arrayFilters);
        }
        Map<String, Filter> filters = arrayFilters(arrayFilters, variables);
        List<Update.Change> changes = new ArrayList<>();
        update.toBson().forEach((operator, argument) -> {
            ModifierParser.Reader reader = ModifierParser.TABLE.get(operator);
            if (reader == null) {
                throw FAILED_TO_PARSE.because(
                        "Unknown modifier: %s. Expected a valid update modifier or pipeline-style update specified as"
                                + " an array",
                        operator);
            }
            if (!argument.isDocument()) {
                throw FAILED_TO_PARSE.because(
                        "Modifiers operate on fields but we found type %s instead. For example: {$mod: {<field>: ...}}"
                                + " not {%s: %s}",
                        Values.typeName(argument), operator, Values.show(argument));
            }
            argument.asDocument().forEach((name, value) -> {
                FieldPath path = path(name, operator);
                changes.add(new Update.Change(operator, path, reader.read(name, value)));
            });
        });
        changes.sort((one, other) -> comparePaths(one.target(), other.target()));
        refuseConflicts(changes);
        refuseUnused(changes, filters);
        return new Update.Operators(changes, filters);
    }

    /** Every operator there is, sorted. */
    public static List<String> names() {
        return Values.sorted(ModifierParser.TABLE.keySet());
    }

    /** What may stand beside the values of a {@code $push}, sorted. */
    public static List<String> pushClauses() {
        return ModifierParser.PUSH_CLAUSES;
    }

    private static Update replacement(RawDocument update, List<RawDocument> arrayFilters) {
        if (!arrayFilters.isEmpty()) {
            throw FAILED_TO_PARSE.because("arrayFilters may not be specified for replacement-style updates");
        }
        return new Update.Replacement(update);
    }

    private static FieldPath path(String name, String operator) {
        FieldPath path = FieldPath.of(name);
        if (path.hasEmptyPart()) {
            throw EMPTY_FIELD_NAME.because(
                    "The update path '%s' contains an empty field name, which is not allowed.", name);
        }
        int matchedPositions = 0;
        for (int i = 0; i < path.length(); i++) {
            String part = path.part(i);
            boolean positional = UpdatePath.isPositional(part);
            if (positional && i == 0) {
                throw BAD_VALUE.because(
                        "Cannot have array filter identifier or positional operator at the start of path '%s'", name);
            }
            if (part.equals("$") && ++matchedPositions > 1) {
                throw BAD_VALUE.because("Too many positional (i.e. '$') elements found in path '%s'", name);
            }
            if (positional && operator.equals("$rename")) {
                throw BAD_VALUE.because("The source field for $rename may not be dynamic: %s", name);
            }
        }
        return path;
    }

    /** Names sort by their text, positions by their number. */
    static int comparePaths(FieldPath one, FieldPath other) {
        int common = Math.min(one.length(), other.length());
        for (int i = 0; i < common; i++) {
            // Positions from 1 sort as one block at "1", which keeps the order transitive next to names such as "1a".
            int order = ValueOrder.compareText(
                    one.index(i) <= 0 ? one.part(i) : "1", other.index(i) <= 0 ? other.part(i) : "1");
            order = order != 0 ? order : Integer.compare(one.index(i), other.index(i));
            if (order != 0) {
                return order;
            }
        }
        return Integer.compare(one.length(), other.length());
    }

    private static void refuseConflicts(List<Update.Change> changes) {
        List<FieldPath> paths = new ArrayList<>();
        for (Update.Change change : changes) {
            paths.add(change.path());
            if (change.modifier() instanceof Modifier.Rename(var to)) {
                paths.add(FieldPath.of(to));
            }
        }
        paths.sort(UpdateParser::comparePaths);
        for (int i = 1; i < paths.size(); i++) {
            if (conflict(paths.get(i - 1), paths.get(i))) {
                throw CONFLICTING_UPDATE_OPERATORS.because(
                        "Updating the path '%s' would create a conflict at '%s'", paths.get(i), paths.get(i - 1));
            }
        }
    }

    private static Map<String, Filter> arrayFilters(List<RawDocument> documents, Variables variables) {
        Map<String, Filter> filters = new LinkedHashMap<>();
        for (RawDocument document : documents) {
            BsonDocument decoded = document.toBson();
            Set<String> names = new HashSet<>();
            identifiers(decoded, names);
            if (names.size() != 1) {
                throw names.isEmpty()
                        ? FAILED_TO_PARSE.because(
                                "Cannot use an expression without a top-level field name in arrayFilters")
                        : FAILED_TO_PARSE.because(
                                "Error parsing array filter :: caused by :: Expected a single top-level field name, found %s",
                                String.join("' and '", Values.sorted(names)));
            }
            String name = names.iterator().next();
            if (!name.matches("[a-z][a-zA-Z0-9]*")) {
                throw BAD_VALUE.because(
                        "Error parsing array filter :: caused by :: The top-level field name must be an alphanumeric"
                                + " string beginning with a lowercase letter, found '%s'",
                        name);
            }
            if (filters.put(name, Scripts.forbid("arrayFilters", () -> FilterParser.parse(decoded, variables)))
                    != null) {
                throw FAILED_TO_PARSE.because(
                        "Found multiple array filters with the same top-level field name %s", name);
            }
        }
        return filters;
    }

    private static void identifiers(BsonDocument filter, Set<String> names) {
        for (Map.Entry<String, BsonValue> field : filter.entrySet()) {
            if (!field.getKey().startsWith("$")) {
                names.add(FieldPath.of(field.getKey()).first());
            } else if (field.getValue().isArray()) {
                for (BsonValue part : field.getValue().asArray()) {
                    if (part.isDocument()) {
                        identifiers(part.asDocument(), names);
                    }
                }
            }
        }
    }

    private static void refuseUnused(List<Update.Change> changes, Map<String, Filter> filters) {
        Set<String> used = new HashSet<>();
        for (Update.Change change : changes) {
            for (int i = 0; i < change.path().length(); i++) {
                String part = change.path().part(i);
                if (part.startsWith("$[") && part.length() > 3) {
                    String name = part.substring(2, part.length() - 1);
                    used.add(name);
                    if (!filters.containsKey(name)) {
                        throw BAD_VALUE.because(
                                "No array filter found for identifier '%s' in path '%s'", name, change.path());
                    }
                }
            }
        }
        for (String name : filters.keySet()) {
            if (!used.contains(name)) {
                throw FAILED_TO_PARSE.because("The array filter for identifier '%s' was not used in the update", name);
            }
        }
    }

    /** Whether one path leads to the other, or they address the same value both as an array and by field name. */
    private static boolean conflict(FieldPath one, FieldPath other) {
        for (int i = 0; i < Math.min(one.length(), other.length()); i++) {
            if (!one.part(i).equals(other.part(i))) {
                return one.part(i).startsWith("$[") != other.part(i).startsWith("$[");
            }
        }
        return true;
    }
}
