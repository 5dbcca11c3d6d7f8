package io.ostraka.core.operation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.time.Clock;
import io.ostraka.testing.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.bson.BsonString;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs operations on one core under a manual clock. Each turn takes exactly its time. */
class TurnQueueTest {
    private static final long SECOND = 1_000_000_000;
    private static final Workload SCAN = workload("batch", "d.big", 1);

    private final TurnQueue queue = new TurnQueue();
    private final Map<TurnQueue.Job, Request> requests = new HashMap<>();
    private final Map<Request, TurnQueue.Turn> waiting = new LinkedHashMap<>();
    private long now;

    private final class Request {
        final TurnQueue.Job job;
        final int cost;
        final Deadline deadline;
        boolean holdsLocks;
        Consumer<Boolean> whenEnded = _ -> {};

        Request(Workload workload, int cost, long limitNanos) {
            job = new TurnQueue.Job(workload, now++);
            this.cost = cost;
            deadline = new Deadline(Clock.SYSTEM, limitNanos == 0 ? Long.MAX_VALUE : now + limitNanos);
            requests.put(job, this);
        }

        Request enqueue() {
            waiting.put(this, new TurnQueue.Turn(job, deadline, holdsLocks));
            queue.add(waiting.get(this), now);
            return this;
        }

        void end(boolean succeeded) {
            requests.remove(job);
            queue.ended(job, !succeeded, now);
            whenEnded.accept(succeeded);
        }
    }

    private void turn() {
        for (Request request : List.copyOf(waiting.keySet())) {
            if (request.deadline.atNanos() <= now) {
                queue.remove(waiting.remove(request));
                request.end(false);
            }
        }
        Request next = queue.isEmpty() ? null : requests.get(queue.next(now).job);
        now += TurnQueue.TURN_NANOS;
        if (next != null) {
            waiting.remove(next);
            if (next.job.turns == next.cost) {
                next.end(true);
            } else {
                next.enqueue();
            }
        }
    }

    /** Starts a client that repeats its request. */
    private void repeat(Workload workload, int cost, boolean holdsLocks) {
        Request request = new Request(workload, cost, 0);
        request.holdsLocks = holdsLocks;
        request.whenEnded = _ -> repeat(workload, cost, holdsLocks);
        request.enqueue();
    }

    private int turnsUntilEnd(Request request) {
        int turns = 0;
        for (request.enqueue(); requests.containsKey(request.job) && turns < 100_000; turns++) {
            turn();
        }
        return turns;
    }

    @Test
    void anApplicationGetsOneShareForAnyNumberOfConnectionsAndShapes() {
        IntStream.range(0, 200).forEach(i -> repeat(workload("batch", "d.c" + i % 10, i), 50, false));
        assertThat(turnsUntilEnd(new Request(workload("shop", "d.c1", 1), 10, 0)))
                .isEqualTo(20);
    }

    @Test
    void withinAnApplicationNamespacesAndThenShapesTakeTurns() {
        IntStream.range(0, 200).forEach(i -> repeat(workload("", "d.big", i % 3), 50, false));
        assertThat(turnsUntilEnd(new Request(workload("", "d.small", 1), 10, 0)))
                .isEqualTo(20);
        assertThat(turnsUntilEnd(new Request(workload("", "d.big", 7), 10, 0))).isEqualTo(40);
    }

    @Test
    void aSmallQueryPassesLargeOnesOfItsShape() {
        IntStream.range(0, 20).forEach(_ -> repeat(SCAN, 10_000, false));
        IntStream.range(0, 1_000).forEach(_ -> turn());
        assertThat(turnsUntilEnd(new Request(SCAN, 4, 0))).isLessThanOrEqualTo(8);
    }

    @Test
    void aLargeQueryDoesNotStarveBehindSmallOnes() {
        IntStream.range(0, 20).forEach(_ -> repeat(SCAN, 2, false));
        assertThat(turnsUntilEnd(new Request(SCAN, 100, 0))).isLessThan(300);
    }

    @Test
    void aHolderOfLocksGoesFirstButLeavesEveryOtherTurn() {
        IntStream.range(0, 100).forEach(i -> repeat(workload("app" + i, "d.c", 1), 50, false));
        Request batch = new Request(SCAN, 3, 0);
        batch.holdsLocks = true;
        assertThat(turnsUntilEnd(batch)).isEqualTo(5);

        IntStream.range(0, 100).forEach(_ -> repeat(SCAN, 50, true));
        assertThat(turnsUntilEnd(new Request(workload("shop", "d.c", 1), 1, 0))).isLessThanOrEqualTo(2 * 102);
    }

    private void attempt(int cost, int retries, Consumer<Boolean> outcome) {
        Request request = new Request(SCAN, cost, SECOND).enqueue();
        request.whenEnded = succeeded -> {
            if (succeeded || retries == 0) {
                outcome.accept(succeeded);
            } else {
                attempt(cost, retries - 1, outcome);
            }
        };
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 12, 40})
    void aRetryStormEndsSoonAfterItsTrigger(int cost) {
        Random random = new Random(cost);
        List<Boolean> later = new ArrayList<>();
        while (now < 30 * SECOND) {
            long second = now / SECOND;
            double load = second >= 5 && second < 8 ? 2.5 : 0.5;
            if (second < 24 && random.nextDouble() < load / cost) {
                attempt(cost, 4, second >= 12 ? later::add : _ -> {});
            }
            turn();
        }
        assertThat(later).hasSizeGreaterThan(20).containsOnly(true);
    }

    @Test
    void aRequestWithoutADeadlineFinishesDuringLastingOverload() {
        Request patient = new Request(SCAN, 100, 0).enqueue();
        int[] succeeded = new int[1];
        for (int i = 0; i < 2_000; i++) {
            attempt(10, 0, ok -> succeeded[0] += ok ? 1 : 0);
            turn();
        }
        assertThat(requests).doesNotContainKey(patient.job);
        assertThat(succeeded[0]).as("of the 190 for which there was time").isGreaterThan(160);
    }

    @Test
    void largeQueriesThatAlwaysTimeOutDoNotHoldUpSmallOnes() {
        List<Boolean> small = new ArrayList<>();
        for (int i = 0; i < 4_000; i++) {
            if (i % 20 == 0) {
                attempt(10_000, 0, _ -> {});
                attempt(3, 0, small::add);
            }
            turn();
        }
        assertThat(small).hasSizeGreaterThan(190).containsOnly(true);
    }

    private void repeat(Workload workload, int cost, long limitNanos, Consumer<Boolean> outcome) {
        new Request(workload, cost, limitNanos).enqueue().whenEnded = succeeded -> {
            outcome.accept(succeeded);
            repeat(workload, cost, limitNanos, outcome);
        };
    }

    @Test
    void anImpatientClientStarvesNoClientWithALongDeadline() {
        int[] finished = new int[10];
        IntStream.range(0, 10).forEach(i -> repeat(SCAN, 40, 120 * SECOND, ok -> finished[i] += ok ? 1 : 0));
        repeat(SCAN, 40, 30_000_000, _ -> {});
        while (now < 30 * SECOND) {
            turn();
        }
        assertThat(finished).doesNotContain(0);
    }

    /** The bound is the request's share of the rotation among workloads, and of the turns for the longest wait. */
    @RepeatedTest(40)
    void aRequestThatCanFinishDoesSoWithinABound(RepetitionInfo repetition) {
        Random random = new Random(Seeds.fixed(1) + repetition.getCurrentRepetition());
        List<Workload> workloads = List.of(SCAN, workload("batch", "d.big", 2), workload("shop", "d.c", 1));
        int[] costs = {1, 3, 20, 200, Integer.MAX_VALUE};
        long[] limits = {0, SECOND / 50, SECOND, 120 * SECOND};
        int clients = 1 + random.nextInt(20);
        for (int i = 0; i < clients; i++) {
            repeat(
                    random.nextBoolean() ? SCAN : workloads.get(random.nextInt(workloads.size())),
                    costs[random.nextInt(costs.length)],
                    limits[random.nextInt(limits.length)],
                    _ -> {});
        }
        IntStream.range(0, random.nextInt(1_000)).forEach(_ -> turn());
        int cost = 1 + random.nextInt(30);
        int bound = cost * (clients + 1) * 32 * 4;
        Request request = new Request(SCAN, cost, random.nextBoolean() ? 0 : (bound + 1) * TurnQueue.TURN_NANOS);
        assertThat(turnsUntilEnd(request)).isLessThanOrEqualTo(bound);
        assertThat(request.job.turns).isEqualTo(cost);
    }

    private static Workload workload(String application, String namespace, int shape) {
        return new Workload(application, Optional.empty(), namespace, shape);
    }

    private static Workload ofTenant(String tenant, int shape) {
        return new Workload("api", Optional.of(Tenant.require("d", new BsonString(tenant))), "d.c", shape);
    }

    @Test
    void aTenantWithManyClientsAndShapesGetsOneShare() {
        IntStream.range(0, 200).forEach(i -> repeat(ofTenant("large", i % 10), 50, false));
        assertThat(turnsUntilEnd(new Request(ofTenant("small", 1), 10, 0))).isLessThanOrEqualTo(20);
    }
}
