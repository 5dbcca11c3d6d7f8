package io.ostraka.node.command.index;

import io.ostraka.command.admin.Health;
import io.ostraka.command.diagnosis.ProcessPlace;
import io.ostraka.command.diagnosis.ShellText;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.view.WastefulQueries;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.run.RunContext;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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

    private record Verdict(WastefulQueries.Example example, Optional<Health.Cause> cause, long update) {}

    private final Snapshots snapshots;
    private final Function<RunContext.Interruption, RunContext> contexts;
    private final ProcessPlace place;
    private final Map<WastefulQueries.Shape, Verdict> verdicts = new HashMap<>();
    private volatile List<Verdict> current = List.of();
    private long updates;

    public MissingIndexes(
            Snapshots snapshots, Function<RunContext.Interruption, RunContext> contexts, ProcessPlace place) {
        this.snapshots = snapshots;
        this.contexts = contexts;
        this.place = place;
    }

    /** Tries indexes for at most one shape. Called by one thread. */
    public void update(Operation operation) {
        updates++;
        List<WastefulQueries.Example> frequent = snapshots.wasteful().frequentAfter(INTERVAL).stream()
                .filter(this::isCurrent)
                .toList();
        verdicts.values().removeIf(verdict -> updates - verdict.update() > RETRIAL_UPDATES);
        frequent.stream()
                .filter(example -> !verdicts.containsKey(example.shape()))
                .findFirst()
                .ifPresent(example ->
                        verdicts.put(example.shape(), new Verdict(example, advise(example, operation), updates)));
        current = frequent.stream()
                .flatMap(example -> Stream.ofNullable(verdicts.get(example.shape())))
                .toList();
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
                            .map(advice -> describe(example, advice, collection)));
        } catch (CommandException notIndexable) {
            operation.checkAlive();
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
                .flatMap(verdict -> verdict.cause().stream())
                .limit(MAX_CAUSES)
                .toList();
    }
}
