package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.MessageJson;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.User;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.bson.BsonDateTime;

/**
 * A finished operation. Its {@code system.profile} document is built on demand.
 *
 * @param reply empty if the operation failed
 * @param wallMillis the end time
 */
record ProfileEntry(
        Operation operation,
        String namespace,
        Fields fields,
        Optional<RawDocument> reply,
        Optional<CommandException> error,
        long tookNanos,
        long wallMillis) {
    /** Longer commands are truncated. */
    private static final int COMMAND_BYTES = 50_000;

    long millis() {
        return tookNanos / 1_000_000;
    }

    LoggedCommand shortened(int maxBytes) {
        return LoggedCommand.of(operation.command(), operation.request(), fields, maxBytes);
    }

    /** Returns the number of documents that an {@code insert} stored; empty for other commands. */
    Optional<Long> inserted() {
        return operation.command().equals("insert")
                ? Optional.of(reply.map(answer -> answer.find("n"))
                        .map(count -> count.value().asNumber().longValue())
                        .orElse(0L))
                : Optional.empty();
    }

    /** Returns an entry for each collection that a successful {@code bulkWrite} wrote, with only its statements. */
    List<ProfileEntry> splitBulkWrite(Predicate<String> wantsDatabase) {
        List<String> names = fields.requiredDocuments("nsInfo").stream()
                .map(info -> info.get("ns").asString().getValue())
                .toList();
        Map<String, List<RawDocument>> statements = new LinkedHashMap<>();
        for (RawDocument statement : fields.requiredDocuments("ops")) {
            RawCursor field = statement.cursor();
            String name = field.next() ? names.get(field.value().asNumber().intValue()) : "";
            if (wantsDatabase.test(databaseOf(name))) {
                RawBuilder renumbered = new RawBuilder().put(field.name(), 0);
                while (field.next()) {
                    if (!field.name().equals("document")) {
                        renumbered.element(field);
                    }
                }
                statements.computeIfAbsent(name, _ -> new ArrayList<>()).add(renumbered.build());
            }
        }
        return statements.entrySet().stream()
                .map(part -> bulkWritePart(part.getKey(), part.getValue()))
                .toList();
    }

    private ProfileEntry bulkWritePart(String name, List<RawDocument> statements) {
        Fields part = new Fields(
                "bulkWrite",
                operation.database(),
                new RawBuilder().put("bulkWrite", 1).build(),
                Map.of(
                        "ops",
                        statements,
                        "nsInfo",
                        List.of(new RawBuilder().put("ns", name).build())));
        return new ProfileEntry(operation, name, part, Optional.empty(), error, tookNanos, wallMillis);
    }

    static String databaseOf(String namespace) {
        return namespace.substring(0, Math.max(0, namespace.indexOf('.')));
    }

    RawDocument toRaw() {
        RawBuilder entry = new RawBuilder(1_024)
                .put("op", OperationDescription.kind(operation.command()))
                .put("ns", ns());
        command(entry);
        OperationDescription.originatingCommand(operation)
                .ifPresent(request -> entry.put("originatingCommand", request));
        entry.elements(counters());
        reply.ifPresent(answer -> entry.put("responseLength", answer.size()));
        entry.put("protocol", "op_msg");
        error.ifPresent(failed -> entry.put("ok", 0.0)
                .put("errMsg", failed.getMessage())
                .put("errName", failed.codeName())
                .put("errCode", failed.number()));
        entry.put("millis", (int) Math.min(Integer.MAX_VALUE, millis()));
        return client(entry.put("ts", new BsonDateTime(wallMillis))).build();
    }

    /** Returns the plan and the counts, which the log and the profiler name alike. */
    RawDocument counters() {
        RawBuilder entry = new RawBuilder();
        cursor(entry);
        entry.elements(OperationDescription.work(operation));
        reply.ifPresent(answer -> counts(entry, operation.command(), answer));
        return entry.build();
    }

    String ns() {
        return namespace.indexOf('.') < 0 ? operation.database() + ".$cmd" : namespace;
    }

    /** A single update or delete is shown by itself, as in MongoDB, unless that would lose its filter or variables. */
    private void command(RawBuilder entry) {
        String statements = switch (operation.command()) {
            case "update" -> "updates";
            case "delete" -> "deletes";
            default -> "";
        };
        Optional<List<RawDocument>> several = statements.isEmpty() ? Optional.empty() : fields.documents(statements);
        boolean one = several.isPresent()
                && several.get().size() == 1
                && several.get().getFirst().size() <= COMMAND_BYTES
                && operation.request().find("let") == null;
        LoggedCommand logged = one ? new LoggedCommand(several.get().getFirst(), 0) : shortened(COMMAND_BYTES);
        if (logged.omittedStatements() > 0) {
            entry.put("omittedStatements", logged.omittedStatements());
        }
        RawDocument shown = Secrets.maskCredentials(operation.database(), logged.body());
        if (shown.size() > COMMAND_BYTES) {
            entry.openDocument("command")
                    .put("$truncated", MessageJson.prefix(shown.toBson(), COMMAND_BYTES))
                    .close();
        } else {
            entry.put("command", shown);
        }
    }

    private void cursor(RawBuilder entry) {
        RawCursor cursor = reply.map(answer -> answer.find("cursor")).orElse(null);
        if (cursor == null || !cursor.isDocument()) {
            return;
        }
        RawCursor id = cursor.document().find("id");
        RawCursor asked =
                operation.command().equals("getMore") ? operation.request().find("getMore") : id;
        if (asked != null && asked.isNumber() && asked.int64() != 0) {
            entry.put("cursorid", asked.int64());
        }
        if (id != null && id.int64() == 0) {
            entry.put("cursorExhausted", true);
        }
        int returned = 0;
        for (String batch : List.of("firstBatch", "nextBatch")) {
            RawCursor documents = cursor.document().find(batch);
            if (documents != null) {
                RawCursor each = documents.document().cursor();
                while (each.next()) {
                    returned++;
                }
            }
        }
        entry.put("nreturned", returned);
    }

    private static void counts(RawBuilder entry, String command, RawDocument reply) {
        switch (command) {
            case "insert" -> put(entry, "ninserted", reply.find("n"));
            case "delete" -> put(entry, "ndeleted", reply.find("n"));
            case "update" -> {
                boolean upserted = reply.find("upserted") != null;
                put(entry, "nMatched", reply.find("n"));
                put(entry, "nModified", reply.find("nModified"));
                if (upserted) {
                    entry.put("upsert", true);
                }
            }
            default -> {
                // Other commands have no standard result counters.
            }
        }
    }

    private static void put(RawBuilder entry, String name, RawCursor value) {
        if (value != null) {
            entry.value(name, value);
        }
    }

    private RawBuilder client(RawBuilder entry) {
        String remote = operation.client().remote();
        int port = remote.lastIndexOf(':');
        entry.put("client", port < 0 ? remote : remote.substring(0, port));
        operation.client().appName().ifPresent(name -> entry.put("appName", name));
        User user = operation.client().user().effective().orElse(User.NOBODY);
        return entry.put("allUsers", user.toBson())
                .put("user", operation.client().userName());
    }
}
