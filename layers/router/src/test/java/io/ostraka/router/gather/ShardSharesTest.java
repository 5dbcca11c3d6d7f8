package io.ostraka.router.gather;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.ostraka.command.dispatch.Admission;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.User;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.ManualClock;
import io.ostraka.core.time.Timeouts;
import io.ostraka.testing.Seeds;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShardSharesTest {
    private static final ShardShares.Target STUCK = new ShardShares.Target(new ShardId("stuck"), true);
    private static final ShardShares.Target HEALTHY = new ShardShares.Target(new ShardId("healthy"), true);

    /** Advances only while an operation waits. */
    private final ManualClock clock = new ManualClock();

    /** One flow gets four requests and 100 bytes. */
    private final ShardShares shares = new ShardShares(8, 200, clock);

    private ShardShares.Ticket enter(long bytes, ShardShares.Target... targets) {
        return shares.enter(List.of(targets), "d.c", bytes, true);
    }

    private ShardShares.Ticket enterOther(String namespace, long bytes) {
        return shares.enter(List.of(STUCK), namespace, bytes, true);
    }

    @Test
    void requestsBeyondAShareWaitInOrderWhateverTheirSize() {
        ShardShares.Ticket first = enter(100, STUCK);
        ShardShares.Ticket large = enter(500, STUCK);
        ShardShares.Ticket left = enter(1, STUCK);
        ShardShares.Ticket small = enter(1, STUCK);
        shares.close(left);
        assertThat(enter(100, HEALTHY).admitted).isDone();
        shares.close(first);
        assertThat(large.admitted).isDone();
        assertThat(small.admitted).isNotDone();
        shares.close(large);
        assertThat(small.admitted).isDone();
        assertThat(left.admitted).isNotDone();
    }

    @Test
    void aHugeRequestBlocksNeitherOtherCollectionsNorSmallRequests() {
        enter(10_000, STUCK);
        assertThat(enterOther("d.other", 30).admitted).isDone();
        assertThat(enter(0, STUCK).admitted).isDone();
    }

    @Test
    void manySmallRequestsForOneCollectionLeaveRoomForOthers() {
        IntStream.range(0, 100).forEach(_ -> enter(0, STUCK));
        assertThat(enterOther("d.other", 0).admitted).isDone();
    }

    @Test
    void allCollectionsTogetherStayWithinTheShare() {
        assertThat(IntStream.range(0, 100)
                        .mapToObj(i -> enterOther("d.c" + i, 0))
                        .toList())
                .filteredOn(ticket -> ticket.admitted.isDone())
                .hasSize(8);
        assertThat(enter(0, new ShardShares.Target(STUCK.shard(), false)).admitted)
                .as("a read")
                .isDone();
    }

    @Test
    void aBroadcastHoldsOnlyTheShareOfTheShardsThatHaveNotAnswered() {
        for (int i = 0; i < 4; i++) {
            shares.finished(enter(1, HEALTHY, STUCK), 0, true);
        }
        IntStream.range(0, 10)
                .forEach(_ -> assertThat(enter(1, HEALTHY, STUCK).admitted).isNotDone());
        assertThat(enter(1, HEALTHY).admitted).isDone();
        assertThat(shares.enter(List.of(STUCK), "d.c", 1, false).admitted)
                .as("a statement of a transaction")
                .isDone();
    }

    @Test
    void aShardIsStalledOnlyWhileItAnswersNothing() {
        ShardShares.Ticket answered = enter(50, STUCK);
        ShardShares.Ticket timedOut = enter(50, STUCK);
        IntStream.range(0, 2).forEach(_ -> enter(50, STUCK));
        ShardShares.Ticket last = enter(50, STUCK);
        clock.pause(10);
        shares.finished(timedOut, 0, false);
        assertThat(shares.stalledShard(last, 10)).contains(STUCK.shard());
        shares.finished(answered, 0, true);
        assertThat(shares.stalledShard(last, 10)).isEmpty();
    }

    /** Each request ends at most three steps after it is sent, or at its deadline. Those for one collection are never answered. */
    @RepeatedTest(40)
    void aRequestThatCanFinishIsSentWithinABound(RepetitionInfo repetition) {
        final class Sender {
            final Random random;
            final List<ShardShares.Target> targets;
            final String namespace;
            final long bytes;
            final int patience;
            ShardShares.Ticket ticket;
            int waited;
            int remaining;

            Sender(Random random) {
                this.random = random;
                namespace = "d.c" + random.nextInt(5);
                targets = List.of(List.of(STUCK), List.of(HEALTHY), List.of(HEALTHY, STUCK))
                        .get(random.nextInt(3));
                bytes = isBlocked() ? 1_000 : new long[] {0, 1, 60, 1_000}[random.nextInt(4)];
                patience = random.nextBoolean() ? 1 + random.nextInt(10) : Integer.MAX_VALUE;
                send();
            }

            boolean isBlocked() {
                return namespace.equals("d.c0");
            }

            void send() {
                ticket = shares.enter(targets, namespace, bytes, true);
                waited = 0;
                remaining = isBlocked() ? Integer.MAX_VALUE : 1 + random.nextInt(3);
            }

            void step() {
                if (++waited > patience || (ticket.admitted.isDone() && --remaining == 0)) {
                    shares.close(ticket);
                    send();
                }
            }
        }
        Random random = new Random(Seeds.fixed(1) + repetition.getCurrentRepetition());
        List<Sender> senders = IntStream.range(0, 1 + random.nextInt(40))
                .mapToObj(_ -> new Sender(random))
                .toList();
        int bound = 3 * 2 * 8 * senders.size();
        for (int step = 0; step < 2 * bound; step++) {
            senders.forEach(Sender::step);
            assertThat(senders.stream().allMatch(sender -> sender.isBlocked() || sender.waited <= bound))
                    .isTrue();
        }
        senders.forEach(sender -> shares.close(sender.ticket));
        assertThat(shares.isIdle()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"true, TEMPORARILY_UNAVAILABLE", "false, MAX_TIME_MS_EXPIRED"})
    void anUnsentRequestMakesRoomOnlyIfThatIsNeeded(boolean scarce, ErrorCode code) {
        ShardAdmission admission = new ShardAdmission(clock);
        admission.yieldWhen(() -> scarce);
        List<ShardRequest> write = List.of(new ShardRequest(
                STUCK.shard(), new RawBuilder().put("insert", "c").build(), Map.of(), false));
        Operation operation = new Operation(
                1,
                new Client(1, "host", Optional.empty(), User.CLUSTER, false),
                "insert",
                RawDocument.EMPTY,
                Operation.Options.of("d"),
                Deadline.in(clock, 60_000),
                0);
        IntStream.range(0, Admission.maxStarted()).forEach(_ -> admission.await("d", write, true, true, operation));
        CommandException error =
                catchThrowableOfType(CommandException.class, () -> admission.await("d", write, true, false, operation));
        assertThat(error.code()).isEqualTo(code);
        assertThat(clock.nanos()).isGreaterThanOrEqualTo(Timeouts.STALLED_SHARD.nanos());
        if (code == ErrorCode.TEMPORARILY_UNAVAILABLE) {
            assertThat(error).hasMessageContaining("Shard 'stuck'").matches(CommandException::isOverload);
        }
    }
}
