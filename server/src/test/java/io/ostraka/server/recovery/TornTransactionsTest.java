package io.ostraka.server.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.replicaset.RecoveryRecord;
import io.ostraka.server.recovery.RecentCommits.Commit;
import io.ostraka.server.recovery.RecentCommits.Period;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class TornTransactionsTest {
    private static List<Commit> commits(long... times) {
        return LongStream.of(times)
                .mapToObj(time -> new Commit(time, "d.c", "{_id: " + time + "}"))
                .toList();
    }

    @Test
    void onlyTransactionsThatALosingShardLacksAreNamed() {
        List<String> found = TornTransactions.find(
                Map.of("lagging", new Period(10, 20)),
                Map.of("lagging", commits(11), "a", commits(10, 11, 12, 13, 21), "b", commits(12)));

        assertThat(found)
                .containsExactly(
                        "The transaction of Timestamp(0, 13) changed d.c {_id: 13} on a. Its other changes, on lagging, are lost.",
                        "The transaction of Timestamp(0, 12) changed d.c {_id: 12} on a and d.c {_id: 12} on b. If it also wrote to lagging, those changes are lost.");
    }

    @Test
    void aLongListEndsWithTheNumberOfTheRest() {
        List<String> found = TornTransactions.find(
                Map.of("lagging", new Period(0, 500)),
                Map.of("a", commits(LongStream.rangeClosed(1, 130).toArray())));

        assertThat(found).hasSize(101).endsWith("30 more transactions may be incomplete.");
    }

    @Test
    void thePeriodIncludesWhatWasPreparedBeforeTheLastKeptWrite() {
        RecoveryRecord recovery = new RecoveryRecord(
                50, 9_000, List.of(), true, new RecoveryRecord.Inspection(40, List.of(), List.of()), false);

        assertThat(TornTransactions.periodOf(recovery)).isEqualTo(new Period(39, new BsonTimestamp(10, 0).getValue()));
    }
}
