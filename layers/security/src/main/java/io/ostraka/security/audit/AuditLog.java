package io.ostraka.security.audit;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandTrait;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.Secrets;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Effect;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Appends one JSON line per event to an {@link AuditFile}, and syncs it once a second. Thread-safe. */
@NullMarked
public final class AuditLog implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("ACCESS");
    private static final Duration SYNC_INTERVAL = Duration.ofSeconds(1);
    private static final int MAX_ARGUMENT_BYTES = 16 << 10;
    private static final int MAX_ARGUMENTS = 24;
    private static final int MAX_TARGET_LENGTH = 255;
    /** The privileges of commands that reconfigure or disrupt a server without being writes. */
    private static final Set<String> CONTROL_ACTIONS = Set.of(
            "applicationMessage",
            "compact",
            "dropConnections",
            "enableProfiler",
            "fsync",
            "killAnySession",
            "killop",
            "logRotate",
            "replSetConfigure",
            "replSetResizeOplog",
            "replSetStateChange",
            "rotateCertificates",
            "setFeatureCompatibilityVersion",
            "setParameter",
            "shutdown",
            "unlock");

    /** Event types that MongoDB does not name after the command. */
    private static final Map<String, String> TYPES = Map.of(
            "create",
            "createCollection",
            "drop",
            "dropCollection",
            "createIndexes",
            "createIndex",
            "dropIndexes",
            "dropIndex",
            "logApplicationMessage",
            "applicationMessage");

    private final Optional<AuditFile> file;
    private final Clock clock;
    private volatile boolean closed;

    /** Throws if the file cannot be written. Without a file, nothing is recorded. */
    public AuditLog(Optional<Path> path, Clock clock) throws IOException {
        this(path, clock, channel -> channel.force(false));
    }

    AuditLog(Optional<Path> path, Clock clock, AuditFile.Disk disk) throws IOException {
        this.clock = clock;
        file = path.isPresent() ? Optional.of(new AuditFile(path.get(), disk)) : Optional.empty();
    }

    /** Syncs new events once a second until the scope ends. */
    public void start(TaskScope tasks) {
        if (file.isPresent()) {
            tasks.task("audit-sync").onPlatformThread().every(SYNC_INTERVAL, _ -> sync());
        }
    }

    /** Whether a command changes users, roles, the schema or the configuration. */
    public boolean covers(Command<?> command, Fields fields) {
        if (file.isEmpty()) {
            return false;
        }
        // A router learns no effects from a write that times out, so writes to the users' database count as attempts.
        return command.is(CommandTrait.DOCUMENT_WRITE)
                ? fields.database().equals("admin") && (!command.name().equals("bulkWrite") || namesAdmin(fields))
                : command.needs().kind() == CommandRequirements.Kind.WRITE
                        || CONTROL_ACTIONS.contains(command.needs().action())
                        || command.is(CommandTrait.AUDITED);
    }

    private static boolean namesAdmin(Fields bulkWrite) {
        return bulkWrite.documents("nsInfo").orElse(List.of()).stream()
                .anyMatch(entry -> entry.get("ns") instanceof BsonString name
                        && name.getValue().startsWith("admin."));
    }

    /** Records an effect, unless the command's own event describes it. */
    public void effect(Effect effect, Operation operation, Client client, int result) {
        if (effect.type().equals(operation.command())) {
            return;
        }
        BsonDocument details = new BsonDocument("command", new BsonString(operation.command()))
                .append("ns", new BsonString(effect.namespace()));
        if (!effect.subject().isEmpty()) {
            details.put("subject", new BsonString(effect.subject()));
        }
        if (operation.isInTransaction()) {
            details.put("inTransaction", BsonBoolean.TRUE);
        }
        record(TYPES.getOrDefault(effect.type(), effect.type()), client, details, result);
    }

    /** Records a command that {@link #covers} selects, with its error code or 0. */
    public void command(Command<?> command, Fields fields, Client client, int result) {
        String name = command.name();
        BsonDocument details = describe(command, fields);
        if (!command.is(CommandTrait.DOCUMENT_WRITE) && !name.equals("applyOps")) {
            addArguments(details, Secrets.redact(name, fields.body()), result == 0);
        }
        record(TYPES.getOrDefault(name, name), client, details, result);
    }

    /** Limits each argument separately, so that a large one cannot hide the others. Successful grants are kept whole. */
    private static void addArguments(BsonDocument details, RawDocument request, boolean succeeded) {
        BsonDocument arguments = new BsonDocument();
        for (RawCursor field = request.cursor(); field.next(); ) {
            // With help, the command does not run.
            if (Fields.isGeneric(field.name()) && !field.nameEquals("help")) {
                continue;
            }
            boolean fits =
                    arguments.size() < MAX_ARGUMENTS && field.nameLength() + field.valueSize() <= MAX_ARGUMENT_BYTES;
            if (fits || (succeeded && (field.nameEquals("roles") || field.nameEquals("privileges")))) {
                arguments.putIfAbsent(field.name(), field.value());
            } else {
                details.put("truncated", BsonBoolean.TRUE);
            }
        }
        details.put("args", arguments);
    }

    /** Records an Unauthorized error, whose message names the missing privilege. */
    public void denial(Command<?> command, Fields fields, Client client, CommandException error) {
        BsonDocument details =
                describe(command, fields).append("reason", new BsonString(String.valueOf(error.getMessage())));
        // A denial has no arguments, so it names a target that is not part of the namespace, such as a shard.
        if (namespace(command, fields).equals(fields.database())) {
            target(fields).ifPresent(target -> details.put("subject", new BsonString(target)));
        }
        record("authCheck", client, details, ErrorCode.UNAUTHORIZED.number());
    }

    private static BsonDocument describe(Command<?> command, Fields fields) {
        return new BsonDocument("command", new BsonString(command.name()))
                .append("ns", new BsonString(namespace(command, fields)));
    }

    /** Returns the value of the command's first field if it can be a name. Other types are not decoded. */
    private static Optional<String> target(Fields fields) {
        RawCursor own = fields.body().cursor();
        return own.next() && own.type() == BsonType.STRING
                ? Optional.of(own.string()).filter(name -> name.length() <= MAX_TARGET_LENGTH)
                : Optional.empty();
    }

    private static String namespace(Command<?> command, Fields fields) {
        Optional<String> target = target(fields);
        if (target.isEmpty()) {
            return fields.database();
        }
        boolean qualified = command.needs().scope() == CommandRequirements.Scope.NAMED_COLLECTION
                || command.needs().scope() == CommandRequirements.Scope.NAMED_DATABASE
                || command.is(CommandTrait.NAMES_NAMESPACE);
        if (qualified) {
            return target.get();
        }
        // The value of a cluster command such as addShard is not a collection name.
        return command.needs().scope() == CommandRequirements.Scope.CLUSTER
                        && fields.database().equals("admin")
                ? fields.database()
                : fields.database() + "." + target.get();
    }

    public void record(String type, Client client, BsonDocument details, int result) {
        if (file.isEmpty()) {
            return;
        }
        BsonDocument event = new BsonDocument("atype", new BsonString(type))
                .append("ts", new BsonDateTime(clock.wallMillis()))
                .append("remote", new BsonString(client.remote()))
                .append("users", client.user().toBson())
                .append("param", details)
                .append("result", new BsonInt32(result));
        try {
            file.get().append(event.toJson() + "\n");
        } catch (IOException error) {
            LogEvent.log(
                    LOG.atError(),
                    20_000_300,
                    "Cannot write to the audit log: {reason}. The event was {event}",
                    error.toString(),
                    event.toJson());
        }
        if (closed) {
            sync();
        }
    }

    void sync() {
        try {
            if (file.isPresent()) {
                file.get().sync();
            }
        } catch (IOException error) {
            LogEvent.log(
                    LOG.atError(),
                    20_000_303,
                    "Cannot sync the audit log: {reason}. A power failure can lose its latest events",
                    error.toString());
        }
    }

    /** Syncs the remaining events. An event of a command that is still ending is then synced at once. */
    @Override
    public void close() {
        closed = true;
        sync();
    }
}
