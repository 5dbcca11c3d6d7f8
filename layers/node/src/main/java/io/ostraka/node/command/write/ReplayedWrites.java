package io.ostraka.node.command.write;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.update.UpdateParser;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Runs the client commands that one {@code applyOps} consists of, and throws their write errors. */
@NullMarked
record ReplayedWrites(Map<String, Command<?>> commands, Operation operation) {
    /** Replaces an existing document, so that a replay can be repeated. */
    void upsert(Namespace namespace, RawDocument document) {
        RawCursor id = document.find("_id");
        if (id == null) {
            insert(namespace, List.of(document));
        } else {
            update(namespace, new RawBuilder().element(id).build(), document);
        }
    }

    void insert(Namespace namespace, List<RawDocument> documents) {
        write("insert", namespace, "documents", documents);
    }

    /** Applies the {@code o} of an update entry: a replacement, a diff or update operators. */
    void update(Namespace namespace, RawDocument which, RawDocument object) {
        write("update", namespace, "updates", List.of(updateStatement(which, object)));
    }

    static RawDocument updateStatement(RawDocument which, RawDocument object) {
        RawBuilder statement = new RawBuilder().put("q", which);
        RawCursor diff = object.find("diff");
        if (object.find("$v") == null) {
            statement.put("u", object).put("upsert", true);
        } else if (diff != null && diff.isDocument()) {
            statement.putArray("u", UpdateParser.stagesApplying(object));
        } else {
            statement.openDocument("u");
            for (RawCursor field = object.cursor(); field.next(); ) {
                if (!field.nameEquals("$v")) {
                    statement.element(field);
                }
            }
            statement.close();
        }
        return statement.build();
    }

    static RawDocument deleteStatement(RawDocument key) {
        return new RawBuilder().put("q", key).put("limit", 1).build();
    }

    void delete(Namespace namespace, List<RawDocument> keys) {
        write(
                "delete",
                namespace,
                "deletes",
                keys.stream().map(ReplayedWrites::deleteStatement).toList());
    }

    private void write(String name, Namespace namespace, String field, List<RawDocument> statements) {
        write(name, namespace, field, statements, _ -> {});
    }

    /** Runs statements in order. Before it throws a write error, it reports how many statements preceded that one. */
    void write(String name, Namespace namespace, String field, List<RawDocument> statements, IntConsumer succeeded) {
        if (statements.isEmpty()) {
            return;
        }
        RawBuilder body = new RawBuilder().put(name, namespace.collection()).openArray(field);
        for (int i = 0; i < statements.size(); i++) {
            body.put(Integer.toString(i), statements.get(i));
        }
        body.close();
        if (!name.equals("delete")) {
            body.put("bypassDocumentValidation", true).put("bypassEmptyTsReplacement", true);
        }
        RawCursor errors = run(find(name), new Fields(name, namespace.database(), body.build(), Map.of()), operation)
                .find("writeErrors");
        if (errors != null) {
            BsonDocument error =
                    errors.value().asArray().getFirst().asDocument().clone();
            succeeded.accept(error.getNumber("index").intValue());
            error.remove("index");
            throw CommandException.fromReply(error);
        }
    }

    void command(String database, BsonDocument body) {
        Fields fields = new Fields(body.getFirstKey(), database, RawDocument.of(body), Map.of());
        // collMod writes its operation's request to the oplog.
        var _ = run(
                find(body.getFirstKey()),
                fields,
                operation.part(operation.command(), fields.body(), operation.options()));
    }

    private Command<?> find(String name) {
        Command<?> command = commands.get(name);
        if (command == null || command.needs().kind() != CommandRequirements.Kind.WRITE) {
            throw ErrorCode.BAD_VALUE.because("applyOps does not support the command '%s'", name);
        }
        return command;
    }

    private static <R> RawDocument run(Command<R> command, Fields fields, Operation operation) {
        return command.run(command.parse(fields), operation);
    }
}
