package io.ostraka.command.admin;

import io.ostraka.command.dispatch.OperationDescription;
import io.ostraka.command.dispatch.SessionIds;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.LockHolder;
import io.ostraka.core.operation.OpenTransaction;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.OperationStats;
import io.ostraka.core.operation.Operations;
import io.ostraka.core.time.Clock;
import io.ostraka.wire.server.WireServer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;

/** Describes running operations for {@code currentOp} and {@code $currentOp}. */
public final class CurrentOperations {
    /** Marks a router's operation that MongoDB would run on the shards. */
    public static final String ON_ROUTER = "runsOnRouter";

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

    /** Lists the operations. Idle connections come with the process's own tasks, and idle sessions are open transactions. */
    public List<RawDocument> documents(boolean idleConnections, boolean idleSessions) {
        Map<LockHolder.Session, OpenTransaction> transactions = new LinkedHashMap<>();
        operations.transactions().forEach(transaction -> transactions.put(transaction.session(), transaction));
        Set<LockHolder.Session> running = new HashSet<>();
        List<RawDocument> all = new ArrayList<>();
        Set<Long> busy = new HashSet<>();
        for (Operation operation : operations.all()) {
            busy.add(operation.client().connectionId());
            Optional<LockHolder.Session> session = transactionOf(operation);
            session.ifPresent(running::add);
            all.add(active(operation, session.map(transactions::get)));
        }
        transactions.forEach((session, transaction) -> {
            if (idleSessions
                    && (transaction.holder().kind() == LockHolder.Kind.PREPARED || !running.contains(session))) {
                all.add(idle(transaction));
            }
        });
        List<BsonDocument> background = new ArrayList<>(operations.background());
        if (idleConnections) {
            background.addAll(operations.tasks());
        }
        for (BsonDocument fields : background) {
            BsonDocument row = new BsonDocument("type", new BsonString("op"))
                    .append("host", new BsonString(process.host()))
                    .append("active", BsonBoolean.TRUE)
                    .append("currentOpTime", new BsonString(now()));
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

    private static Optional<LockHolder.Session> transactionOf(Operation operation) {
        return operation
                .options()
                .lsid()
                .filter(_ -> operation.isInTransaction())
                .map(lsid -> new LockHolder.Session(
                        lsid, operation.options().txnNumber().orElseThrow()));
    }

    private RawDocument idle(OpenTransaction transaction) {
        return new RawBuilder()
                .put("type", "idleSession")
                .put("host", process.host())
                .put("desc", "inactive transaction")
                .elements(OperationDescription.client(transaction.holder().client()))
                .put("lsid", SessionIds.withUser(transaction.session().lsid()))
                .put("transaction", OperationDescription.transaction(transaction, clock.wallMillis()))
                .put("waitingForLock", false)
                .put("active", false)
                .build();
    }

    private RawDocument active(Operation operation, Optional<OpenTransaction> transaction) {
        long micros = Math.max(0, (clock.nanos() - operation.startedNanos()) / 1000);
        RawBuilder row = begin(operation.client())
                .put("active", true)
                .put("opid", (int) operation.id())
                .put("secs_running", micros / 1_000_000)
                .put("microsecs_running", micros)
                .put("op", OperationDescription.kind(operation.command()))
                .put("ns", OperationDescription.namespace(operation));
        operation.options().lsid().ifPresent(lsid -> row.put("lsid", SessionIds.withUser(lsid)));
        if (transaction.isPresent()) {
            row.put("transaction", OperationDescription.transaction(transaction.get(), clock.wallMillis()));
        } else if (operation.isInTransaction()) {
            row.openDocument("transaction")
                    .openDocument("parameters")
                    .put("txnNumber", operation.options().txnNumber().orElseThrow())
                    .put("autocommit", false)
                    .close()
                    .close();
        }
        row.put("redacted", false)
                .put("command", OperationDescription.command(operation))
                .elements(OperationDescription.work(operation));
        OperationStats examined = operation.examined();
        OperationDescription.unreportedShapeHash(operation)
                .ifPresent(hash -> row.put(OperationDescription.FILTER_SHAPE_HASH, hash));
        examined.tenant().ifPresent(tenant -> row.put("tenant", tenant.value()));
        examined.cursor()
                .ifPresent(cursor -> row.openDocument("cursor")
                        .put("cursorId", cursor.id())
                        .put("noCursorTimeout", cursor.noTimeout())
                        .put(
                                "originatingCommand",
                                OperationDescription.originatingCommand(operation)
                                        .orElseThrow())
                        .put("operationUsingCursorId", operation.id())
                        .close());
        if (examined.isInPlaceOfShards()) {
            row.put(ON_ROUTER, true);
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
        // An operation keeps its snapshot, so it never yields in MongoDB's sense.
        return row.put("numYields", 0)
                .elements(OperationDescription.waiting(operation))
                .build();
    }

    private RawBuilder begin(Client client) {
        return new RawBuilder()
                .put("type", "op")
                .put("host", process.host())
                .put("desc", client.connectionId() == 0 ? client.remote() : "conn" + client.connectionId())
                .elements(OperationDescription.client(client))
                .put("currentOpTime", now())
                .put("isFromUserConnection", client.connectionId() != 0)
                .put("threaded", true);
    }

    private String now() {
        return OperationDescription.time(clock.wallMillis());
    }

    /** Reads a boolean option of the {@code $currentOp} stage that is false by default. */
    public static boolean flag(BsonDocument options, String name) {
        return flag(options, name, false);
    }

    public static boolean flag(BsonDocument options, String name, boolean byDefault) {
        if (options.get(name, BsonBoolean.valueOf(byDefault)) instanceof BsonBoolean value) {
            return value.getValue();
        }
        throw ErrorCode.FAILED_TO_PARSE.because(
                "The '%s' parameter of the $currentOp stage must be a boolean value", name);
    }
}
