package io.ostraka.replication.raft.patch;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class RatisInternalsTest {
    private static final Class<?> ROLE = PrivateNames.type("impl.RoleInfo");

    @Test
    void everyNameResolves() {
        assertThatCode(RatisInternals::bind).doesNotThrowAnyException();
    }

    @Test
    void aChangedNameOrTypeIsReported() {
        assertThatThrownBy(() -> PrivateNames.type("impl.Renamed"))
                .isInstanceOf(LinkageError.class)
                .hasMessageContainingAll("class org.apache.ratis.server.impl.Renamed", "Use the version of Ratis");
        assertThatThrownBy(() -> PrivateNames.method(ROLE, void.class, "shutdownFollowerState"))
                .hasMessageContaining("RoleInfo.shutdownFollowerState()void");
        assertThatThrownBy(() -> PrivateNames.field(ROLE, String.class, "leaderState"))
                .hasMessageContaining("RoleInfo.leaderState of type String");
        assertThatThrownBy(() -> PrivateNames.reference(ROLE, String.class, "leaderState"))
                .hasMessageContaining("AtomicReference<java.lang.String>");
    }
}
