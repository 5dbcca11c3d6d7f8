package io.ostraka.wire.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.time.Ids;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.message.ClusterProtocol;
import java.util.Optional;
import org.bson.BsonBinary;
import org.junit.jupiter.api.Test;

class ClusterHandshakeTest {
    private static RawBuilder hello() {
        return new RawBuilder()
                .put(ClusterProtocol.HELLO, 1)
                .put("v", ClusterProtocol.VERSION)
                .put("nonce", new BsonBinary(ClusterProtocol.nonce(Ids.system())));
    }

    private static RawDocument answer(RawBuilder hello) {
        return new ClusterHandshake(ClusterKey.of("key"), Ids.system())
                .answer(hello.build(), Optional.empty(), () -> false);
    }

    @Test
    void aPeerBelowTheFormatFloorIsRejected() {
        assertThatThrownBy(() -> answer(hello().put(ClusterProtocol.MAX_FORMAT, DataFormat.FLOOR - 1)))
                .hasMessageContainingAll("needs data format " + DataFormat.FLOOR, "--upgrade");
    }

    @Test
    void aPeerThatStatesNoFormatIsRejected() {
        assertThatThrownBy(() -> answer(hello())).hasMessageContaining("needs data format " + DataFormat.FLOOR);
    }

    @Test
    void thePreviousReleaseIsAccepted() {
        assertThat(answer(hello().put(ClusterProtocol.MAX_FORMAT, DataFormat.FLOOR))
                        .get("proof"))
                .isNotNull();
    }
}
