package io.ostraka.command.dispatch;

import io.ostraka.core.bson.Counts;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.log.Advisory;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.LockHolder;
import io.ostraka.core.operation.OpenTransaction;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.OperationStats;
import io.ostraka.core.operation.RequestShape;
import io.ostraka.core.operation.Waits;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonTimestamp;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * The fields that describe an operation, a transaction or the holder of a lock. {@code $currentOp}, the slow log and the profiler
 * all take them from here, with MongoDB's names and types.
 */
@NullMarked
public final class OperationDescription {
    /** Only users with the {@code inprog} action may see this field. */
    public static final String BLOCKED_BY = "blockedBy";

    /** The field of {@code $currentOp} that identifies the shape of a write. */
    public static final String FILTER_SHAPE_HASH = "filterShapeHash";

    private static final int SHOWN_BYTES = 8192;
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern(
                    "yyyy-MM-dd'T'HH:mm:ss.SSSxxx", Locale.ROOT)
            .withZone(ZoneOffset.UTC);

    private OperationDescription() {}

    /** Returns the value of {@code op}. */
    public static String kind(String command) {
        return switch (command) {
            case "getMore" -> "getmore";
            case "insert", "update" -> command;
            case "delete" -> "remove";
            case "find" -> "query";
            default -> "command";
        };
    }

    /** Returns the value of {@code ns} for a running operation. */
    public static String namespace(Operation operation) {
        RawCursor own = operation.request().cursor();
        RawCursor name = operation.command().equals("getMore")
                ? operation.request().find("collection")
                : own.next() ? own : null;
        String namespace =
                operation.database() + "." + (name != null && name.type() == BsonType.STRING ? name.string() : "$cmd");
        return namespace.substring(0, Math.min(namespace.length(), SHOWN_BYTES));
    }

    public static String time(long wallMillis) {
        return TIME.format(Instant.ofEpochMilli(wallMillis));
    }

    /** Returns the shape's hash, the plan, its work, and the time of the finished waits. */
    public static RawDocument work(Operation operation) {
        RawBuilder fields = new RawBuilder();
        OperationStats stats = operation.examined();
        stats.shapeHash().ifPresent(hash -> fields.put("queryShapeHash", hash));
        if (stats.isAny()) {
            fields.put("planSummary", stats.plan())
                    .put("keysExamined", Counts.of(stats.keys()))
                    .put("docsExamined", Counts.of(stats.documents()));
            if (stats.sorts()) {
                fields.put("hasSortStage", true);
            }
        }
        Map<Waits.Kind, Long> waited = operation.waits().totalNanos();
        if (!waited.isEmpty()) {
            fields.openDocument("waitedMicros");
            waited.forEach((kind, nanos) -> fields.put(kind.label(), nanos / 1_000));
            fields.close();
        }
        return fields.build();
    }

    /** Returns the value of {@link #FILTER_SHAPE_HASH}, for an operation that has a shape but no {@code queryShapeHash}. */
    public static Optional<String> unreportedShapeHash(Operation operation) {
        OperationStats stats = operation.examined();
        return stats.shapeHash().isPresent()
                ? Optional.empty()
                : Advisory.STATISTICS.get(() -> stats.shape().map(RequestShape::hash), Optional.empty());
    }

    /** Returns what a running operation is waiting for. */
    public static RawDocument waiting(Operation operation) {
        Optional<Waits.Wait> current = operation.waits().current();
        RawBuilder fields = new RawBuilder()
                .put(
                        "waitingForLock",
                        current.filter(wait -> wait.kind() == Waits.Kind.LOCK).isPresent());
        current.ifPresent(wait -> {
            fields.openDocument("waitingFor").put("type", wait.kind().label());
            if (!wait.resource().isEmpty()) {
                fields.put("resource", wait.resource());
            }
            fields.close();
            wait.holder().get().ifPresent(holder -> fields.put(BLOCKED_BY, holder(holder)));
        });
        return fields.build();
    }

    /** Returns the value of {@link #BLOCKED_BY}. */
    public static RawDocument holder(LockHolder holder) {
        RawBuilder fields = new RawBuilder().put("type", holder.kind().label());
        if (holder.kind() == LockHolder.Kind.OPERATION) {
            fields.put("opid", (int) holder.operationId()).put("command", holder.command());
        }
        holder.transaction()
                .ifPresent(session ->
                        fields.put("lsid", SessionIds.withUser(session.lsid())).put("txnNumber", session.txnNumber()));
        fields.put("client", holder.client().originalAddress());
        holder.client().appName().ifPresent(name -> fields.put("appName", name));
        holder.client().user().effective().ifPresent(user -> fields.put("effectiveUsers", user.toBson()));
        return fields.put("secs_running", holder.ageNanos() / 1_000_000_000).build();
    }

    /** Returns the connection, user and application of a client. */
    public static RawDocument client(Client client) {
        RawBuilder fields =
                new RawBuilder().put("connectionId", client.shownConnectionId()).put("client", client.remote());
        client.user().effective().ifPresent(user -> fields.put("effectiveUsers", user.toBson()));
        client.appName().ifPresent(name -> fields.put("appName", name));
        client.metadata().ifPresent(metadata -> fields.put("clientMetadata", metadata));
        return fields.build();
    }

    /** Returns the value of {@code transaction}. */
    public static RawDocument transaction(OpenTransaction transaction, long wallMillis) {
        long openNanos = transaction.holder().ageNanos();
        long startMillis = wallMillis - openNanos / 1_000_000;
        RawBuilder fields = new RawBuilder()
                .openDocument("parameters")
                .put("txnNumber", transaction.session().txnNumber())
                .put("txnRetryCounter", 0)
                .put("autocommit", false)
                .put("readConcern", transaction.readConcern())
                .close()
                .put("startWallClockTime", time(startMillis))
                .put("timeOpenMicros", openNanos / 1_000);
        if (transaction.holder().kind() == LockHolder.Kind.PREPARED) {
            return fields.put("prepared", true).build();
        }
        return fields.put("readTimestamp", new BsonTimestamp(transaction.readTime()))
                .put("timeActiveMicros", transaction.activeNanos() / 1_000)
                .put("timeInactiveMicros", Math.max(0, openNanos - transaction.activeNanos()) / 1_000)
                .put("expiryTime", time(startMillis + transaction.lifetimeNanos() / 1_000_000))
                .build();
    }

    /** Returns the request of a running operation, followed by the fields of the statement that is running. */
    public static RawDocument command(Operation operation) {
        RawDocument request = shown(operation.database(), operation.request(), operation.comment());
        return operation
                .examined()
                .statement()
                .map(statement -> {
                    RawBuilder both = new RawBuilder().elements(request);
                    for (RawCursor field = statement.cursor(); field.next(); ) {
                        if (request.find(field.name()) == null) {
                            if (field.valueSize() <= SHOWN_BYTES) {
                                both.element(field);
                            } else {
                                both.openDocument(field.name())
                                        .put("$truncated", field.valueSize() + " bytes")
                                        .close();
                            }
                        }
                    }
                    return both.build();
                })
                .orElse(request);
    }

    /** Returns the request that opened the cursor of a {@code getMore}. */
    public static Optional<RawDocument> originatingCommand(Operation operation) {
        return operation
                .examined()
                .cursor()
                .map(OperationStats.Cursor::originatingCommand)
                .map(request -> shown(operation.database(), request, Optional.ofNullable(request.get("comment"))));
    }

    /** A long command keeps its comment, by which tools find it. */
    private static RawDocument shown(String database, RawDocument request, Optional<BsonValue> comment) {
        RawBuilder shown = request.size() <= SHOWN_BYTES
                ? new RawBuilder().elements(request)
                : new RawBuilder().put("$truncated", request.firstName() + " of " + request.size() + " bytes");
        comment.filter(_ -> request.size() > SHOWN_BYTES || request.find("comment") == null)
                .map(value -> new RawBuilder().put("comment", value).build())
                .filter(field -> field.size() <= SHOWN_BYTES)
                .ifPresent(shown::elements);
        return Secrets.maskCredentials(database, shown.build());
    }
}
