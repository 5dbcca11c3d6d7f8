package io.ostraka.router.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DataMovementsTest {
    @ParameterizedTest
    @CsvSource({"3, 8, 8", "0, 8, 8", "-1, 8,", "0, 0,"})
    void theSlowestRecipientDecidesTheTimeLeft(long first, long second, Long expected) {
        List<BsonDocument> recipients = Stream.of(first, second)
                .map(seconds -> new BsonDocument("remainingOperationTimeEstimatedSecs", new BsonInt64(seconds)))
                .toList();
        assertThat(DataMovements.copying("resharding", new BsonDocument(), "", "cloning", recipients)
                        .getLong("secondsLeft"))
                .isEqualTo(expected);
    }
}
