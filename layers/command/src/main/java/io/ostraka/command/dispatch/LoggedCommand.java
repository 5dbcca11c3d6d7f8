package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;

/**
 * A request as the log and the profiler show it. A write has as many of its statements as fit, also those of a document
 * sequence. Inserted documents appear only if they were in the body, and all of it fits.
 */
@NullMarked
record LoggedCommand(RawDocument body, int omittedStatements) {
    private static final Map<String, String> BATCH_FIELDS =
            Map.of("insert", "documents", "update", "updates", "delete", "deletes", "bulkWrite", "ops");

    /** Covers an array element's type and index, and the ends of the array and the command. */
    private static final int ELEMENT_OVERHEAD = 16;

    /** The result exceeds {@code maxBytes} if the request does so without its statements. */
    static LoggedCommand of(String command, RawDocument request, Fields fields, int maxBytes) {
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
        int count = 0;
        for (RawDocument document : documents) {
            RawDocument shown = document.find("document") == null
                    ? document
                    : without(document, Set.of("document")).build();
            if (body.size() + shown.size() + ELEMENT_OVERHEAD > maxBytes) {
                break;
            }
            body.put(Integer.toString(count++), shown);
        }
        body.close();
        return count;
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
