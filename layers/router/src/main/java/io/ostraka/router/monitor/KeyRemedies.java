package io.ostraka.router.monitor;

import io.ostraka.command.dispatch.Dispatcher;
import io.ostraka.command.dispatch.LocalConnection;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.User;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Clock;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/**
 * Takes the remedy for a bad shard key from {@code shardKeyReport}, so that the two cannot disagree. Reports run in the
 * background with the caller's privileges, and are cached for that user. Thread-safe.
 */
@NullMarked
public final class KeyRemedies {
    private static final int MAX_CACHED = 32;
    private static final long CACHED_NANOS = TimeUnit.MINUTES.toNanos(10);
    private static final long PROVISIONAL_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long FIRST_WAIT_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final int MIN_QUERIES = 100;

    private record Key(User user, Namespace namespace, ShardKey current) {}

    /** The text for the user, and the commands if another key is better. Little evidence makes it provisional. */
    private record Remedy(String text, Optional<String> commands, boolean provisional) {}

    private record Cached(long createdNanos, Remedy remedy) {}

    private final Supplier<Dispatcher> dispatcher;
    private final Clock clock;
    private final SequencedMap<Key, Cached> cache = new LinkedHashMap<>();
    private final AtomicBoolean running = new AtomicBoolean();

    KeyRemedies(Supplier<Dispatcher> dispatcher, Clock clock) {
        this.clock = clock;
        this.dispatcher = dispatcher;
    }

    /** Adds the report's advice to a problem. Until there is a better key, the problem keeps its own command. */
    Document complete(Document problem, RoutingTable table, ClusterProbe probe) {
        Key key = new Key(probe.operation.client().user(), table.namespace(), table.key());

        Optional<Cached> known = get(key);
        boolean fresh = known.filter(cached -> clock.nanos() - cached.createdNanos
                        < (cached.remedy.provisional ? PROVISIONAL_NANOS : CACHED_NANOS))
                .isPresent();
        if (!fresh && running.compareAndSet(false, true)) {
            CompletableFuture<Void> done = probe.services.threads().begin(() -> {
                try {
                    var _ = new LocalConnection(dispatcher.get(), probe.operation.client())
                            .run("admin", new Document("shardKeyReport", key.namespace.toString()));
                } catch (CommandException e) {
                    put(key, new Remedy("Other keys could not be compared: " + e.getMessage(), Optional.empty(), true));
                } finally {
                    running.set(false);
                }
            });
            var _ = probe.operation.waitFor(done, known.isEmpty() ? FIRST_WAIT_NANOS : 0);
        }
        Remedy remedy = get(key).map(Cached::remedy)
                .orElse(new Remedy("Other keys are being compared.", Optional.empty(), true));
        // Resharding needs new zone ranges, which only the operator can choose.
        boolean zoned = remedy.commands
                        .filter(commands -> commands.contains("{reshardCollection:"))
                        .isPresent()
                && probe.count("tags", new Document("ns", key.namespace.toString())) > 0;
        remedy.commands.filter(_ -> !zoned).ifPresent(commands -> problem.put("command", commands));
        return problem.append(
                "detail",
                problem.getString("detail") + " " + remedy.text
                        + (zoned ? " Resharding to it needs new zone ranges." : ""));
    }

    /** Receives every finished report, so that a problem always shows the user's latest one. */
    public void remember(User user, Namespace namespace, ShardKey current, BsonDocument report) {
        put(new Key(user, namespace, current), remedyOf(report));
    }

    private static Remedy remedyOf(BsonDocument report) {
        List<BsonDocument> candidates = Replies.list(report, "candidates");
        long queries = Replies.number(Replies.section(report, "queries"), "sampled");
        if (candidates.isEmpty() || Replies.flag(candidates.getFirst(), "current")) {
            return new Remedy("The shard key report found no better key.", Optional.empty(), queries < MIN_QUERIES);
        }
        // The queries of a time series cannot be sampled.
        String evidence = Replies.flag(report, "timeSeries") ? "ostraka lab with --queries" : "configureQueryAnalyzer";
        return new Remedy(
                "The shard key report ranks "
                        + candidates.getFirst().getDocument("key").toJson() + " first"
                        + (candidates.size() > 1 && Replies.flag(candidates.get(1), "levelWithBest")
                                ? ", level with "
                                        + candidates.get(1).getDocument("key").toJson()
                                : "")
                        + (queries == 0
                                ? ", but it saw no queries: run " + evidence + " before you change the key."
                                : ", on " + queries + " sampled queries."),
                Optional.of(report.getArray("commands").stream()
                        .map(line -> line.asString().getValue())
                        .collect(Collectors.joining("\n"))),
                queries < MIN_QUERIES);
    }

    private synchronized Optional<Cached> get(Key key) {
        return Optional.ofNullable(cache.get(key));
    }

    private synchronized void put(Key key, Remedy remedy) {
        cache.putLast(key, new Cached(clock.nanos(), remedy));
        if (cache.size() > MAX_CACHED) {
            cache.pollFirstEntry();
        }
    }
}
