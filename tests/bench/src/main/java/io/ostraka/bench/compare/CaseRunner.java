package io.ostraka.bench.compare;

import com.mongodb.MongoException;
import io.ostraka.core.file.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.bson.Document;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Loads both sides, times cases on them in alternating rounds, and compares their answers. Not thread-safe. */
@NullMarked
final class CaseRunner implements AutoCloseable {
    static final String LOAD = "load the orders";
    private static final int MIN_ROUNDS = 4;
    private static final int MAX_ROUNDS = 1_000;
    /** A slow case stops with fewer rounds once it has taken this many times its share. */
    private static final int OVERRUN = 3;

    private final List<CaseClient> sides;
    private final long seed;
    private final long nanosPerCase;
    private final List<String> failures = new ArrayList<>();

    CaseRunner(Deployment ours, Deployment theirs, Programs programs, long seed, int millisPerCase) {
        sides = List.of(new CaseClient(ours, programs), new CaseClient(theirs, programs));
        this.seed = seed;
        nanosPerCase = millisPerCase * 1_000_000L;
    }

    List<String> failures() {
        return failures;
    }

    /** Returns the timings by case: this build's, and then the other side's if it can run the case. */
    Map<String, List<Timing>> run(List<Case> cases, int size) throws IOException {
        Map<String, List<Timing>> timings = new LinkedHashMap<>();
        timings.put(
                LOAD,
                sides.stream().map(side -> load(side.deployment(), cases, size)).toList());
        for (Case each : cases) {
            try {
                timings.put(each.name(), time(each, size));
                System.err.printf(
                        Locale.ROOT,
                        "%,d orders, %s: %s%n",
                        size,
                        each.name(),
                        timings.get(each.name()).stream()
                                .map(timing -> String.format(Locale.ROOT, "%.1f ms", timing.warm()))
                                .collect(Collectors.joining(" against ")));
            } catch (MongoException | IllegalStateException e) {
                failures.add(each.name() + ": " + e.getMessage());
                System.err.println("Failed: " + failures.getLast());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException(e);
            }
        }
        return timings;
    }

    /** Loads the orders, and the other collections that the cases name. Returns the time for the orders. */
    private Timing load(Deployment on, List<Case> cases, int size) {
        on.client().getDatabase("other").drop();
        on.reset();
        on.createOrders("orders", "customer");
        long cpu = on.processes().requestCpuNanos();
        long nanos = on.fill("orders", size, id -> Orders.order(id, size, seed));
        Timing timing = Timing.of(List.of(nanos), List.of(on.processes().requestCpuNanos() - cpu));
        if (cases.stream().anyMatch(each -> each.mentions("customers"))) {
            var _ = on.fill("customers", size / Orders.PER_CUSTOMER, id -> Orders.customer(id, seed));
            on.collection("customers").createIndex(new Document("about", "text"));
            on.collection("customers").createIndex(new Document("home", "2dsphere"));
        }
        if (cases.stream().anyMatch(each -> each.mentions("readings"))) {
            on.run("{create: 'readings', timeseries: {timeField: 'at', metaField: 'sensor'}}");
            var _ = on.fill("readings", size, id -> Orders.reading(id, seed));
        }
        on.processes().awaitIdle();
        return timing;
    }

    private List<Timing> time(Case timed, int size) throws IOException, InterruptedException {
        List<Rounds> all = sides.stream()
                .filter(side -> !timed.flags().contains(Case.Flag.OWN)
                        || !side.deployment().processes().runsMongodb())
                .map(side -> new Rounds(timed, side, size))
                .toList();
        for (Rounds rounds : all) {
            var _ = rounds.run(Case.Phase.SETUP, rounds.placeholders(MAX_ROUNDS));
        }
        long start = System.nanoTime();
        // Our own programs start a new JVM, so their first round is like any other.
        int required =
                timed.flags().contains(Case.Flag.OWN) && !timed.programs().isEmpty() ? 1 : 2;
        for (int round = 0; round < required || hasTime(round, System.nanoTime() - start); round++) {
            List<String> answers = new ArrayList<>();
            for (Rounds rounds : all) {
                answers.add(rounds.next());
            }
            Answers.checkEqual(timed.name(), answers.getFirst(), answers.getLast());
        }
        return all.stream()
                .map(rounds -> Timing.of(rounds.nanos, rounds.cpuNanos))
                .toList();
    }

    private boolean hasTime(int done, long elapsed) {
        return done < MAX_ROUNDS && elapsed < nanosPerCase * (done < MIN_ROUNDS ? OVERRUN : 1);
    }

    @Override
    public void close() {
        sides.forEach(CaseClient::close);
    }

    /** The rounds of one case on one side. */
    private final class Rounds {
        private final Case timed;
        private final CaseClient side;
        private final int size;
        private final List<Long> nanos = new ArrayList<>();
        private final List<Long> cpuNanos = new ArrayList<>();

        Rounds(Case timed, CaseClient side, int size) {
            this.timed = timed;
            this.side = side;
            this.size = size;
        }

        Placeholders placeholders(int round) {
            return new Placeholders(seed, size, round, side::value);
        }

        /** Runs a round and returns its answer. */
        String next() throws IOException, InterruptedException {
            Path scratch = Path.of(side.value("directory"));
            Directories.delete(scratch);
            Files.createDirectories(scratch);
            Placeholders placeholders = placeholders(nanos.size());
            var _ = run(Case.Phase.BEFORE, placeholders);
            List<CaseClient.Action> actions = prepare(Case.Phase.TIMED, timed.repeats(), placeholders);
            long cpu = side.deployment().processes().requestCpuNanos();
            long start = System.nanoTime();
            List<RawBsonDocument> replies = run(actions);
            nanos.add(System.nanoTime() - start);
            cpuNanos.add(side.deployment().processes().requestCpuNanos() - cpu);
            String answer = Answers.digest(replies, timed.flags()) + ", then "
                    + Answers.digest(run(Case.Phase.CHECK, placeholders), Set.of());
            var _ = run(Case.Phase.AFTER, placeholders);
            return answer;
        }

        List<RawBsonDocument> run(Case.Phase phase, Placeholders placeholders)
                throws IOException, InterruptedException {
            return run(prepare(phase, 1, placeholders));
        }

        private List<CaseClient.Action> prepare(Case.Phase phase, int repeats, Placeholders placeholders) {
            return Collections.nCopies(repeats, timed.steps(phase)).stream()
                    .flatMap(List::stream)
                    .map(step -> side.prepare(placeholders.fill(step)))
                    .toList();
        }

        private static List<RawBsonDocument> run(List<CaseClient.Action> actions)
                throws IOException, InterruptedException {
            List<RawBsonDocument> replies = new ArrayList<>();
            for (CaseClient.Action action : actions) {
                replies.addAll(action.run());
            }
            return replies;
        }
    }
}
