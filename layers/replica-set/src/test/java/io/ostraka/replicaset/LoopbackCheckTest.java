package io.ostraka.replicaset;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

/** Checks configurations without connecting to any member. */
class LoopbackCheckTest {
    private static final ReplicaSetConfig ALONE = ReplicaSetConfig.alone("rs", "127.0.0.1:1", 0);

    private static ReplicaSetConfig adding(String host) {
        return ALONE.withMembers(List.of(
                ALONE.members().getFirst(), new ReplicaSetConfig.Member(1, host, 1, true, false, new BsonDocument())));
    }

    @Test
    void rejectsOnlyANewMixOfLoopbackAndRemoteMembers() {
        ReplicaSetConfig mixed = adding("203.0.113.7:1");
        assertThatThrownBy(() -> LoopbackCheck.checkInitial(mixed)).hasMessageContaining("cannot reach 127.0.0.1:1");
        assertThatThrownBy(() -> Reconfiguration.checked(ALONE, mixed, true))
                .hasMessageContaining("cannot reach 127.0.0.1:1");
        LoopbackCheck.checkChange(mixed, mixed);
        LoopbackCheck.checkChange(ALONE, adding("[::1]:2"));
    }
}
