package io.ostraka.command.admin;

import io.ostraka.command.dispatch.Secrets;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Operations;
import io.ostraka.core.time.Clock;
import io.ostraka.wire.server.WireServer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonString;

/** Describes running operations for {@code currentOp} and {@code $currentOp}. */
public final class CurrentOperations {
    private static final int SHOWN_BYTES = 8192;

    private final ProcessInfo process;
    private final Operations operations;
    private final Supplier<Optional<WireServer>> server;
    private final Clock clock;

    public CurrentOperations(
            ProcessInfo process, Operations operations, Supplier<Optional<WireServer>> server, Clock clock) {
        this.process = process;
        this.operations = operations;
        this.server = server;
        this.clock = clock;
    }

    /** Lists the operations, and optionally idle connections and the process's own tasks. */
    public List<RawDocument> documents(boolean idleConnections) {
        List<RawDocument> all = new ArrayList<>();
        Set<Long> busy = new HashSet<>();
        for (Operation operation : operations.all()) {
            busy.add(operation.client().connectionId());
            all.add(active(operation));
        }
        List<BsonDocument> background = new ArrayList<>(operations.background());
        if (idleConnections) {
            background.addAll(operations.tasks());
        }
        for (BsonDocument fields : background) {
            BsonDocument row = new BsonDocument("type", new BsonString("op"))
                    .append("host", new BsonString(process.host()))
                    .append("active", BsonBoolean.TRUE)
                    .append("currentOpTime", new BsonDateTime(clock.wallMillis()));
            row.putAll(fields);
            all.add(RawDocument.of(row));
        }
        if (idleConnections && server.get().isPresent()) {
            for (Client client : server.get().get().clients()) {
                if (!busy.contains(client.connectionId())) {
                    all.add(begin(client).put("active", false).build());
                }
            }
        }
        return all;
    }

    private RawDocument active(Operation operation) {
        long micros = Math.max(0, (clock.nanos() - operation.startedNanos()) / 1000);
        String namespace = namespace(operation);
        RawBuilder row = begin(operation.client())
                .put("active", true)
                .put("opid", (int) operation.id())
                .put("secs_running", micros / 1_000_000)
                .put("microsecs_running", micros)
                .put("op", kind(operation.command()))
                .put("ns", namespace.substring(0, Math.min(namespace.length(), SHOWN_BYTES)));
        operation.options().lsid().ifPresent(lsid -> row.put("lsid", lsid));
        if (operation.request().size() <= SHOWN_BYTES) {
            row.put("command", Secrets.maskCredentials(operation.database(), operation.request()));
        } else {
            row.put(
                    "command",
                    RawDocument.of(new BsonDocument(
                            "$truncated",
                            new BsonString(operation.command() + " of "
                                    + operation.request().size() + " bytes"))));
        }
        operation.examined().work().ifPresent(work -> {
            long percent = 100 * work.done() / Math.max(1, work.total());
            row.put("msg", work.what() + ": " + work.done() + "/" + work.total() + " " + percent + "%");
            row.put(
                    "progress",
                    new RawBuilder()
                            .put("done", work.done())
                            .put("total", work.total())
                            .build());
        });
        return row.put("waitingForLock", operation.examined().isWaitingForLock())
                .build();
    }

    private RawBuilder begin(Client client) {
        RawBuilder row = new RawBuilder()
                .put("type", "op")
                .put("host", process.host())
                .put("desc", client.connectionId() == 0 ? client.remote() : "conn" + client.connectionId())
                .put("connectionId", (int) client.connectionId())
                .put("client", client.remote());
        client.user().effective().ifPresent(user -> row.put("effectiveUsers", user.toBson()));
        client.metadata().ifPresent(metadata -> {
            RawCursor application = metadata.find("application");
            if (application != null
                    && application.isDocument()
                    && application.document().find("name") != null) {
                row.value("appName", application.document().find("name"));
            }
            row.put("clientMetadata", metadata);
        });
        return row.put("currentOpTime", new BsonDateTime(clock.wallMillis()));
    }

    private static String kind(String command) {
        return switch (command) {
            case "getMore" -> "getmore";
            case "insert", "update" -> command;
            case "delete" -> "remove";
            case "find" -> "query";
            default -> "command";
        };
    }

    private static String namespace(Operation operation) {
        if (operation.command().equals("getMore") && operation.request().get("collection") instanceof BsonString name) {
            return operation.database() + "." + name.getValue();
        }
        RawCursor own = operation.request().cursor();
        boolean named = own.next() && own.typeByte() == 0x02;
        return operation.database() + "." + (named ? own.string() : "$cmd");
    }

    /** Reads a boolean option of the {@code $currentOp} stage. */
    public static boolean flag(BsonDocument options, String name) {
        if (options.get(name, BsonBoolean.FALSE) instanceof BsonBoolean value) {
            return value.getValue();
        }
        throw ErrorCode.FAILED_TO_PARSE.because(
                "The '%s' parameter of the $currentOp stage must be a boolean value", name);
    }
}
