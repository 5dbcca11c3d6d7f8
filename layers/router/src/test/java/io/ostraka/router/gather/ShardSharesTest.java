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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShardSharesTest {
    private static final ShardShares.Lane STUCK = new ShardShares.Lane(new ShardId("stuck"), true, true);
    private static final ShardShares.Lane HEALTHY = new ShardShares.Lane(new ShardId("healthy"), true, true);

    /** Advances only while an operation waits. */
    private final ManualClock clock = new ManualClock();

    private final ShardShares shares = new ShardShares(3, 100, clock);

    private ShardShares.Ticket enter(long bytes, ShardShares.Lane... lanes) {
        return shares.enter(List.of(lanes), "d.c", bytes, true);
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
    void onlyAReplyAdmitsARequestThatWaitsForRoom() {
        ShardShares.Ticket timedOut = enter(50, STUCK);
        ShardShares.Ticket answered = enter(50, STUCK);
        ShardShares.Ticket later = shares.awaitRoom(List.of(STUCK), "d.c", 1, true);
        shares.finished(timedOut, STUCK, false);
        assertThat(later.admitted).isNotDone();
        shares.finished(answered, STUCK, true);
        assertThat(later.admitted).isDone();
    }

    @Test
    void otherCollectionsBorrowUpToHalfAShare() {
        enter(100, STUCK);
        ShardShares.Ticket first = shares.enter(List.of(STUCK), "d.other", 30, true);
        ShardShares.Ticket second = shares.enter(List.of(STUCK), "d.other", 50, true);
        assertThat(first.admitted).isDone();
        assertThat(second.admitted).isNotDone();
        shares.close(first);
        assertThat(second.admitted).isDone();
        assertThat(shares.enter(List.of(STUCK), "d.third", 1, true).admitted).isNotDone();
    }

    @Test
    void aBroadcastHoldsOnlyTheShareOfTheShardsThatHaveNotAnswered() {
        for (int i = 0; i < 3; i++) {
            shares.finished(enter(1, HEALTHY, STUCK), HEALTHY, true);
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
        shares.finished(timedOut, STUCK, false);
        assertThat(shares.stalledShard(last, 10)).contains(STUCK.shard());
        shares.finished(answered, STUCK, true);
        assertThat(shares.stalledShard(last, 10)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true, 1, TEMPORARILY_UNAVAILABLE", "false, 1, MAX_TIME_MS_EXPIRED", "true, 2, MAX_TIME_MS_EXPIRED"})
    void aWriteMakesRoomOnlyIfThatIsNeededAndItHasHadNoEffect(boolean scarce, int rounds, ErrorCode code) {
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
        IntStream.range(0, Admission.maxStarted() / 3).forEach(_ -> admission.await("d", write, true, operation));
        IntStream.range(0, rounds).forEach(_ -> operation.proposes());

        CommandException error =
                catchThrowableOfType(CommandException.class, () -> admission.await("d", write, true, operation));

        assertThat(error.code()).isEqualTo(code);
        assertThat(clock.nanos()).isGreaterThanOrEqualTo(Timeouts.STALLED_SHARD.nanos());
        assertThat(operation.isRepeatable()).isEqualTo(rounds == 1);
        operation.proposes();
        assertThat(catchThrowableOfType(CommandException.class, () -> admission.awaitRoom("d", write, operation))
                        .code())
                .as("a later insert of the same command")
                .isEqualTo(ErrorCode.MAX_TIME_MS_EXPIRED);
        assertThat(operation.isRepeatable()).isFalse();
        if (code == ErrorCode.TEMPORARILY_UNAVAILABLE) {
            assertThat(error).hasMessageContaining("Shard 'stuck'").matches(CommandException::isOverload);
        }
    }
}
