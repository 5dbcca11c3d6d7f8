package io.ostraka.node.command.write;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.request.catalog.CreateRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.command.collection.CreateCommand;
import io.ostraka.query.update.UpdateParser;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * Implements {@code applyOps} by running each oplog entry as a client command. mongorestore uses it to replay the
 * oplog and preserve UUIDs.
 *
 * <pre>{ applyOps: [ { op: "i" | "u" | "d" | "c" | "n", ns, o, o2?, ui? }, … ] }  →  { applied, results: [ true, … ] }</pre>
 */
public final class ApplyOpsCommand extends DeclaredCommand<List<RawDocument>> {
    private final CreateCommand create;
    private final Map<String, Command<?>> commands = new HashMap<>();

    public ApplyOpsCommand(CreateCommand create, List<Command<?>> commands) {
        super(CrudSpecs.APPLY_OPS.withParser(ApplyOpsCommand::parseRequest));
        this.create = create;
        commands.forEach(each -> this.commands.put(each.name(), each));
    }

    private static List<RawDocument> parseRequest(Fields fields) {
        if (fields.bool("alwaysUpsert", false)) {
            throw ErrorCode.NOT_IMPLEMENTED.because("applyOps does not support 'alwaysUpsert'");
        }
        IgnoredOptions.accept(fields, "oplogApplicationMode");
        IgnoredOptions.accept(fields, "allowAtomic");
        return fields.requiredDocuments("applyOps").stream()
                .filter(entry -> !new BsonString("n").equals(entry.get("op")))
                .toList();
    }

    @Override
    public RawDocument run(List<RawDocument> entries, Operation operation) {
        for (int i = 0; i < entries.size(); i++) {
            try {
                operation.checkAlive();
                apply(new Fields("applyOps", "admin", entries.get(i), Map.of()), operation);
            } catch (CommandException e) {
                throw e.with(results(i + 1, i).toBson());
            }
        }
        return results(entries.size(), entries.size());
    }

    /** As in MongoDB, {@code applied} includes the entry that failed. */
    private static RawDocument results(int attempted, int succeeded) {
        RawBuilder reply = new RawBuilder().put("applied", attempted).openArray("results");
        for (int i = 0; i < attempted; i++) {
            reply.put(Integer.toString(i), i < succeeded);
        }
        return reply.close().build();
    }

    private void apply(Fields entry, Operation operation) {
        String kind = entry.requiredString("op");

        String name = entry.requiredString("ns");
        RawDocument object = entry.requiredDocument("o");
        if (kind.equals("c")) {
            command(name.substring(0, Math.max(0, name.indexOf('.'))), object, entry, operation);
            return;
        }
        Namespace namespace = Namespace.parse(name);
        switch (kind) {
            case "i" -> insert(namespace, object, operation);
            case "u" -> update(namespace, entry.requiredDocument("o2"), object, operation);
            case "d" ->
                run(
                        namespace,
                        "delete",
                        new RawBuilder()
                                .openArray("deletes")
                                .openDocument("0")
                                .put("q", object)
                                .put("limit", 1)
                                .close()
                                .close(),
                        operation);
            default -> throw ErrorCode.BAD_VALUE.because("applyOps: 'op' must be i, u, d, c or n, not '%s'", kind);
        }
    }

    /** Replaces an existing document, so that replay is idempotent. */
    private void insert(Namespace namespace, RawDocument document, Operation operation) {
        RawCursor id = document.find("_id");
        if (id == null || namespace.collection().startsWith("system.buckets.")) {
            run(
                    namespace,
                    "insert",
                    new RawBuilder()
                            .openArray("documents")
                            .put("0", document)
                            .close()
                            .put("bypassEmptyTsReplacement", true),
                    operation);
            return;
        }
        write(namespace, new RawBuilder().element(id).build(), document, true, operation);
    }

    private void update(Namespace namespace, RawDocument which, RawDocument object, Operation operation) {
        RawCursor diff = object.find("diff");
        if (object.find("$v") == null) {
            write(namespace, which, object, true, operation);
        } else if (diff != null && diff.isDocument()) {
            write(
                    namespace,
                    new RawBuilder().put("q", which).putArray("u", UpdateParser.stagesApplying(object)),
                    operation);
        } else {
            RawBuilder operators = new RawBuilder(object.size());
            for (RawCursor field = object.cursor(); field.next(); ) {
                if (!field.nameEquals("$v")) {
                    operators.element(field);
                }
            }
            write(namespace, which, operators.build(), false, operation);
        }
    }

    private void write(
            Namespace namespace, RawDocument which, RawDocument update, boolean upsert, Operation operation) {
        write(namespace, new RawBuilder().put("q", which).put("u", update).put("upsert", upsert), operation);
    }

    private void write(Namespace namespace, RawBuilder statement, Operation operation) {
        run(
                namespace,
                "update",
                new RawBuilder()
                        .openArray("updates")
                        .put("0", statement.build())
                        .close()
                        .put("bypassDocumentValidation", true)
                        .put("bypassEmptyTsReplacement", true),
                operation);
    }

    private void run(Namespace namespace, String name, RawBuilder words, Operation operation) {
        RawDocument body = new RawBuilder()
                .put(name, namespace.collection())
                .elements(words.build())
                .build();
        RawDocument reply = run(commands.get(name), new Fields(name, namespace.database(), body, Map.of()), operation);
        RawCursor errors = reply.find("writeErrors");
        if (errors != null) {
            BsonDocument error =
                    errors.value().asArray().getFirst().asDocument().clone();
            error.remove("index");
            throw CommandException.fromReply(error);
        }
    }

    private static <R> RawDocument run(Command<R> command, Fields fields, Operation operation) {
        return command.run(command.parse(fields), operation);
    }

    private void command(String database, RawDocument body, Fields entry, Operation operation) {
        String name = String.valueOf(body.firstName());
        Fields fields = new Fields(name, database, body, Map.of());
        if (name.equals("create")) {
            var unused = create.run(
                    CreateRequest.parse(fields),
                    Optional.ofNullable(entry.raw("ui")).map(ApplyOpsCommand::uuid),
                    operation);
            return;
        }
        if (name.equals("renameCollection")) {
            // The oplog identifies the dropped target by its UUID.
            RawCursor target = body.find("dropTarget");
            boolean drop = target != null && !target.value().equals(org.bson.BsonBoolean.FALSE);
            RawDocument rename = new RawBuilder()
                    .put("renameCollection", fields.ownString())
                    .put("to", fields.requiredString("to"))
                    .put("dropTarget", drop)
                    .build();
            fields = new Fields(name, "admin", rename, Map.of());
        }
        Command<?> command = commands.get(name);
        if (command == null || command.needs().kind() != CommandRequirements.Kind.WRITE) {
            throw ErrorCode.BAD_VALUE.because("applyOps does not support the command '%s'", name);
        }
        // collMod writes its operation's request to the oplog.
        var _ = run(command, fields, operation.part(operation.command(), fields.body(), operation.options()));
    }

    private static UUID uuid(RawCursor value) {
        if (!(value.value() instanceof BsonBinary binary) || binary.getData().length != 16) {
            throw ErrorCode.INVALID_UUID.because("The 'ui' of an oplog entry must be a UUID");
        }
        ByteBuffer bytes = ByteBuffer.wrap(binary.getData());
        return new UUID(bytes.getLong(), bytes.getLong());
    }
}
