package io.ostraka.command.dispatch;

import io.ostraka.core.operation.RequestHeader;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Replaces the values in a logged command, which whoever reads the log need not be allowed to read. Field names stay. */
@NullMarked
public final class LogRedaction {
    static final BsonString PLACEHOLDER = new BsonString("###");

    /** The fields of commands and their statements that hold names or options, and no data. */
    private static final Set<String> OPTIONS = Set.of(
            "$clusterTime",
            "$configTime",
            "$db",
            "$readPreference",
            "allowDiskUse",
            "apiVersion",
            "autocommit",
            "batchSize",
            "collation",
            "collection",
            "comment",
            "cursor",
            "databaseVersion",
            "explain",
            "hint",
            "key",
            "limit",
            "lsid",
            "maxTimeMS",
            "multi",
            "name",
            "new",
            "nsInfo",
            "ordered",
            "readConcern",
            "remove",
            "shardVersion",
            "singleBatch",
            "skip",
            "sort",
            "startTransaction",
            "to",
            "txnNumber",
            "upsert",
            "verbosity",
            "writeConcern");

    private static final Set<String> STATEMENT_LISTS = Set.of("deletes", "indexes", "ops", "updates");
    private static final Set<String> STAGES_WITHOUT_DATA =
            Set.of("$count", "$limit", "$out", "$sample", "$skip", "$sort", "$unset", "$unwind");
    private static final Set<String> JOINS = Set.of("$graphLookup", "$lookup", "$merge", "$unionWith");
    private static final Set<String> JOIN_NAMES = Set.of(
            "as", "coll", "connectFromField", "connectToField", "foreignField", "from", "into", "localField", "on");
    private static final Pattern FIELD_PATH = Pattern.compile("\\$\\$?[A-Za-z_][\\w.]*");

    private LogRedaction() {}

    /** Redacts a command, or a statement in one. */
    public static BsonDocument command(BsonDocument command, boolean isStatement) {
        return map(command, (name, value) -> {
            if (name.equals("explain") && value.isDocument()) {
                return command(value.asDocument(), false);
            }
            if (name.equals(RequestHeader.FIELD) && value.isDocument()) {
                return map(
                        value.asDocument(), (key, field) -> key.equals(RequestHeader.TENANT) ? values(field) : field);
            }
            // The first field names the collection, the cursor or an index in nsInfo.
            boolean isTarget =
                    name.equals(command.getFirstKey()) && (value.isNumber() || (value.isString() && !isStatement));
            if (isTarget || OPTIONS.contains(name)) {
                return value;
            }
            if (STATEMENT_LISTS.contains(name)) {
                return eachDocument(value, statement -> command(statement, true));
            }
            return name.equals("pipeline") ? eachDocument(value, LogRedaction::stage) : values(value);
        });
    }

    /** Replaces every value, at any depth. */
    public static BsonValue values(BsonValue value) {
        return redact(value, false);
    }

    private static BsonDocument stage(BsonDocument stage) {
        return map(stage, (name, value) -> {
            if (STAGES_WITHOUT_DATA.contains(name) || (JOINS.contains(name) && value.isString())) {
                return value;
            }
            if (JOINS.contains(name) && value.isDocument()) {
                return map(value.asDocument(), LogRedaction::joinOption);
            }
            if (name.equals("$facet") && value.isDocument()) {
                return map(value.asDocument(), (_, facet) -> eachDocument(facet, LogRedaction::stage));
            }
            return redact(
                    value, Set.of("$addFields", "$group", "$project", "$set").contains(name));
        });
    }

    private static BsonValue joinOption(String name, BsonValue value) {
        if (JOIN_NAMES.contains(name)) {
            return value;
        }
        return name.equals("pipeline") ? eachDocument(value, LogRedaction::stage) : redact(value, name.equals("let"));
    }

    /** In an expression, a string that starts with a dollar sign is a field name. */
    private static BsonValue redact(BsonValue value, boolean inExpression) {
        return switch (value) {
            case BsonDocument document ->
                map(
                        document,
                        (name, field) ->
                                redact(field, name.equals("$expr") || (inExpression && !name.equals("$literal"))));
            case BsonArray array ->
                new BsonArray(array.stream()
                        .map(element -> redact(element, inExpression))
                        .toList());
            case BsonString text
            when inExpression && FIELD_PATH.matcher(text.getValue()).matches() -> text;
            default -> PLACEHOLDER;
        };
    }

    private static BsonValue eachDocument(BsonValue list, UnaryOperator<BsonDocument> redact) {
        return list instanceof BsonArray array
                ? new BsonArray(array.stream()
                        .map(each -> each.isDocument() ? redact.apply(each.asDocument()) : values(each))
                        .toList())
                : values(list);
    }

    private static BsonDocument map(BsonDocument document, BiFunction<String, BsonValue, BsonValue> change) {
        BsonDocument changed = new BsonDocument();
        document.forEach((name, value) -> changed.put(name, change.apply(name, value)));
        return changed;
    }
}
