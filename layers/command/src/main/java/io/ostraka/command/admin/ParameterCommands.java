package io.ostraka.command.admin;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.AdminSpecs;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * {@code getParameter} and {@code setParameter}.
 *
 * <pre>
 * { getParameter: 1, name: 1, … } or "*" or {allParameters: true, showDetails: b}  →  { name: value, … }
 * { setParameter: 1, name: value }  →  { was: value }
 * </pre>
 */
final class ParameterCommands {
    private final Parameters parameters;

    ParameterCommands(Parameters parameters) {
        this.parameters = parameters;
    }

    List<Command<?>> all() {
        return List.of(
                AdminSpecs.GET_PARAMETER.handle((fields, _) -> get(fields)),
                AdminSpecs.SET_PARAMETER.handle((fields, _) -> set(fields)));
    }

    private BsonDocument get(Fields fields) {
        BsonValue own = fields.own();
        Fields options =
                fields.nested("getParameter", own.isDocument() ? fields.requiredOwnDocument() : RawDocument.EMPTY);
        boolean details = options.bool("showDetails", false);
        boolean all = own.equals(new BsonString("*")) || options.bool("allParameters", false);
        BsonDocument reply = new BsonDocument();
        if (all) {
            parameters
                    .all()
                    .forEach(each -> reply.put(each.name(), shown(each.get().get(), details)));
            return reply;
        }
        for (String name : named(fields)) {
            parameters.get(name).ifPresent(value -> reply.put(name, shown(value, details)));
        }
        if (reply.isEmpty()) {
            throw INVALID_OPTIONS.because("no option found to get");
        }
        return reply;
    }

    private static BsonValue shown(BsonValue value, boolean details) {
        return details
                ? new BsonDocument("value", value)
                        .append("settableAtRuntime", BsonBoolean.TRUE)
                        .append("settableAtStartup", BsonBoolean.TRUE)
                : value;
    }

    private BsonDocument set(Fields fields) {
        BsonDocument previous = new BsonDocument();
        try {
            for (String name : named(fields)) {
                previous.putIfAbsent(name, parameters.set(name, fields.body().get(name)));
            }
        } catch (CommandException rejected) {
            previous.forEach((name, value) -> parameters.set(name, value));
            throw rejected;
        }
        if (previous.isEmpty()) {
            throw INVALID_OPTIONS.because("no option found to set, use help:true to see options ");
        }
        return new BsonDocument("was", previous.get(previous.getFirstKey()));
    }

    /** Returns the parameter fields: all but the command name and generic arguments. */
    private static List<String> named(Fields fields) {
        List<String> names = new ArrayList<>();
        RawCursor cursor = fields.body().cursor();
        cursor.next();
        while (cursor.next()) {
            String name = cursor.name();
            if (!Fields.isGeneric(name)) {
                names.add(name);
            }
        }
        return names;
    }
}
