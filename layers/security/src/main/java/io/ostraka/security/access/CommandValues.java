package io.ostraka.security.access;

import io.ostraka.command.dispatch.LogRedaction;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.security.privilege.Privileges;
import io.ostraka.security.privilege.Resource;
import java.util.List;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Hides the values of other users' commands in a listing, as the log does, unless the caller may read their collection. */
@NullMarked
final class CommandValues {
    private static final List<String> COMMAND_FIELDS = List.of("command", "originatingCommand", "cmd");
    private static final List<String> VALUE_FIELDS = List.of("createdFromQuery", "diff");

    private CommandValues() {}

    /** Applies to the rows of this request. A row without a namespace concerns {@code source}. */
    static void hideFrom(Caller caller, Resource source) {
        Privileges access = caller.account().documentAccess();
        if (!access.allows("find", Resource.ALL_DATABASES)) {
            caller.permit().restrictRows(rows -> rows.map(row -> isVisible(row, caller, source) ? row : redact(row)));
        }
    }

    private static boolean isVisible(RawDocument row, Caller caller, Resource source) {
        if (caller.user().toBson().equals(row.get("effectiveUsers"))) {
            return true;
        }
        Resource target = source;
        if (row.get("ns") instanceof BsonString namespace) {
            String[] names = namespace.getValue().split("\\.", 2);
            // A command on admin, such as bulkWrite, can carry the values of any database.
            if (names.length < 2 || names[0].equals("admin")) {
                return false;
            }
            target = names[1].startsWith("$cmd")
                    ? Resource.ofDatabase(names[0])
                    : Resource.ofCollection(names[0], names[1]);
        }
        return !target.database().equals("admin")
                && caller.account().documentAccess().allows("find", target);
    }

    private static RawDocument redact(RawDocument row) {
        BsonDocument fields = row.toBson();
        redact(fields);
        if (fields.get("cursor") instanceof BsonDocument cursor) {
            redact(cursor);
        }
        return RawDocument.of(fields);
    }

    private static void redact(BsonDocument fields) {
        for (String name : COMMAND_FIELDS) {
            if (fields.get(name) instanceof BsonDocument command && !command.isEmpty()) {
                fields.put(name, LogRedaction.command(command, false));
            }
        }
        for (String name : VALUE_FIELDS) {
            fields.computeIfPresent(name, (_, value) -> LogRedaction.values(value));
        }
    }
}
