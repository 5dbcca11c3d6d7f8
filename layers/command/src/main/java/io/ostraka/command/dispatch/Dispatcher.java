package io.ostraka.command.dispatch;

import static io.ostraka.core.error.ErrorCode.INTERNAL_ERROR;
import static io.ostraka.core.error.ErrorCode.OPERATION_NOT_SUPPORTED_IN_TRANSACTION;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;
import static io.ostraka.core.error.ErrorCode.UNAUTHORIZED;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.Advisory;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryAdmission;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.ClusterTimeSource;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.OperationWrites;
import io.ostraka.core.operation.Operations;
import io.ostraka.core.operation.RequestHeader;
import io.ostraka.core.operation.RequestShape;
import io.ostraka.core.operation.Tenant;
import io.ostraka.core.operation.User;
import io.ostraka.core.script.Scripts;
import io.ostraka.core.time.Clock;
import io.ostraka.wire.auth.ClusterTimeSigner;
import io.ostraka.wire.message.Message;
import io.ostraka.wire.message.Reply;
import io.ostraka.wire.transport.FrameBounds;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonInvalidOperationException;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a request from its message to its reply, on the caller's thread. The methods are in the order in which a request passes
 * them. Only the first server that receives a request authorizes it and applies defaults and query settings. A request from another
 * server of the cluster carries the results in its {@link RequestHeader}. Thread-safe.
 */
@NullMarked
public final class Dispatcher {
    private static final Logger LOG = LoggerFactory.getLogger(Dispatcher.class);

    /** The arrays of the write commands, which stay outside the body if they are sent as document sequences. */
    private static final Set<String> BATCH_FIELDS = Set.of("documents", "updates", "deletes", "ops", "nsInfo");

    /** The parsed size of a driver's handshake, which is never charged. */
    private static final long HANDSHAKE_BYTES = 48 << 10;

    /** Fits the fields that every reply has. */
    private static final int TRAILER_BYTES = 192;

    private static final Runnable NO_CHECK = () -> {};

    /** State change errors, which make drivers refresh their topology. */
    private static final Set<ErrorCode> OF_STATE = Set.of(
            ErrorCode.PRIMARY_STEPPED_DOWN,
            ErrorCode.LEGACY_NOT_PRIMARY,
            ErrorCode.NOT_WRITABLE_PRIMARY,
            ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE,
            ErrorCode.NOT_PRIMARY_NO_SECONDARY_OK,
            ErrorCode.NOT_PRIMARY_OR_SECONDARY);

    private final CommandTable table;
    private final AccessControl access;
    private final ClusterTimeSource time;
    private final Clock clock;
    private final Operations operations;
    private final Admission admission;
    private final KnownSessions sessions;
    private final DefaultConcerns concerns;
    private final TimeGossip gossip;
    private final RequestRecorder recorder;
    private volatile boolean configServer;
    private volatile QueryRules rules = QueryRules.NONE;
    private volatile @Nullable ClientGate gate;
    private volatile Scripts scripts = Scripts.DISABLED;
    private volatile Supplier<Runnable> stepDownChecks = () -> NO_CHECK;
    private volatile @Nullable Supplier<BsonDocument> topologyVersion;

    /** Creates a dispatcher without default concerns. */
    public Dispatcher(
            CommandTable table,
            AccessControl access,
            ClusterTimeSource time,
            Clock clock,
            Operations operations,
            SlowOperations slow,
            Admission admission,
            KnownSessions sessions) {
        this(table, access, time, clock, operations, slow, admission, sessions, DefaultConcerns.NONE);
    }

    public Dispatcher(
            CommandTable table,
            AccessControl access,
            ClusterTimeSource time,
            Clock clock,
            Operations operations,
            SlowOperations slow,
            Admission admission,
            KnownSessions sessions,
            DefaultConcerns concerns) {
        this.concerns = concerns;
        this.table = table;
        this.access = access;
        this.time = time;
        this.clock = clock;
        this.operations = operations;
        this.admission = admission;
        this.sessions = sessions;
        gossip = new TimeGossip(time, clock);
        recorder = new RequestRecorder(slow, clock);
    }

    /** Sets the source of the {@code topologyVersion} in state change errors. */
    public void tellStateBy(Supplier<BsonDocument> version) {
        topologyVersion = version;
    }

    /** Sets the query settings and write blocking that apply to clients. */
    public void obey(QueryRules queries) {
        rules = queries;
    }

    public void gateClientsWith(ClientGate clients) {
        gate = clients;
    }

    public void runScriptsWith(Scripts enabled) {
        scripts = enabled;
    }

    /** Sets the source of the check that ends the scripts of a write or transaction. Each request gets its check when it starts. */
    public void detectStepDownWith(Supplier<Runnable> checks) {
        stepDownChecks = checks;
    }

    public void observeWith(CommandObserver commands) {
        recorder.observer = commands;
    }

    public void timeWith(CommandObserver.Timer commands) {
        recorder.timer = commands;
    }

    /** Reports the duration of each query and document write, in nanoseconds. */
    public void reportLatencyTo(LongConsumer consumer) {
        recorder.latencies = consumer;
    }

    /** Signs the cluster times sent to clients, and accepts only signed ones from them. */
    public void signTimesWith(ClusterTimeSigner timeSigner) {
        gossip.signWith(timeSigner);
    }

    public CommandTable table() {
        return table;
    }

    public OpCounters counters() {
        return recorder.counters;
    }

    public Operations operations() {
        return operations;
    }

    /** Admits the cluster's requests ahead of those to the shards in this JVM, which can be waiting for them. */
    public void serveAsConfigServer() {
        configServer = true;
    }

    /** Runs a request. Failures become error replies. */
    public RawDocument run(Message message, Client client) {
        return run(message, client, new CompletableFuture<>()).whole();
    }

    /** Runs a request that is interrupted when {@code killed} completes, unless it outlives its client. */
    public Reply run(Message message, Client client, CompletableFuture<CommandException> killed) {
        RawDocument body = message.body();
        String spelling = Objects.requireNonNullElse(body.firstName(), "");
        TableEntry<?> command = table.entry(spelling);
        OperationWrites writes = new OperationWrites();
        boolean changeStream = false;
        try {
            // A getMore that fails closes its cursor, so this cannot be asked afterwards.
            changeStream = command != null && command.readsChangeStream(body);
            reserveMemory(command, message, client, killed);
            RawDocument reply = authorize(command, spelling, message, client, killed, writes);
            FrameBounds.checkFits("The reply", reply.size());
            return succeed(reply, client, writes);
        } catch (CommandException error) {
            CommandException worded = DriverPhrases.avoid(DriverPhrases.forClient(error, client), body);
            return fail(RetryLabels.on(worded, body, changeStream, writes), client, writes);
        } catch (RuntimeException | OutOfMemoryError | StackOverflowError unexpected) {
            return fail(translate(unexpected, spelling), client, writes);
        }
    }

    /** Waits for the memory to parse a request. Servers build internal commands themselves, in batches of bounded size. */
    private void reserveMemory(
            @Nullable TableEntry<?> command,
            Message message,
            Client client,
            CompletableFuture<CommandException> killed) {
        String name = command == null ? "" : command.name();
        boolean internal =
                client.ofCluster() && command != null && command.needs().internal();
        long parsedBytes = internal ? 0 : RequestSize.of(name, message);
        MemoryAdmission memory = MemoryAccount.current().admission();
        if (access.awaitsLogin(client)) {
            long charged = parsedBytes > HANDSHAKE_BYTES ? parsedBytes : 0;
            memory.start(Ceiling.LOGIN, MemoryUse.UNAUTHENTICATED, charged, clock, (_, _) -> {});
            return;
        }
        boolean urgent = internal || (client.ofCluster() && configServer) || message.isInTransaction();
        MemoryUse use = client.ofCluster() ? MemoryUse.PARSED_CLUSTER : MemoryUse.PARSED;
        try (QueuedRequest queued = new QueuedRequest(operations, name, message.body(), client, killed, clock)) {
            memory.start(Ceiling.ofWork(client.ofCluster(), urgent), use, parsedBytes, clock, queued);
        }
    }

    /** Parses the arguments that all commands have, and runs the request under access control. */
    private RawDocument authorize(
            @Nullable TableEntry<?> command,
            String spelling,
            Message received,
            Client connected,
            CompletableFuture<CommandException> killed,
            OperationWrites writes) {
        // Forwarding and the audit log use only the body, and must see the request that was authorized.
        Message message = connected.ofCluster() ? received : received.withSequencesInBody(BATCH_FIELDS);
        RawDocument body = connected.ofCluster() ? message.body() : NullOptions.remove(message.body());
        Fields fields = new Fields(command == null ? "command" : command.name(), "", body, message.sequences());
        GenericFields generic = fields.generic();
        gossip.receive(generic, body, connected);
        if (command == null) {
            throw table.notFound(spelling);
        }
        if (connected.ofCluster()) {
            Client member = connected.sending(RequestHeader.parse(generic.header()), fields.rawArray(User.ROLES_FIELD));
            Tenant tenant = member.header().tenant(); // A router splits and rewrites the requests that name it.
            if (!access.watches(command)) {
                return start(command, fields, generic, member, tenant, killed, writes);
            }
            return access.run(
                    command, fields, member, (_, _) -> start(command, fields, generic, member, tenant, killed, writes));
        }
        return access.run(
                command,
                fields,
                connected,
                (allowed, client) -> applyRules(command, fields.withBody(allowed), generic, client, killed, writes));
    }

    /** Applies the Stable API, the default concerns and the query settings to a client's request. */
    private RawDocument applyRules(
            TableEntry<?> command,
            Fields authorized,
            GenericFields sent,
            Client client,
            CompletableFuture<CommandException> killed,
            OperationWrites writes) {
        RawDocument body = authorized.body();
        if (sent.apiStrict()) {
            StableApi.check(command.name(), body);
        }
        Supplier<Operation> waiter = () -> new Operation(
                0,
                client,
                command.name(),
                RawDocument.EMPTY,
                sent.options(),
                QueuedRequest.deadline(clock, sent.maxTimeMillis()),
                clock.nanos(),
                killed,
                writes);
        Optional<RawDocument> changed = RequestDefaults.add(concerns, command, body, sent.options(), waiter);
        Optional<Tenant> tenant = command.accessesDocuments() ? tenantOf(command, authorized) : Optional.empty();
        // Stateless commands such as hello must work without reading stored settings.
        if (command.needs().kind() == CommandRequirements.Kind.READ) {
            Optional<RawDocument> ruled = rules.apply(sent.database(), changed.orElse(body), client, tenant);
            changed = ruled.isPresent() ? ruled : changed;
        }
        Fields fields = authorized.withBody(changed.orElse(body));
        GenericFields generic = changed.isPresent() ? fields.generic() : sent;
        if (command.needs().internal()) {
            throw UNAUTHORIZED.because(
                    "not authorized on %s to execute command %s: it is reserved for internal cluster use",
                    generic.database(), command.name());
        }
        return start(command, fields, generic, client, tenant.orElse(null), killed, writes);
    }

    private Optional<Tenant> tenantOf(Command<?> command, Fields fields) {
        TenantFields tenants = rules.tenants();
        try {
            return tenants.tenantOf(command.name(), fields);
        } catch (RuntimeException | StackOverflowError | OutOfMemoryError failure) {
            Advisory.STATISTICS.report(failure);
            return Optional.empty();
        }
    }

    /** Creates the operation of a request, and runs it. */
    private RawDocument start(
            TableEntry<?> command,
            Fields fields,
            GenericFields generic,
            Client client,
            @Nullable Tenant tenant,
            CompletableFuture<CommandException> killed,
            OperationWrites writes) {
        checkOptions(command, generic.options(), client);
        Operation.Options options = generic.options().ownedBy(client);
        // Commands that need no login do not know their user, so they cannot name a session.
        boolean knowsUser = !access.requiresLogin()
                || client.ofCluster()
                || client.user().digest().isPresent();
        if (knowsUser && options.lsid().isPresent()) {
            sessions.used(options.lsid().get());
        }
        boolean getMore = command.name().equals("getMore");
        Deadline inherited = getMore ? command.cursorDeadline(fields.body()).orElse(null) : null;
        Operation operation = new Operation(
                operations.nextId(),
                client,
                command.name(),
                Secrets.redact(command.name(), fields.body()),
                options,
                inherited != null ? inherited : QueuedRequest.deadline(clock, generic.maxTimeMillis()),
                clock.nanos(),
                new CompletableFuture<>(),
                writes);
        operation.killWith(killed);
        WriteIds.assign(command, operation, time);
        if (command.accessesDocuments()) {
            operation.examined().setShape(shapeOf(command, fields, client));
            if (tenant != null) {
                operation.examined().setTenant(tenant);
            }
        }
        if (fields.bool("help", false)) {
            return new RawBuilder()
                    .put("help", "help for: " + command.name() + " (see docs/reference/commands.md)")
                    .build();
        }
        recorder.counters.count(command.name(), fields);
        try {
            // A getMore's own maxTimeMS is the time to wait for new data.
            return admit(command, fields, operation, getMore && inherited == null ? operation.unhurried() : operation);
        } catch (RuntimeException | StackOverflowError failed) {
            recorder.counters.failed(command.name());
            throw failed;
        }
    }

    private static void checkOptions(Command<?> command, Operation.Options options, Client client) {
        if (command.needs().adminOnly() && !options.database().equals("admin")) {
            throw UNAUTHORIZED.because("%s may only be run against the admin database.", command.name());
        }
        if (!client.ofCluster()) {
            Concerns.check(command, options);
        }
        if (options.transaction() != Operation.InTransaction.NO && !command.inTransactions()) {
            throw OPERATION_NOT_SUPPORTED_IN_TRANSACTION.because(
                    "Cannot run '%s' in a multi-document transaction.", command.name());
        }
    }

    /** A batch has the shape of its first statement. A router rewrites queries, so a shard takes the hash that it sends. */
    private static RequestShape shapeOf(Command<?> command, Fields fields, Client client) {
        RawDocument body = fields.body();
        String database = fields.database();
        if (command.is(CommandTrait.DOCUMENT_WRITE) || QueryRules.INTERNAL_DATABASES.contains(database)) {
            RawDocument statement = switch (command.name()) {
                case "update" -> fields.firstDocument("updates");
                case "delete" -> fields.firstDocument("deletes");
                case "bulkWrite" -> fields.firstDocument("ops");
                default -> body;
            };
            return RequestShape.unreported(database, body, statement);
        }
        if (!client.ofCluster()) {
            return RequestShape.of(database, body);
        }
        String hash = client.header().shapeHash();
        return hash == null ? RequestShape.unreported(database, body, body) : RequestShape.routed(database, body, hash);
    }

    /**
     * Parses the command, lists it in {@code $currentOp}, runs it when it has a place, and records how it ended.
     *
     * @param waiter the operation whose deadline limits the waits
     */
    private <R> RawDocument admit(TableEntry<R> command, Fields fields, Operation operation, Operation waiter) {
        R request = parse(command, fields);
        RawDocument reply = null;
        CommandException error = null;
        operations.begin(operation);
        try (var _ = admission.enter(command.needs().kind(), waiter)) {
            waiter.checkAlive();
            WriteBlock.check(rules, command, operation);
            ClientGate direct = operation.client().ofCluster() ? null : gate;
            reply = direct == null
                    ? execute(command, request, operation, waiter)
                    : direct.run(command.name(), fields, waiter, () -> execute(command, request, operation, waiter));
        } catch (CommandException failed) {
            error = preventResend(failed, operation);
            throw error;
        } finally {
            operations.end(operation);
            record(command, fields, operation, reply, error);
        }
        if (!WriteTimes.isReportable(operation, reply)) {
            operation.writes().clearTime();
        }
        return reply;
    }

    /** Rejects unknown fields, and reports a nested value of the wrong type as TypeMismatch. */
    private static <R> R parse(Command<R> command, Fields fields) {
        try {
            R request = command.parse(fields);
            fields.refuseUnknown();
            return request;
        } catch (BsonInvalidOperationException wrong) {
            throw TYPE_MISMATCH.because(
                    "a value in the command '%s' has the wrong type: %s", command.name(), wrong.getMessage());
        }
    }

    /** Runs the command with its state bound to the thread, and again if it was refused memory before it had an effect. */
    private <R> RawDocument execute(TableEntry<R> command, R request, Operation operation, Operation waiter) {
        Runnable stepDownCheck = needsPrimary(command, operation) ? stepDownChecks.get() : NO_CHECK;
        try (var running = new RunningCommand(command, operation, waiter);
                var attempts = operation.memory().admission().attempts(running)) {
            while (true) {
                try (var _ = scripts.open(waiter, stepDownCheck)) {
                    return command.run(request, operation);
                } catch (CommandException error) {
                    attempts.awaitNext(error, clock, waiter::waitForMemory);
                }
            }
        } finally {
            if (operation.isInTransaction()) {
                operation.writes().markUnrepeatable();
            }
        }
    }

    private static boolean needsPrimary(Command<?> command, Operation operation) {
        return operation.isInTransaction()
                || (WriteConcernGate.writes(command, operation.request())
                        && !operation.database().equals("local"));
    }

    /** Routers resend any command after an error that says it did not run, so one that has written must report another. */
    private static CommandException preventResend(CommandException failed, Operation operation) {
        if (!failed.code().meansNotRun()
                || !operation.writes().mayHaveApplied()
                || operation.options().txnNumber().isPresent()) {
            return failed;
        }
        ErrorCode code = switch (failed.code()) {
            case SHUTDOWN_IN_PROGRESS -> ErrorCode.INTERRUPTED_AT_SHUTDOWN;
            case RESOURCE_EXHAUSTED -> ErrorCode.OPERATION_FAILED;
            default -> ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE;
        };
        return code.because(
                "The %s command may have been partly applied: %s",
                operation.command(), String.valueOf(failed.getMessage()));
    }

    private void record(
            TableEntry<?> command,
            Fields fields,
            Operation operation,
            @Nullable RawDocument reply,
            @Nullable CommandException error) {
        if (!operation.writes().effects().isEmpty()) {
            int failure = error == null ? INTERNAL_ERROR.number() : error.number();
            access.recordEffects(operation, reply != null ? 0 : failure);
        }
        String namespace = namespace(command, fields.body(), fields.database());
        long tookNanos = recorder.tookNanos(operation);
        recorder.count(command, namespace, fields, operation, reply, tookNanos);
        if (!access.awaitsLogin(operation.client())) {
            recorder.log(namespace, fields, operation, reply, error, tookNanos);
        }
    }

    /** Returns the command's collection or database, or an empty string for the cluster. */
    private static String namespace(Command<?> command, RawDocument body, String database) {
        if (command.needs().isClusterWide()) {
            return "";
        }
        if (command.name().equals("getMore") && body.get("collection") instanceof BsonString collection) {
            return database + "." + collection.getValue();
        }
        RawCursor own = body.cursor();
        boolean named =
                own.next() && own.typeByte() == 0x02 && command.needs().scope() == CommandRequirements.Scope.COLLECTION;
        return named ? database + "." + own.string() : database;
    }

    private Reply succeed(RawDocument reply, Client client, OperationWrites writes) {
        RawBuilder trailer = new RawBuilder(TRAILER_BYTES);
        if (reply.find("ok") == null) {
            trailer.put("ok", 1.0);
        }
        gossip.appendTo(trailer, client, writes);
        return new Reply(reply, trailer.buildShortLived());
    }

    private Reply fail(CommandException error, Client client, OperationWrites writes) {
        recorder.counters.countError(error);
        writes.clearTime();
        BsonDocument reply = error.toReply();
        Supplier<BsonDocument> version = topologyVersion;
        if (version != null && OF_STATE.contains(error.code())) {
            reply.put("topologyVersion", version.get()); // Replaces that of a remote process.
        }
        RawBuilder trailer = new RawBuilder(TRAILER_BYTES);
        gossip.appendTo(trailer, client, writes);
        return new Reply(RawDocument.of(reply), trailer.buildShortLived());
    }

    private static CommandException translate(Throwable unexpected, String command) {
        if (unexpected instanceof StackOverflowError) {
            // Each kind of nesting has its own limit, but views, joins and stages can multiply them.
            return ErrorCode.OVERFLOW.because(
                    "The request is nested too deeply to run. Use fewer levels of expressions, views or joins.");
        }
        if (unexpected instanceof OutOfMemoryError) {
            LogEvent.log(LOG.atError(), 20_000_069, "Command {command} ran out of heap", command, unexpected);
            return ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                    "The server ran out of heap during %s. Process less data at once, or give the server a larger heap.",
                    command);
        }
        LogEvent.log(LOG.atError(), 20_000_068, "Command {command} failed unexpectedly", command, unexpected);
        return INTERNAL_ERROR.because(
                "%s: %s", unexpected.getClass().getSimpleName(), String.valueOf(unexpected.getMessage()));
    }
}
