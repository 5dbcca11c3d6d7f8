package io.ostraka.undo.moment;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.text;

import com.mongodb.MongoException;
import com.mongodb.client.ChangeStreamIterable;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import com.mongodb.client.model.changestream.FullDocument;
import com.mongodb.client.model.changestream.FullDocumentBeforeChange;
import com.mongodb.client.model.changestream.OperationType;
import io.ostraka.backup.archive.RequestedTime;
import io.ostraka.backup.ddl.DdlOperation;
import io.ostraka.command.watch.ResumeToken;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.sync.client.Failures;
import io.ostraka.sync.client.Output;
import io.ostraka.undo.source.Bisection;
import io.ostraka.undo.source.Deployment;
import io.ostraka.undo.source.Scope;
import io.ostraka.undo.source.UndoException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lists the DDL operations and largest writes in a scope, from a change stream. Single-use. */
@NullMarked
public final class MomentFinder {
    private static final Duration DEFAULT_PERIOD = Duration.ofHours(1);

    /** The latest DDL operations and the largest writes of each kind are kept, and of equal writes the latest. */
    private static final int MAX_OF_EACH = 20;

    private static final List<String> WRITES = List.of("insert", "update", "replace", "delete");

    private final Deployment deployment;
    private final Scope scope;
    private final Output output;
    private final Map<List<String>, Bursts> bursts = new HashMap<>();
    private final Queue<Moment> operations = new PriorityQueue<>(Comparator.comparing(Moment::first));
    private final Map<String, Queue<Moment>> writes = new TreeMap<>();
    private final BsonTimestamp end;
    private boolean truncated;

    public MomentFinder(Deployment deployment, Scope scope, Optional<RequestedTime> until, Output output) {
        this.deployment = deployment;
        this.scope = scope;
        this.output = output;
        end = until.map(deployment::clusterTime)
                .filter(time -> time.compareTo(deployment.now()) < 0)
                .orElseGet(deployment::now);
        Comparator<Moment> bySize = Comparator.comparingLong(Moment::count).thenComparing(Moment::first);
        WRITES.forEach(kind -> writes.put(kind, new PriorityQueue<>(bySize)));
    }

    /** {@code archived} are a backup's operations, of which those before the change stream's start are listed too. */
    public void list(Optional<RequestedTime> since, List<DdlOperation> archived) {
        BsonTimestamp wanted = since.map(deployment::clusterTime)
                .orElseGet(() ->
                        deployment.encoding().first(deployment.encoding().wallMillis(end) - DEFAULT_PERIOD.toMillis()));
        if (wanted.compareTo(end) > 0 && end.compareTo(deployment.now()) < 0) {
            throw new UndoException("--until is before --since.");
        }
        BsonTimestamp start = isInOplog(wanted)
                ? wanted
                : Bisection.first(wanted, deployment.now(), Bisection.COARSE, this::isInOplog);
        scope.databases().forEach(database -> read(database, start));
        bursts.values().forEach(Bursts::finish);
        archived.stream()
                .filter(each -> each.event().orElse(each.start()).compareTo(start) < 0
                        && each.start().compareTo(end) <= 0)
                .forEach(each ->
                        keep(operations, new Moment(each.command(), each.namespace(), each.start(), each.start(), 0)));

        output.result("DDL operations and the largest writes since " + deployment.describe(start)
                + (start.equals(wanted) ? ":" : ", where the oplog starts:"));
        List<Moment> all = Stream.concat(
                        operations.stream(), writes.values().stream().flatMap(Queue::stream))
                .sorted(Comparator.comparing(Moment::first))
                .toList();
        int width = all.stream()
                .mapToInt(moment -> moment.description().length())
                .max()
                .orElse(1);
        for (Moment moment : all) {
            // Clients choose the names, which must not forge lines of output.
            output.result(String.format(
                            Locale.ROOT,
                            "  %-24s  %-" + width + "s  %s",
                            Instant.ofEpochMilli(deployment.encoding().wallMillis(moment.first())),
                            moment.description(),
                            moment.options())
                    .replaceAll("\\p{Cc}", "?"));
        }
        if (all.isEmpty() || truncated) {
            output.result(
                    all.isEmpty()
                            ? "  None. --since looks further back."
                            : "Older operations and smaller writes are omitted. Narrow the scope, or use --since and --until.");
        }
    }

    private boolean isInOplog(BsonTimestamp time) {
        return deployment.workers().retry(() -> {
            try (var events = watch(scope.databases().getFirst(), List.of())
                    .startAtOperationTime(time)
                    .batchSize(1)
                    .cursor()) {
                var _ = events.tryNext();
                return true;
            } catch (MongoException e) {
                if (e.getCode() == Failures.HISTORY_LOST) {
                    return false;
                }
                throw e;
            }
        });
    }

    private ChangeStreamIterable<BsonDocument> watch(String database, List<BsonDocument> pipeline) {
        return deployment
                .endpoint()
                .client()
                .getDatabase(database)
                .watch(pipeline, BsonDocument.class)
                .showExpandedEvents(true)
                .maxAwaitTime(20, TimeUnit.MILLISECONDS);
    }

    private void read(String database, BsonTimestamp start) {
        Optional<BsonDocument> matching = scope.filter().isEmpty()
                ? Optional.empty()
                : EventFilter.of(scope.filter().toBson());
        if (matching.isEmpty() && !scope.filter().isEmpty()) {
            output.warn("This filter cannot be applied to change events, so the counts cover whole collections.");
        }
        List<BsonDocument> pipeline = new ArrayList<>();
        matching.ifPresent(filter ->
                pipeline.add(doc("$match", doc("$or", List.of(doc("operationType", doc("$nin", WRITES)), filter)))));
        pipeline.add(doc("$project", doc("operationType", 1, "ns", 1, "to", 1, "clusterTime", 1)));
        Supplier<ChangeStreamIterable<BsonDocument>> stream = () -> matching.isEmpty()
                ? watch(database, pipeline)
                : watch(database, pipeline)
                        .fullDocument(FullDocument.WHEN_AVAILABLE)
                        .fullDocumentBeforeChange(FullDocumentBeforeChange.WHEN_AVAILABLE);
        Optional<BsonDocument> invalidated = read(stream.get().startAtOperationTime(start));
        while (invalidated.isPresent()) {
            invalidated = read(stream.get().startAfter(invalidated.get()));
        }
    }

    /** Reads up to the end. Returns a resume token if a {@code dropDatabase} ended the stream before that. */
    private Optional<BsonDocument> read(ChangeStreamIterable<BsonDocument> stream) {
        try (var events = stream.cursor()) {
            while (true) {
                deployment.workers().checkRunning();
                ChangeStreamDocument<BsonDocument> event = events.tryNext();
                BsonDocument token = events.getResumeToken();
                if (event != null && event.getOperationType() == OperationType.INVALIDATE) {
                    return Optional.of(event.getResumeToken());
                }
                if (event != null
                        && Objects.requireNonNull(event.getClusterTime()).compareTo(end) <= 0) {
                    add(event);
                }
                BsonTimestamp reached = new BsonTimestamp(
                        token == null
                                ? 0
                                : ResumeToken.of(RawDocument.of(token)).time());
                // More events can share the time of this one.
                if (reached.compareTo(end) >= (event == null ? 0 : 1)) {
                    return Optional.empty();
                }
                output.status(() -> "Reading the changes of " + deployment.describe(reached));
            }
        }
    }

    private void add(ChangeStreamDocument<BsonDocument> event) {
        String operation = String.valueOf(event.getOperationTypeString());
        String namespace = nameOf(event.getNamespaceDocument());
        String target = nameOf(event.getDestinationNamespaceDocument());
        BsonTimestamp time = Objects.requireNonNull(event.getClusterTime());
        if (WRITES.contains(operation) && scope.includes(namespace)) {
            bursts.computeIfAbsent(
                            List.of(operation, namespace),
                            _ -> new Bursts(
                                    deployment.encoding(),
                                    run -> keep(Objects.requireNonNull(writes.get(operation)), run)))
                    .add(new Moment(operation, namespace, time, time, 1));
        } else if (scope.isAffectedBy(namespace) || scope.includes(target)) {
            keep(
                    operations,
                    new Moment(operation, target.isEmpty() ? namespace : namespace + " to " + target, time, time, 0));
        }
    }

    private static String nameOf(@Nullable BsonDocument namespace) {
        return namespace == null
                ? ""
                : text(namespace, "db") + (namespace.containsKey("coll") ? "." + text(namespace, "coll") : "");
    }

    private void keep(Queue<Moment> kept, Moment moment) {
        kept.add(moment);
        if (kept.size() > MAX_OF_EACH) {
            kept.remove();
            truncated = true;
        }
    }
}
