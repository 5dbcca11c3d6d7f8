package io.ostraka.sharding.ddl;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.error.ErrorCode;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** After its commit, a resharding never rolls back, and ends only when every remaining shard has switched. */
@NullMarked
class CommittedReshardingTest {
    @ParameterizedTest
    @CsvSource({
        "RELEASE, OPERATION_FAILED, RELEASE",
        "FORGET, RESHARDING_CRITICAL_SECTION_TIMEOUT, RELEASE",
        "RELEASE, SHARD_NOT_FOUND, FORGET",
        "FORGET, SHARD_NOT_FOUND, DONE"
    })
    void aRejectedStepDoesNotFailTheOperation(String state, ErrorCode code, String next) {
        ReshardCollection coordinator =
                ReshardCollection.of(KilledLeaderTest.reshard().toBson().append("state", new BsonString(state)));

        var _ = coordinator.on(new Event.Refused(state + " 0", code.because("rejected")));

        assertThat(coordinator.toBson().getString("state").getValue()).isEqualTo(next);
        assertThat(coordinator.result()).isEqualTo(new BsonDocument());
    }
}
