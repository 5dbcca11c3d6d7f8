package io.ostraka.sharding.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class StoredStateTest {
    private static BsonDocument stored(String state) {
        return BsonDocument.parse("{_id: 1, state: '" + state + "', t0: 2}");
    }

    @Test
    void transitionChangesOnlyTheStateOfACopy() {
        BsonDocument before = stored("FOLLOWING");
        assertThat(MigrationDonorState.BLOCKED.applyTo(before).toJson())
                .isEqualTo(stored("BLOCKED").toJson());
        assertThat(before).isEqualTo(stored("FOLLOWING"));
    }

    @Test
    void allowsRetriesAndRecovery() {
        assertThat(MigrationDonorState.ABORTED.applyTo(stored("ABORTED"))).isEqualTo(stored("ABORTED"));
        assertThat(MigrationDonorState.FOLLOWING.applyTo(stored("COMMITTING"))).isEqualTo(stored("FOLLOWING"));
        assertThat(MigrationRecipientState.PULLING.applyTo(stored("DRAINED"))).isEqualTo(stored("PULLING"));
        assertThat(ReshardDonorState.BLOCKED.applyTo(stored("COMMITTING"))).isEqualTo(stored("BLOCKED"));
    }

    @Test
    void rejectsSkippingTheCriticalSectionOrUndoingACommit() {
        assertThatThrownBy(() -> MigrationDonorState.COMMITTING.applyTo(stored("FOLLOWING")))
                .hasMessageContaining("from FOLLOWING to COMMITTING");
        assertThatThrownBy(() -> MigrationDonorState.ABORTED.applyTo(stored("GIVEN")))
                .hasMessageContaining("from GIVEN to ABORTED");
        assertThatThrownBy(() -> MigrationRecipientState.RECEIVED.applyTo(stored("PULLING")))
                .hasMessageContaining("from PULLING to RECEIVED");
        assertThatThrownBy(() -> ReshardDonorState.COMMITTING.applyTo(stored("FOLLOWING")))
                .hasMessageContaining("from FOLLOWING to COMMITTING");
    }
}
