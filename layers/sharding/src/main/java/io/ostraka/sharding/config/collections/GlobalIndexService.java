package io.ostraka.sharding.config.collections;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.transaction.GlobalIndexRequests.ExpireRequest;
import io.ostraka.command.transaction.GlobalIndexRequests.ScanPosition;
import io.ostraka.command.transaction.GlobalIndexWorker;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.log.QuotedValues;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.Trigger;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.ShardedUniqueness;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.GlobalIndexCatalog;
import io.ostraka.sharding.catalog.StoredGlobalIndex;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.ddl.Coordinator;
import io.ostraka.sharding.ddl.Procedure;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts a coordinator for each global index that is being built, changed or dropped. Its state is the index's
 * {@link StoredGlobalIndex}, and its steps are {@link GlobalIndexJob}. Thread-safe. */
@NullMarked
public final class GlobalIndexService implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(GlobalIndexService.class);
    private static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final Duration RETRY_DELAY = Duration.ofMillis(500);

    /** An internal error that repeats in one step, as a damaged file does, fails the build. */
    private static final int MAX_INTERNAL_ERRORS = 3;

    private static final String TYPE = "globalIndex";

    private final ConfigServices services;
    private final GlobalIndexCatalog catalog;
    private final Supplier<GlobalIndexWorker> workers;
    private final Operation background;

    private @Nullable GlobalIndexWorker worker;

    /** Creates the service. At step-down, {@code background} is killed . */
    public GlobalIndexService(ConfigServices services, Supplier<GlobalIndexWorker> workers, Operation background) {
        this.services = services;
        this.workers = workers;
        this.background = background;

        catalog = new GlobalIndexCatalog(services.catalog());
    }

    public void start(Task task) {
        task.start(Trigger.NOW, _ -> {
            try {
                reconcile();
            } catch (CommandException e) {
                LOG.debug("Global indexes will be checked again: {}", e.getMessage());
            }
            return Trigger.poll(INTERVAL);
        });
    }

    /** Returns the handler of one index command on a collection. */
    GlobalIndexDdl ddl(CollectionRow collection, Operation operation) {
        return new GlobalIndexDdl(services, this, collection, operation);
    }

    /** Starts the missing jobs, and drops unused entries. */
    private void reconcile() {
        List<CollectionRow> collections = services.catalog().collections(Optional.empty());
        for (CollectionRow collection : collections) {
            new UniqueIds(services, this).maintain(collection);
            for (StoredGlobalIndex index : collection.globalIndexes()) {
                if (GlobalIndexJob.isNeeded(collection, index)) {
                    var _ = job(collection.namespace(), index);
                }
            }
        }
        if (collections.stream().map(CollectionRow::namespace).anyMatch(GlobalIndex::holdsEntries)) {
            services.drops()
                    .dropUnusedEntries(
                            new BsonDocument(),
                            background.task("drop", Deadline.in(services.clock(), INTERVAL.toMillis())));
        }
    }

    /** Waits until an index is ready or gone. Returns the error that failed its build. The job outlives the caller's deadline. */
    Optional<CommandException> awaitSettled(Namespace namespace, StoredGlobalIndex index, Operation operation) {
        Optional<CommandException> failure = Optional.empty();
        while (catalog.find(namespace, index)
                .filter(current -> !current.isSettled())
                .isPresent()) {
            BsonDocument error = operation.await(job(namespace, index));
            failure = error.isEmpty() ? Optional.empty() : Optional.of(CommandException.fromReply(error));
        }
        return failure;
    }

    /** Waits for a build. Throws if the index is then gone. */
    void awaitBuilt(Namespace namespace, StoredGlobalIndex index, Operation operation) {
        Optional<CommandException> failure = awaitSettled(namespace, index, operation);
        if (catalog.find(namespace, index).isEmpty()) {
            throw failure.orElseGet(() -> ErrorCode.INDEX_BUILD_ABORTED.because(
                    "The build of global index %s failed or was aborted by a drop", index.name()));
        }
    }

    /** Starts or joins the coordinator of an index. Its result is the error reply of a failed build, or empty. */
    private CompletableFuture<BsonDocument> job(Namespace namespace, StoredGlobalIndex index) {
        AtomicReference<String> lastError = new AtomicReference<>("");
        return services.driver()
                .start(new Procedure(
                        Coordinator.id(TYPE, index.entries().toString()),
                        () -> run(namespace, index, lastError)
                                .map(CommandException::toReply)
                                .orElseGet(BsonDocument::new),
                        () -> catalog.find(namespace, index).map(current -> describe(namespace, current, lastError))));
    }

    private Optional<CommandException> run(
            Namespace namespace, StoredGlobalIndex wanted, AtomicReference<String> lastError) {
        Operation operation = background.task("createIndexes", background.deadline());
        Optional<CommandException> failure = Optional.empty();
        int internalErrors = 0;
        while (true) {
            CollectionRow collection = services.catalog().collection(namespace).orElse(null);
            StoredGlobalIndex index = catalog.find(namespace, wanted).orElse(null);
            if (collection == null || index == null || !GlobalIndexJob.isNeeded(collection, index)) {
                return failure;
            }
            try {
                new GlobalIndexJob(services, worker(), collection, index, operation).step();
                lastError.set("");
                internalErrors = 0;
            } catch (RejectedExecutionException e) {
                background.checkAlive(); // A step-down closes the worker.
                throw e;
            } catch (CommandException e) {
                operation.checkAlive();
                boolean repeated = e.code() == ErrorCode.INTERNAL_ERROR && ++internalErrors >= MAX_INTERNAL_ERRORS;
                CommandException error = repeated
                        ? ErrorCode.OPERATION_FAILED.because(
                                "The build of global index '%s' failed repeatedly: %s", index.name(), e.getMessage())
                        : e;
                if (failsBuild(collection, index, error, repeated)) {
                    failure = Optional.of(error);
                    catalog.update(
                            namespace,
                            index,
                            current -> current.has(StoredGlobalIndex.CONVERTING)
                                    ? current.unconverted()
                                    : current.with(StoredGlobalIndex.DROP, BsonBoolean.TRUE));
                } else {
                    String reason = String.valueOf(e.getMessage());
                    if (!reason.equals(lastError.getAndSet(reason))) {
                        LogEvent.log(
                                LOG.atInfo(),
                                20_000_961,
                                "A step of global index {index} of {namespace} failed and will be retried: {reason}",
                                index.name(),
                                namespace,
                                reason);
                    }
                    operation.sleep(RETRY_DELAY);
                }
            }
        }
    }

    /** A converted index never gives up, because its local index would stay without being enforced across shards. */
    private static boolean failsBuild(
            CollectionRow collection, StoredGlobalIndex index, CommandException error, boolean repeated) {
        IndexDefinition definition = index.definition();
        boolean converted = index.isIdIndex()
                || (!index.has(StoredGlobalIndex.DROP_LOCAL)
                        && !index.has(StoredGlobalIndex.CONVERTING)
                        && definition.unique()
                        && !definition.isId()
                        && !ShardedUniqueness.isEnforceable(definition, collection.key()));
        return !index.has(StoredGlobalIndex.DROP)
                && switch (index.state()) {
                    case PREPARING ->
                        !(converted && index.has(StoredGlobalIndex.ANNOUNCED))
                                && error.code().kind() == ErrorCode.Kind.USER
                                && error.code() != ErrorCode.LOCK_TIMEOUT
                                && error.code() != ErrorCode.TEMPORARILY_UNAVAILABLE
                                && error.code() != ErrorCode.MAX_TIME_MS_EXPIRED;
                    case BUILDING ->
                        error.code() == ErrorCode.DUPLICATE_KEY
                                || error.code() == ErrorCode.CANNOT_CONVERT_INDEX_TO_UNIQUE
                                || (!converted
                                        && (repeated
                                                || error.code() == ErrorCode.INVALID_OPTIONS
                                                || error.code() == ErrorCode.TRANSACTION_TOO_LARGE
                                                || error.code() == ErrorCode.OPERATION_NOT_SUPPORTED_IN_TRANSACTION
                                                || error.code() == ErrorCode.OUT_OF_DISK_SPACE));
                    case READY, DROPPING, REMOVING -> false;
                };
    }

    public Command<?> expireCommand() {
        return CommandSpec.internal(ExpireRequest.NAME, CommandRequirements.Kind.WRITE, ExpireRequest::parse)
                .handle(this::expire);
    }

    private BsonDocument expire(ExpireRequest request, Operation operation) {
        try {
            return new BsonDocument("n", new BsonInt64(worker().expire(request, operation)));
        } catch (RejectedExecutionException e) {
            background.checkAlive(); // A step-down closes the worker.
            throw e;
        }
    }

    /** Describes a job for {@code $currentOp}. Progress is counted in record numbers, which include deleted documents. */
    private static BsonDocument describe(
            Namespace namespace, StoredGlobalIndex index, AtomicReference<String> lastError) {
        BsonDocument operation = new BsonDocument("desc", new BsonString("GlobalIndexBuilder"))
                .append("op", new BsonString("command"))
                .append("ns", new BsonString(namespace.toString()))
                .append("index", index.spec().getString("name"))
                .append(
                        "phase",
                        new BsonString(
                                index.isSettled()
                                        ? "refreshing"
                                        : index.state().name().toLowerCase(Locale.ROOT)));
        List<ScanPosition> scans =
                index.document().getDocument(StoredGlobalIndex.PROGRESS, new BsonDocument()).values().stream()
                        .map(each -> ScanPosition.parse(each.asDocument()))
                        .filter(scan -> !scan.equals(ScanPosition.START))
                        .toList();
        if (!scans.isEmpty()) {
            operation.append(
                    "progress",
                    new BsonDocument(
                                    "done",
                                    new BsonInt64(scans.stream()
                                            .mapToLong(scan -> Math.min(scan.after(), scan.last()))
                                            .sum()))
                            .append(
                                    "total",
                                    new BsonInt64(scans.stream()
                                            .mapToLong(ScanPosition::last)
                                            .sum())));
        }
        Optional.ofNullable(lastError.get())
                .filter(message -> !message.isEmpty())
                .ifPresent(message -> operation.append("errmsg", new BsonString(QuotedValues.remove(message))));
        return operation;
    }

    /** Created on first use, because most clusters have no global index. */
    private synchronized GlobalIndexWorker worker() {
        background.checkAlive();
        if (worker == null) {
            worker = workers.get();
        }
        return worker;
    }

    @Override
    public void close() {
        GlobalIndexWorker used;
        synchronized (this) {
            used = worker;
        }
        if (used != null) {
            used.close();
        }
    }
}
