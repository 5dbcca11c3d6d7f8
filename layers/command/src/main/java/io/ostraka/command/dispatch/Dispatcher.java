package io.ostraka.command.dispatch;

import static io.ostraka.core.error.ErrorCode.CLUSTER_TIME_FAILS_RATE_LIMITER;
import static io.ostraka.core.error.ErrorCode.INTERNAL_ERROR;
import static io.ostraka.core.error.ErrorCode.OPERATION_NOT_SUPPORTED_IN_TRANSACTION;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;
import static io.ostraka.core.error.ErrorCode.UNAUTHORIZED;

import io.ostraka.core.bson.Decoding;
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
import io.ostraka.core.operation.RequestShape;
import io.ostraka.core.operation.Tenant;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.script.Scripts;
import io.ostraka.core.time.Cancellation;
import io.ostraka.core.time.Clock;
import io.ostraka.wire.auth.ClusterTimeSigner;
import io.ostraka.wire.message.ClusterProtocol;
import io.ostraka.wire.message.Message;
import io.ostraka.wire.message.Reply;
import io.ostraka.wire.transport.FrameBounds;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonInvalidOperationException;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks up, authorizes, parses and runs commands on the caller's thread, and converts results and exceptions to
 * replies. Thread-safe.
 */
public final class Dispatcher {
    /** The arrays of the write commands, which stay outside the body if they are sent as document sequences. */
    private static final Set<String> BATCH_FIELDS = Set.of("documents", "updates", "deletes", "ops", "nsInfo");

    private static final Logger LOG = LoggerFactory.getLogger(Dispatcher.class);

    /** How far ahead a client's {@code $clusterTime} may be: a year, as in MongoDB. */
    private static final long DRIFT_SECONDS = 365L * 24 * 3_600;

    /** The parsed size of a driver's handshake, which is never charged. */
    private static final long HANDSHAKE_BYTES = 48 << 10;

    private static final int ADDED_BYTES = 192;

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
    private final OpCounters counters = new OpCounters();
    private final SlowOperations slow;
    private final Admission admission;
    private final KnownSessions sessions;
    private final DefaultConcerns concerns;
    private volatile boolean configServer;
    private volatile Optional<ClusterTimeSigner> signer = Optional.empty();
    private volatile QueryRules rules = QueryRules.NONE;
    private volatile ClientGate gate = ClientGate.OPEN;
    private volatile Scripts scripts = Scripts.DISABLED;
    private volatile Supplier<Runnable> stepDownChecks = () -> () -> {};
    private volatile CommandObserver observer = CommandObserver.NONE;
    private volatile LongConsumer latencies = _ -> {};
    private volatile CommandObserver.Timer timer = (_, _, _, _) -> {};
    private volatile Optional<Supplier<BsonDocument>> topologyVersion = Optional.empty();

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
        this.slow = slow;
        this.admission = admission;
        this.sessions = sessions;
    }

    /** Sets the source of the {@code topologyVersion} in state change errors. */
    public void tellStateBy(Supplier<BsonDocument> version) {
        topologyVersion = Optional.of(version);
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
        observer = commands;
    }

    public void timeWith(CommandObserver.Timer commands) {
        timer = commands;
    }

    /** Reports the duration of each query and document write, in nanoseconds. */
    public void reportLatencyTo(LongConsumer recorder) {
        latencies = recorder;
    }

    /** Signs the cluster times sent to clients, and accepts only signed ones from them. */
    public void signTimesWith(ClusterTimeSigner timeSigner) {
        signer = Optional.of(timeSigner);
    }

    public CommandTable table() {
        return table;
    }

    public OpCounters counters() {
        return counters;
    }

    public Operations operations() {
        return operations;
    }

    /** Runs a request. Failures become error replies. */
    public RawDocument run(Message message, Client client) {
        return run(message, client, new CompletableFuture<>()).whole();
    }

    /** Runs a request that is interrupted when {@code killed} completes, unless it outlives its client. */
    public Reply run(Message message, Client client, CompletableFuture<CommandException> killed) {
        OperationWrites writes = new OperationWrites();
        RawDocument request = message.body();
        // A getMore that fails closes its cursor, so this cannot be asked afterwards.
        boolean changeStream = false;
        try {
            changeStream = table.find(String.valueOf(request.firstName()))
                    .filter(command -> command.readsChangeStream(request))
                    .isPresent();
            RawDocument reply = runOrThrow(message, client, killed, writes);
            FrameBounds.checkFits("The reply", reply.size());
            return answered(client, reply, writes);
        } catch (CommandException refused) {
            return failed(
                    client,
                    writes,
                    RetryLabels.on(
                            DriverPhrases.avoid(DriverPhrases.forClient(refused, client), request),
                            request,
                            changeStream,
                            writes));
        } catch (OutOfMemoryError e) {
            LogEvent.log(
                    LOG.atError(),
                    20_000_069,
                    "Command {command} ran out of heap",
                    message.body().firstName(),
                    e);
            return failed(
                    client,
                    writes,
                    ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                            "The server ran out of heap during %s. Process less data at once, or give the server a larger heap.",
                            message.body().firstName()));
        } catch (StackOverflowError tooDeep) {
            // Each kind of nesting has its own limit, but views, joins and stages can multiply them.
            return failed(
                    client,
                    writes,
                    ErrorCode.OVERFLOW.because(
                            "The request is nested too deeply to run. Use fewer levels of expressions, views or joins."));
        } catch (RuntimeException bug) {
            LogEvent.log(
                    LOG.atError(),
                    20_000_068,
                    "Command {command} failed unexpectedly",
                    message.body().firstName(),
                    bug);
            return failed(
                    client,
                    writes,
                    INTERNAL_ERROR.because("%s: %s", bug.getClass().getSimpleName(), String.valueOf(bug.getMessage())));
        }
    }

    private RawDocument runOrThrow(
            Message received, Client client, CompletableFuture<CommandException> killed, OperationWrites writes) {
        admit(received, client, killed);
        // Forwarding and the audit log use only the body, and must see the request that was authorized.
        Message message = client.ofCluster() ? received : received.withSequencesInBody(BATCH_FIELDS);
        RawDocument sent = client.ofCluster() ? message.body() : NullOptions.remove(message.body());
        GenericFields own = GenericFields.parse(sent);
        own.clusterTime().ifPresent(heard -> hear(heard, sent, client));
        if (client.ofCluster()) {
            own.configTime().ifPresent(time::configHeard);
        }
        String spelling = sent.firstName() == null ? "" : sent.firstName();
        Command<?> command = table.get(spelling);
        Fields fields = new Fields(command.name(), own.database(), sent, message.sequences());
        return access.run(
                command,
                fields,
                client.ofCluster() ? withOrigin(client, sent) : client,
                (body, sender) -> runAuthorized(command, fields.withBody(body), own, sender, killed, writes));
    }

    private static Client withOrigin(Client member, RawDocument request) {
        RawCursor envelope = request.find("$ostraka");
        RawCursor origin = envelope == null ? null : envelope.document().find(ClusterProtocol.CLIENT);
        return origin != null && origin.isDocument()
                ? member.withMetadata(origin.document().compact())
                : member;
    }

    /** Admits the cluster's requests ahead of those to the shards in this JVM, which can be waiting for them. */
    public void serveAsConfigServer() {
        configServer = true;
    }

    /** Runs before anything is decoded. The server builds internal commands itself, in batches of bounded size. */
    private void admit(Message message, Client client, CompletableFuture<CommandException> killed) {
        Optional<Command<?>> command = table.find(String.valueOf(message.body().firstName()));
        String name = command.map(Command::name).orElse("");
        boolean internal = client.ofCluster()
                && command.isPresent()
                && command.get().needs().internal();
        long parsedBytes = internal ? 0 : RequestSize.of(name, message);
        MemoryAdmission memory = MemoryAccount.current().admission();
        if (access.awaitsLogin(client)) {
            long charged = parsedBytes > HANDSHAKE_BYTES ? parsedBytes : 0;
            memory.start(Ceiling.LOGIN, MemoryUse.UNAUTHENTICATED, charged, clock, (_, _) -> {});
            return;
        }
        try (QueuedRequest queued = new QueuedRequest(
                operations, command.isPresent(), () -> queued(name, message.body(), client, killed))) {
            memory.start(
                    Ceiling.ofWork(
                            client.ofCluster(),
                            internal || message.isInTransaction() || (client.ofCluster() && configServer)),
                    client.ofCluster() ? MemoryUse.PARSED_CLUSTER : MemoryUse.PARSED,
                    parsedBytes,
                    clock,
                    queued);
        }
    }

    /** Represents a request that has not been parsed yet, so that its time limit and cancellation end its wait. */
    private Operation queued(String name, RawDocument body, Client client, CompletableFuture<CommandException> killed) {
        RawCursor limit = body.find("maxTimeMS");
        long millis = limit != null && limit.isNumber()
                ? Math.min(Integer.MAX_VALUE, limit.value().asNumber().longValue())
                : 0;
        RawCursor first = body.cursor();
        return new Operation(
                operations.nextId(),
                client,
                name,
                first.next() && first.type() == BsonType.STRING && first.valueSize() <= Namespace.MAX_BYTES
                        ? new RawBuilder().element(first).build()
                        : RawDocument.EMPTY,
                Operation.Options.of(body.get("$db") instanceof BsonString database ? database.getValue() : "admin"),
                deadline(millis),
                clock.nanos(),
                killed,
                new OperationWrites());
    }

    private Deadline deadline(long maxTimeMillis) {
        Deadline fromNow = Deadline.in(clock, maxTimeMillis);
        return fromNow.isNever()
                ? fromNow
                : new Deadline(
                        clock,
                        fromNow.atNanos() - MemoryAccount.current().admission().waitedNanos());
    }

    private RawDocument runAuthorized(
            Command<?> command,
            Fields authorized,
            GenericFields own,
            Client client,
            CompletableFuture<CommandException> killed,
            OperationWrites writes) {
        RawDocument sent = authorized.body();
        if (own.apiStrict() && !client.ofCluster()) {
            StableApi.check(command.name(), sent);
        }
        Supplier<Operation> waiter = () -> new Operation(
                0,
                client,
                command.name(),
                RawDocument.EMPTY,
                own.options(),
                deadline(own.maxTimeMillis()),
                clock.nanos(),
                killed,
                writes);
        Optional<RawDocument> completed =
                client.ofCluster() ? Optional.empty() : withDefaults(command, sent, own.options(), waiter);
        // Stateless commands such as hello must work without reading stored settings.
        boolean ruled = !client.ofCluster() && command.needs().kind() == CommandRequirements.Kind.READ;
        boolean shaped = command.is(CommandTrait.QUERY) || command.is(CommandTrait.DOCUMENT_WRITE);
        Optional<Tenant> tenant = shaped ? tenant(command, authorized, client) : Optional.empty();
        Optional<RawDocument> changed = ruled
                ? rules.apply(own.database(), completed.orElse(sent), client, tenant)
                        .or(() -> completed)
                : completed;
        RawDocument body = changed.orElse(sent);
        GenericFields generic = changed.map(GenericFields::parse).orElse(own);
        String database = generic.database();
        String namespace = namespace(command, body, database);
        checkAllowed(command, database, client);
        if (!client.ofCluster()) {

            Concerns.check(command, generic.options());
        }
        if (generic.options().transaction() != Operation.InTransaction.NO && !command.inTransactions()) {
            throw OPERATION_NOT_SUPPORTED_IN_TRANSACTION.because(
                    "Cannot run '%s' in a multi-document transaction.", command.name());
        }
        Operation.Options options = generic.options().ownedBy(client);
        // Commands that need no login do not know their user, so they cannot name a session.
        if (!access.requiresLogin()
                || client.ofCluster()
                || client.user().digest().isPresent()) {
            options.lsid().ifPresent(sessions::used);
        }
        long started = clock.nanos();
        Optional<Deadline> inherited = command.cursorDeadline(body);
        Operation operation = new Operation(
                operations.nextId(),
                client,
                command.name(),
                Secrets.redact(command.name(), body),
                options,
                inherited.orElseGet(() -> deadline(generic.maxTimeMillis())),
                started,
                new CompletableFuture<>(),
                writes);
        WriteIds.assign(command, operation, time);
        var _ = killed.thenAccept(reason -> {
            if (!operation.outlivesClient()) {
                operation.kill(reason);
            }
        });
        Fields fields = authorized.withBody(body);
        if (shaped) {
            operation.examined().setShape(shape(command, fields, client));
            tenant.ifPresent(operation.examined()::setTenant);
        }
        if (fields.bool("help", false) && body.find("help") != null) {
            return help(command);
        }
        counters.count(command.name(), fields);
        try {
            // A getMore's own maxTimeMS is the time to wait for new data.
            boolean awaits = command.name().equals("getMore") && inherited.isEmpty();
            RawDocument reply =
                    runAdmitted(command, namespace, fields, operation, awaits ? operation.unhurried() : operation);
            if (!WriteTimes.isReportable(operation, reply)) {
                writes.clearTime();
            }
            return reply;
        } catch (RuntimeException | StackOverflowError failed) {
            counters.failed(command.name());
            throw failed;
        } finally {
            long took = clock.nanos() - started - operation.examined().idleNanos();
            Advisory.STATISTICS.run(() -> counters.usage().note(namespace, command, took));
        }
    }

    /** A router splits and rewrites requests, so a shard takes the tenant that it sends. */
    private Optional<Tenant> tenant(Command<?> command, Fields fields, Client client) {
        if (!client.ofCluster()) {
            TenantFields tenants = rules.tenants();
            return Advisory.STATISTICS.get(() -> tenants.tenantOf(command.name(), fields), Optional.empty());
        }
        RawCursor envelope = fields.body().find("$ostraka");
        RawCursor sent = envelope == null ? null : envelope.document().find(ClusterProtocol.TENANT);
        RawCursor value = sent == null ? null : sent.document().cursor();
        return value != null && value.next() ? Tenant.of(value.name(), value) : Optional.empty();
    }

    /** A batch has the shape of its first statement. A router rewrites queries, so a shard takes the hash that it sends. */
    private static RequestShape shape(Command<?> command, Fields fields, Client client) {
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
        RawCursor envelope = body.find("$ostraka");
        RawCursor hash = envelope == null ? null : envelope.document().find(ClusterProtocol.SHAPE_HASH);
        return hash == null
                ? RequestShape.unreported(database, body, body)
                : RequestShape.routed(database, body, hash.string());
    }

    /** Advances the cluster time, and rejects a client's time that is implausibly far ahead. */
    private void hear(BsonTimestamp heard, RawDocument request, Client client) {
        if (signer.isPresent() && !client.ofCluster() && !isSignedAdvance(heard, request, client)) {
            return;
        }
        if (!client.ofCluster() && isTooFarAhead(heard)) {
            time.refresh();
            if (isTooFarAhead(heard)) {
                throw CLUSTER_TIME_FAILS_RATE_LIMITER.because(
                        "New cluster time, %d, is too far from this node's wall clock time, %d.",
                        Integer.toUnsignedLong(heard.getTime()), clock.wallMillis() / 1_000);
            }
        }
        time.heard(heard, client.ofCluster());
    }

    private boolean isTooFarAhead(BsonTimestamp heard) {
        return Integer.toUnsignedLong(heard.getTime())
                > Math.max(clock.wallMillis() / 1_000, time.clusterTime().getValue() >>> 32) + DRIFT_SECONDS;
    }

    private boolean isSignedAdvance(BsonTimestamp heard, RawDocument request, Client client) {
        return client.connection().isAuthenticated()
                && heard.compareTo(time.clusterTime()) > 0
                && signer.orElseThrow()
                        .verify(heard, request.find("$clusterTime").document());
    }

    /** Ignores the current defaults, so that an unsatisfiable default write concern can be corrected. */
    private static final String SETS_DEFAULTS = "setDefaultRWConcern";

    /** Adds the default concerns to a request; empty if nothing needs to be added. */
    private Optional<RawDocument> withDefaults(
            Command<?> command, RawDocument body, Operation.Options options, Supplier<Operation> waiter) {
        boolean inside = options.transaction() != Operation.InTransaction.NO;
        boolean writes = command.is(CommandTrait.ENDS_TRANSACTION)
                || command.needs().kind() != CommandRequirements.Kind.CONTROL
                        && WriteConcernGate.writes(command, body)
                        && !inside
                        && !command.needs().internal()
                        && !command.name().equals(SETS_DEFAULTS);
        boolean reads = command.is(CommandTrait.QUERY) && !inside;
        Optional<RawDocument> write = writes
                ? completeWriteConcern(options.writeConcern().orElse(RawDocument.EMPTY), waiter)
                : Optional.empty();
        Optional<RawDocument> read = reads && options.readConcern().isEmpty() ? concerns.read() : Optional.empty();
        if (write.isEmpty() && read.isEmpty() || options.database().equals("local")) {
            return Optional.empty();
        }
        RawBuilder whole = new RawBuilder(body.size() + 128);
        for (RawCursor field = body.cursor(); field.next(); ) {
            if (write.isEmpty() || !field.nameEquals("writeConcern")) {
                whole.element(field);
            }
        }
        write.ifPresent(concern -> whole.put("writeConcern", concern));
        read.ifPresent(concern -> whole.put("readConcern", concern));
        return Optional.of(whole.build());
    }

    /** As in MongoDB, an empty concern takes the whole default, and one such as {@code {j: true}} takes its {@code w}. */
    private Optional<RawDocument> completeWriteConcern(RawDocument given, Supplier<Operation> waiter) {
        if (given.find("w") != null) {
            return Optional.empty();
        }
        concerns.awaitLoaded(waiter);
        return concerns.write()
                .map(defaults -> given.isEmpty()
                        ? defaults
                        : new RawBuilder()
                                .element(defaults.find("w"))
                                .elements(given)
                                .build());
    }

    /** Reports a nested value of the wrong type as TypeMismatch. */
    private static <R> R parse(Command<R> command, Fields fields) {
        try {
            return command.parse(fields);
        } catch (BsonInvalidOperationException wrong) {
            throw TYPE_MISMATCH.because(
                    "a value in the command '%s' has the wrong type: %s", command.name(), wrong.getMessage());
        }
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

    private <R> RawDocument runAdmitted(
            Command<R> command, String namespace, Fields fields, Operation operation, Operation waiter) {
        R request = parse(command, fields);
        fields.refuseUnknown();

        operations.begin(operation);
        Optional<RawDocument> reply = Optional.empty();
        Optional<CommandException> error = Optional.empty();
        try {
            RawDocument answer = admission.run(command.needs().kind(), waiter, () -> {
                waiter.checkAlive();
                WriteBlock.check(rules, command, operation);
                Supplier<RawDocument> execution = () -> execute(command, request, operation, waiter);
                return Cancellation.checkedBy(
                        waiter::checkAlive,
                        operation.client().ofCluster()
                                ? execution
                                : () -> gate.run(command.name(), fields, waiter, execution));
            });
            reply = Optional.of(answer);
            Advisory.STATISTICS.run(() -> {
                counters.work().succeeded(operation, answer);
                if (!operation.client().ofCluster() && !operation.isAnalysis()) {
                    observer.succeeded(command.name(), namespace, fields);
                }
            });
            return answer;
        } catch (CommandException failed) {
            CommandException reported = preventResend(failed, operation);
            error = Optional.of(reported);
            throw reported;
        } finally {
            operations.end(operation);
            if (!operation.writes().effects().isEmpty()) {
                access.recordEffects(
                        operation,
                        reply.isPresent()
                                ? 0
                                : error.map(CommandException::number).orElse(INTERNAL_ERROR.number()));
            }
            recordEnd(command, namespace, fields, operation, reply, error);
        }
    }

    private void recordEnd(
            Command<?> command,
            String namespace,
            Fields fields,
            Operation operation,
            Optional<RawDocument> reply,
            Optional<CommandException> error) {
        long took =
                clock.nanos() - operation.startedNanos() - operation.examined().idleNanos();
        Advisory.STATISTICS.run(() -> {
            counters.work().examined(operation);
            operation.examined().finished(took);
            if (!operation.client().ofCluster()) {
                operation
                        .examined()
                        .tenant()
                        .ifPresent(tenant -> counters.tenants().add(tenant, took, operation.startedNanos() + took));
            }
            if (command.is(CommandTrait.QUERY) || command.is(CommandTrait.DOCUMENT_WRITE)) {
                latencies.accept(took);
            }
            timer.finished(operation, namespace, fields, took);
        });
        if (!access.awaitsLogin(operation.client())) {
            Advisory.PROFILER.run(() ->
                    slow.note(new ProfileEntry(operation, namespace, fields, reply, error, took, clock.wallMillis())));
        }
    }

    private <R> RawDocument execute(Command<R> command, R request, Operation operation, Operation waiter) {
        boolean endsTransaction = command.is(CommandTrait.ENDS_TRANSACTION);
        Runnable stepDownCheck = needsPrimary(command, operation) ? stepDownChecks.get() : () -> {};
        Supplier<RawDocument> run = () -> scripts.run(waiter, stepDownCheck, () -> command.run(request, operation));
        try {
            return waiter.repeatIfRefused(
                    () -> operation.isRepeatable() || (endsTransaction && !operation.hasProposed()),
                    command.needs().internal() ? run : () -> Decoding.guarded(operation.memory()::holdDecoded, run));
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

    private void checkAllowed(Command<?> command, String database, Client client) {
        CommandRequirements needs = command.needs();
        if (needs.internal() && !client.ofCluster()) {
            throw UNAUTHORIZED.because(
                    "not authorized on %s to execute command %s: it is reserved for internal cluster use",
                    database, command.name());
        }
        if (needs.adminOnly() && !database.equals("admin")) {
            throw UNAUTHORIZED.because("%s may only be run against the admin database.", command.name());
        }
    }

    private static RawDocument help(Command<?> command) {
        return new RawBuilder()
                .put("help", "help for: " + command.name() + " (see docs/reference/commands.md)")
                .build();
    }

    private Reply answered(Client client, RawDocument reply, OperationWrites writes) {
        RawBuilder added = new RawBuilder(ADDED_BYTES);
        if (reply.find("ok") == null) {
            added.put("ok", 1.0);
        }
        return withTime(client, reply, added, writes);
    }

    private Reply failed(Client client, OperationWrites writes, CommandException refused) {
        counters.countError(refused);
        writes.clearTime();
        BsonDocument reply = refused.toReply();
        if (OF_STATE.contains(refused.code())) {
            // Replaces the topologyVersion of a remote process.
            topologyVersion.ifPresent(version -> reply.put("topologyVersion", version.get()));
        }
        return withTime(client, RawDocument.of(reply), new RawBuilder(ADDED_BYTES), writes);
    }

    private Reply withTime(Client client, RawDocument reply, RawBuilder added, OperationWrites writes) {
        Optional<BsonTimestamp> writeTime = writes.time();
        BsonTimestamp cluster = time.clusterTime();
        boolean signed = signer.isPresent() && !client.ofCluster();

        if (cluster.getValue() != 0 && (!signed || client.connection().isAuthenticated())) {
            added.openDocument("$clusterTime").put("clusterTime", cluster);
            // A router needs both times: it reads snapshots at the applied one.
            if (client.ofCluster() && writeTime.isPresent()) {
                added.put(ClusterProtocol.WRITE_TIME, writeTime.get());
            }
            if (client.ofCluster() && !writes.effects().isEmpty()) {
                added.put(ClusterProtocol.EFFECTS, writes.effects().toBson());
            }
            added.elements(signed ? signer.orElseThrow().sign(cluster) : UNSIGNED)
                    .close();
            BsonTimestamp operation =
                    client.ofCluster() || writeTime.isEmpty() ? time.operationTime() : writeTime.get();
            if (operation.getValue() != 0) {
                added.put("operationTime", operation);
            }
        }
        return new Reply(reply, added.buildShortLived());
    }

    /** A placeholder signature, which drivers echo. */
    private static final RawDocument UNSIGNED = RawDocument.of(new org.bson.BsonDocument(
            "signature",
            new org.bson.BsonDocument("hash", new org.bson.BsonBinary(new byte[20]))
                    .append("keyId", new org.bson.BsonInt64(0))));
}
