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
            parameters.listed().forEach(each -> reply.put(each.name(), shown(each, details)));
            return reply;
        }
        for (String name : named(fields)) {
            parameters.find(name).ifPresent(each -> reply.put(name, shown(each, details)));
        }
        if (reply.isEmpty()) {
            throw INVALID_OPTIONS.because("no option found to get");
        }
        return reply;
    }

    private static BsonValue shown(Parameters.Parameter parameter, boolean details) {
        BsonValue value = parameter.get().get();
        if (!details) {
            return value;
        }
        BsonDocument shown = new BsonDocument("value", value)
                .append("settableAtRuntime", BsonBoolean.valueOf(parameter.runtime()))
                .append("settableAtStartup", BsonBoolean.TRUE);
        return parameter.ignored() ? shown.append("ignored", BsonBoolean.TRUE) : shown;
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
        BsonDocument reply = new BsonDocument("was", previous.get(previous.getFirstKey()));
        List<String> ignored = previous.keySet().stream()
                .filter(name -> parameters.find(name).orElseThrow().ignored())
                .toList();
        return ignored.isEmpty()
                ? reply
                : reply.append("note", new BsonString("Accepted without effect: " + String.join(", ", ignored)));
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
