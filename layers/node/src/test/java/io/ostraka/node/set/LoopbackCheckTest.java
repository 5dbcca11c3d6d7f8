package io.ostraka.node.set;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

/** Checks configurations without connecting to any member. */
class LoopbackCheckTest {
    private static final SetConfig ALONE = SetConfig.alone("rs", "127.0.0.1:1", 0);

    private static SetConfig adding(String host) {
        return ALONE.withMembers(
                List.of(ALONE.members().getFirst(), new SetConfig.Member(1, host, 1, true, false, new BsonDocument())));
    }

    @Test
    void rejectsOnlyANewMixOfLoopbackAndRemoteMembers() {
        SetConfig mixed = adding("203.0.113.7:1");
        assertThatThrownBy(() -> LoopbackCheck.checkInitial(mixed)).hasMessageContaining("cannot reach 127.0.0.1:1");
        assertThatThrownBy(() -> SetChanges.checked(ALONE, mixed, true))
                .hasMessageContaining("cannot reach 127.0.0.1:1");
        LoopbackCheck.checkChange(mixed, mixed);
        LoopbackCheck.checkChange(ALONE, adding("[::1]:2"));
    }
}
