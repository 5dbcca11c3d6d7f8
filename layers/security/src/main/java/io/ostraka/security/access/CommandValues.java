package io.ostraka.security.access;

import io.ostraka.command.dispatch.LogRedaction;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.security.privilege.Privileges;
import io.ostraka.security.privilege.Resource;
import java.util.List;
import java.util.Map;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Hides the values of other users' commands and documents in a listing, as the log does, unless the caller may read their collection. */
@NullMarked
final class CommandValues {
    private static final List<String> COMMAND_FIELDS =
            List.of("command", "originatingCommand", "cmd", "representativeQuery");
    private static final List<String> VALUE_FIELDS =
            List.of("createdFromQuery", "diff", "filter", "indexBounds", "value");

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
        if (row.get("representativeQuery") instanceof BsonDocument query
                && query.get("$db") instanceof BsonString database) {
            target = Resource.ofDatabase(database.getValue());
        }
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
        return RawDocument.of(fields);
    }

    /** The fields can be at any depth, as in a plan. */
    private static void redact(BsonValue part) {
        if (part instanceof BsonArray elements) {
            elements.forEach(CommandValues::redact);
        } else if (part instanceof BsonDocument fields) {
            for (Map.Entry<String, BsonValue> field : fields.entrySet()) {
                if (COMMAND_FIELDS.contains(field.getKey()) && field.getValue() instanceof BsonDocument command) {
                    field.setValue(LogRedaction.command(command, false));
                } else if (VALUE_FIELDS.contains(field.getKey())) {
                    field.setValue(LogRedaction.values(field.getValue()));
                } else {
                    redact(field.getValue());
                }
            }
        }
    }
}
