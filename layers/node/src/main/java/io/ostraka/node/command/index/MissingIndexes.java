package io.ostraka.node.command.index;

import io.ostraka.command.admin.Health;
import io.ostraka.command.diagnosis.ProcessPlace;
import io.ostraka.command.diagnosis.ShellText;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.Advisory;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.view.WastefulQueries;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.run.RunContext;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Finds indexes for the frequent wasteful queries of this member, in the background. It never creates one. Thread-safe. */
@NullMarked
public final class MissingIndexes implements Health.Diagnosis {
    /** The time between calls of {@link #update}. */
    public static final Duration INTERVAL = Duration.ofSeconds(2);

    private static final int MAX_CAUSES = 5;
    private static final long TRIAL_MILLIS = 2_000;

    /** A shape is tried again after this many updates, because its data and its values change. */
    private static final int RETRIAL_UPDATES = 150;

    /** Trials pause for this many times as long as the last one took, which limits them to 5% of a core and of its reads. */
    private static final int PAUSE_FACTOR = 19;

    /** Advice outlasts its queries by this many updates, which is as long as routers list their cost. */
    private static final int KEPT_UPDATES = 300;

    /**
     * @param update the one that ran the trial
     * @param lastFrequent the last update that found the shape frequent
     * @param hashes of the requests that have run the shape, latest first
     */
    private record Verdict(
            WastefulQueries.Example example,
            Optional<Health.Cause> cause,
            long update,
            long lastFrequent,
            List<String> hashes) {
        Verdict seenIn(long now, List<String> latestHashes) {
            List<String> all = Stream.concat(latestHashes.stream(), hashes.stream())
                    .distinct()
                    .limit(WastefulQueries.MAX_HASHES)
                    .toList();
            return new Verdict(example, cause, update, now, all);
        }
    }

    private final Snapshots snapshots;
    private final Function<RunContext.Interruption, RunContext> contexts;
    private final ProcessPlace place;
    private final SequencedMap<WastefulQueries.Shape, Verdict> verdicts = new LinkedHashMap<>();
    private volatile List<Verdict> current = List.of();
    private volatile boolean enabled = true;
    private long updates;
    private long pauseNanos;

    public MissingIndexes(
            Snapshots snapshots, Function<RunContext.Interruption, RunContext> contexts, ProcessPlace place) {
        this.snapshots = snapshots;
        this.contexts = contexts;
        this.place = place;
    }

    public void setEnabled(boolean on) {
        enabled = on;
    }

    /** Tries indexes for at most one shape. Called by one thread. */
    public void update(Operation operation) {
        updates++;
        List<WastefulQueries.Example> frequent = snapshots.wasteful().frequentAfter(INTERVAL).stream()
                .filter(example -> enabled && isCurrent(example))
                .toList();
        verdicts.values()
                .removeIf(verdict ->
                        !enabled || !isCurrent(verdict.example()) || updates - verdict.lastFrequent() > KEPT_UPDATES);
        pauseNanos -= INTERVAL.toNanos();
        if (pauseNanos <= 0) {
            frequent.stream()
                    .filter(example -> age(example.shape()) > RETRIAL_UPDATES)
                    .max(Comparator.comparingLong(example -> age(example.shape())))
                    .ifPresent(example -> tryIndexes(example, operation));
        }
        // The frequent shapes come first, in the order of their cost.
        for (WastefulQueries.Example example : frequent.reversed()) {
            Verdict verdict = verdicts.get(example.shape());
            if (verdict != null) {
                verdicts.putFirst(
                        example.shape(),
                        verdict.seenIn(updates, snapshots.wasteful().requestHashes(example.shape())));
            }
        }
        current = List.copyOf(verdicts.values());
    }

    /** Returns the updates since a shape's trial. One that has had none is the oldest. */
    private long age(WastefulQueries.Shape shape) {
        Verdict verdict = verdicts.get(shape);
        return verdict == null ? Long.MAX_VALUE : updates - verdict.update();
    }

    private void tryIndexes(WastefulQueries.Example example, Operation operation) {
        Clock clock = operation.deadline().clock();
        long start = clock.nanos();
        Optional<Health.Cause> cause = Advisory.INDEX_ADVICE.get(() -> advise(example, operation), Optional.empty());
        Verdict former = verdicts.get(example.shape());
        verdicts.put(
                example.shape(),
                new Verdict(example, cause, updates, updates, former == null ? List.of() : former.hashes()));
        pauseNanos = PAUSE_FACTOR * (clock.nanos() - start);
        operation.checkAlive();
    }

    private boolean isCurrent(WastefulQueries.Example example) {
        return snapshots
                .catalog()
                .find(example.namespace())
                .filter(collection -> collection.ident() == example.shape().collection()
                        && WastefulQueries.indexesOf(collection)
                                .equals(example.shape().indexes()))
                .isPresent();
    }

    private Optional<Health.Cause> advise(WastefulQueries.Example example, Operation operation) {
        try (Snapshot snapshot = snapshots.open()) {
            snapshot.excludeFromSampling();
            return snapshot.find(example.namespace())
                    .flatMap(collection -> IndexAdvice.find(
                                    snapshot,
                                    collection,
                                    example,
                                    () -> contexts.apply(operation.task(
                                            "indexTrial",
                                            Deadline.in(operation.deadline().clock(), TRIAL_MILLIS))::checkAlive))
                            .map(advice -> describe(example, advice, collection)
                                    .on(List.of(example.namespace().toString()))
                                    .with(
                                            "indexKey",
                                            advice.index().keyPattern().toBson())));
        } catch (CommandException notIndexable) {
            return Optional.empty();
        }
    }

    private Health.Cause describe(WastefulQueries.Example example, IndexAdvice advice, ReadableCollection collection) {
        Namespace namespace = example.namespace();
        IndexDefinition index = advice.index();
        String name = ShellText.quote(index.name());
        BsonDocument pattern = index.keyPattern().toBson();
        String title = "Queries on " + ShellText.quote(namespace.toString())
                + (advice.hidden() ? " need the hidden index " + name : " lack the index " + ShellText.json(pattern));
        String facts = "One such query examined " + example.examined() + " keys and documents to return "
                + example.returned() + ". With the index it would examine about " + advice.examined() + ". ";
        if (advice.hidden()) {
            return new Health.Cause(
                    title,
                    facts + "The command lets every query on this collection use the index.",
                    place.onDeployment(ShellText.call(namespace, "unhideIndex", name)),
                    place.onDeployment(ShellText.call(namespace, "hideIndex", name)));
        }
        BsonDocument options = new BsonDocument("name", new BsonString(index.name()));
        if (!index.collation().equals(collection.collation())) {
            options.put("collation", index.collation().toDocument());
        }
        return new Health.Cause(
                title,
                facts
                        + "The command builds it while reads and writes continue. It takes disk space, and slows every write to this collection a little."
                        + (pattern.size() > 1 ? " A write that puts arrays into two of these fields then fails." : ""),
                place.onDeployment(ShellText.createIndex(namespace, pattern, options)),
                place.onDeployment(ShellText.call(namespace, "dropIndex", name)));
    }

    @Override
    public Health.Problem problem() {
        return Health.Problem.warning(
                "missingIndex",
                "A frequent query examines far more than it returns, and an index would serve it. See health.causes and docs/runbooks/overload.md.");
    }

    @Override
    public List<Health.Cause> causes() {
        return current.stream()
                .filter(verdict -> isCurrent(verdict.example()))
                .flatMap(verdict -> verdict.cause().map(cause -> cause.ofShapes(verdict.hashes())).stream())
                .limit(MAX_CAUSES)
                .toList();
    }
}
