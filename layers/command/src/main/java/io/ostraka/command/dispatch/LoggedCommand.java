package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;

/**
 * A request as the log and the profiler show it. A write has its statements, also those of a document
 * sequence, or an even sample of them, from which the shard key lab extrapolates.
 * Inserted documents appear only if they were in the body, and all of it fits.
 */
@NullMarked
record LoggedCommand(RawDocument body, int omittedStatements) {
    private static final Map<String, String> BATCH_FIELDS =
            Map.of("insert", "documents", "update", "updates", "delete", "deletes", "bulkWrite", "ops");

    /** Covers an array element's type and index, and the ends of the array and the command. */
    private static final int ELEMENT_OVERHEAD = 16;

    private static final int MAX_VALUE_BYTES = 256;

    /** Steps of this share of a batch spread evenly, however few are taken. */
    private static final double GOLDEN_SECTION = 0.618_033_988_75;

    /** The result exceeds {@code maxBytes} if the request does so without its statements. */
    static LoggedCommand of(String command, RawDocument request, Fields fields, int maxBytes) {
        if (command.equalsIgnoreCase("findAndModify") && request.size() > maxBytes) {
            return new LoggedCommand(shortenUpdate(request, "update", maxBytes), 0);
        }
        String batch = BATCH_FIELDS.get(command);
        if (batch == null || (fields.sequenceNames().isEmpty() && request.size() <= maxBytes)) {
            return new LoggedCommand(request, 0);
        }
        RawBuilder body = without(request, Set.of(batch, "nsInfo"));
        if (command.equals("insert")) {
            return new LoggedCommand(body.build(), 0);
        }
        List<RawDocument> statements = documents(fields, batch);
        List<RawDocument> namespaces = documents(fields, "nsInfo");
        boolean shows = command.equals("bulkWrite")
                ? append(body, "nsInfo", namespaces, maxBytes) == namespaces.size()
                        && namespaces.stream().noneMatch(LoggedCommand::isInAdmin)
                : !fields.database().equals("admin");
        int shown = append(body, batch, shows ? statements : List.of(), maxBytes);
        return new LoggedCommand(body.build(), statements.size() - shown);
    }

    /** Writes to the admin database can hold credentials and keys. */
    private static boolean isInAdmin(RawDocument namespace) {
        RawCursor name = namespace.find("ns");
        return name != null && name.type() == BsonType.STRING && name.string().startsWith("admin.");
    }

    /** Returns the number of documents that fit. */
    private static int append(RawBuilder body, String name, List<RawDocument> documents, int maxBytes) {
        body.openArray(name);
        List<RawDocument> shown = sample(documents, maxBytes - body.size());
        for (int i = 0; i < shown.size(); i++) {
            body.put(Integer.toString(i), shown.get(i));
        }
        body.close();
        return shown.size();
    }

    /** Returns statements from all parts of a batch, in their order. */
    private static List<RawDocument> sample(List<RawDocument> statements, int maxBytes) {
        boolean fits = statements.stream()
                        .mapToLong(each -> each.size() + ELEMENT_OVERHEAD)
                        .sum()
                <= maxBytes;
        int count = statements.size();
        long step = Math.max(1, Math.round(count * GOLDEN_SECTION));
        while (BigInteger.valueOf(step).gcd(BigInteger.valueOf(count)).intValue() > 1) {
            step++;
        }
        Map<Integer, RawDocument> chosen = new TreeMap<>();
        int bytesLeft = maxBytes;
        for (int i = 0; i < count; i++) {
            int index = (int) (i * step % count);
            RawDocument shown =
                    without(statements.get(index), Set.of("document")).build();
            if (!fits) {
                shown = shortenUpdate(shown, shown.find("u") == null ? "updateMods" : "u", maxBytes - ELEMENT_OVERHEAD);
            }
            bytesLeft -= shown.size() + ELEMENT_OVERHEAD;
            if (bytesLeft < 0) {
                break;
            }
            chosen.put(index, shown);
        }
        return List.copyOf(chosen.values());
    }

    /** Makes room for the filter by omitting the update's long values, or else the whole update. */
    private static RawDocument shortenUpdate(RawDocument statement, String name, int maxBytes) {
        RawCursor update = statement.find(name);
        if (update == null
                || update.valueSize() <= MAX_VALUE_BYTES
                || !(update.isDocument() || update.type() == BsonType.ARRAY)) {
            return statement;
        }
        RawBuilder shown = without(statement, Set.of(name));
        appendShortValues(
                update.isDocument() ? shown.openDocument(name) : shown.openArray(name), update.document(), maxBytes);
        RawDocument shortened = shown.close().build();
        return shortened.size() <= maxBytes
                ? shortened
                : without(statement, Set.of(name)).build();
    }

    /** The placeholder is an array, which the lab cannot take for the value of a shard key. */
    private static void appendShortValues(RawBuilder shown, RawDocument document, int maxBytes) {
        for (RawCursor field = document.cursor(); shown.size() <= maxBytes && field.next(); ) {
            if (field.valueSize() <= MAX_VALUE_BYTES) {
                shown.element(field);
            } else if (field.isDocument()) {
                appendShortValues(shown.openDocument(field.name()), field.document(), maxBytes);
                shown.close();
            } else {
                shown.openArray(field.name())
                        .put("0", field.valueSize() + " bytes omitted")
                        .close();
            }
        }
    }

    /** Accepts any type, because a command that failed is logged too. */
    private static List<RawDocument> documents(Fields fields, String name) {
        if (fields.sequenceNames().contains(name)) {
            return fields.documents(name).orElseThrow();
        }
        List<RawDocument> documents = new ArrayList<>();
        RawCursor array = fields.body().find(name);
        if (array != null && array.type() == BsonType.ARRAY) {
            for (RawCursor element = array.document().cursor(); element.next(); ) {
                if (element.isDocument()) {
                    documents.add(element.document());
                }
            }
        }
        return documents;
    }

    private static RawBuilder without(RawDocument document, Set<String> names) {
        RawBuilder rest = new RawBuilder();
        for (RawCursor field = document.cursor(); field.next(); ) {
            if (!names.contains(field.name())) {
                rest.element(field);
            }
        }
        return rest;
    }
}
