package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.ParsedSize;
import io.ostraka.wire.message.Message;
import java.util.List;
import java.util.Map;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;

/** Estimates the heap that parsing a request takes. Every field counts, except documents that are stored as sent. */
@NullMarked
final class RequestSize {
    private static final long STATEMENT_BYTES = 128;

    /** The statements of these commands are parsed one at a time. */
    private static final Map<String, String> BATCHES = Map.of(
            "insert",
            "documents",
            "update",
            "updates",
            "delete",
            "deletes",
            "bulkWrite",
            "ops",
            "applyOps",
            "applyOps");

    private RequestSize() {}

    static long of(String command, Message message) {
        String batch = BATCHES.get(command);
        long total = 0;
        for (RawCursor field = message.body().cursor(); field.next(); ) {
            if (batch != null && field.nameEquals(batch) && field.isArray()) {
                long largest = 0;
                for (RawCursor element = field.document().cursor(); element.next(); ) {
                    total += STATEMENT_BYTES;
                    largest = Math.max(
                            largest,
                            element.isDocument() ? statement(command, element.document()) : ParsedSize.of(element));
                }
                total += largest;
            } else if (field.nameEquals("let") && field.isDocument()) {
                total += variables(field.document());
            } else {
                total += command.equals("findAndModify") && field.nameEquals("update")
                        ? update(field)
                        : ParsedSize.of(field);
            }
        }
        for (Map.Entry<String, List<RawDocument>> sequence : message.sequences().entrySet()) {
            total += sequence.getKey().equals(batch)
                    ? largestStatement(command, sequence.getValue())
                    : ParsedSize.of(sequence.getValue());
        }
        return total;
    }

    private static long largestStatement(String command, List<RawDocument> statements) {
        long largest = 0;
        for (RawDocument each : statements) {
            largest = Math.max(largest, statement(command, each));
        }
        return largest;
    }

    private static long statement(String command, RawDocument statement) {
        if (command.equals("insert")) {
            return 0;
        }
        long total = 0;
        for (RawCursor field = statement.cursor(); field.next(); ) {
            if (field.nameEquals("u") || field.nameEquals("updateMods")) {
                total += update(field);
            } else if (field.nameEquals("c") || field.nameEquals("constants")) {
                total += ParsedSize.ofConstant(field);
            } else if (field.isDocument() && field.nameEquals("o")) {
                total += oplogOperand(statement, field);
            } else if (!field.isDocument() || !field.nameEquals("document")) {
                total += ParsedSize.of(field);
            }
        }
        return total;
    }

    private static long oplogOperand(RawDocument entry, RawCursor operand) {
        RawCursor kind = entry.find("op");
        RawCursor diff = operand.document().find("diff");
        return switch (kind != null && kind.type() == BsonType.STRING ? kind.string() : "") {
            case "n" -> 0;
            case "i" -> {
                // An insert runs as an upsert by _id. As a filter, it needs somewhat more than a constant.
                RawCursor id = operand.document().find("_id");
                yield id == null ? 0 : ParsedSize.ofConstant(id) * 5 / 4 + update(operand);
            }
            case "c" -> of(String.valueOf(operand.document().firstName()), Message.of(0, operand.document()));
            case "u" ->
                operand.document().find("$v") != null && diff != null && diff.isDocument()
                        ? ParsedSize.ofConstant(operand)
                        : update(operand);
            default -> ParsedSize.of(operand);
        };
    }

    /** A router sends the variables of a join as literals, which can be whole documents. */
    private static long variables(RawDocument let) {
        long total = 0;
        for (RawCursor variable = let.cursor(); variable.next(); ) {
            boolean literal = variable.isDocument()
                    && "$literal".equals(variable.document().firstName());
            total += literal ? ParsedSize.ofConstant(variable) : ParsedSize.of(variable);
        }
        return total;
    }

    private static long update(RawCursor update) {
        if (!update.isDocument()) {
            return ParsedSize.of(update);
        }
        long total = 0;
        for (RawCursor operator = update.document().cursor(); operator.next(); ) {
            if (total == 0 && operator.array()[operator.nameOffset()] != '$') {
                return 0; // A replacement.
            }
            total += STATEMENT_BYTES;
            if (!operator.isDocument() || operator.nameEquals("$pull")) {
                total += ParsedSize.of(operator);
            } else {
                for (RawCursor field = operator.document().cursor(); field.next(); ) {
                    total += ParsedSize.ofAssignment(field);
                }
            }
        }
        return total;
    }
}
