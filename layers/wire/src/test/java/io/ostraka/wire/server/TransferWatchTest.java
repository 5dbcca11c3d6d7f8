package io.ostraka.wire.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class TransferWatchTest {
    private final AtomicLong bytes = new AtomicLong();
    private final TransferWatch watch = new TransferWatch(bytes::get, 100, 1);

    @Test
    void onlyAWholeStepRestartsTheTimeout() {
        bytes.set(99);
        assertThat(watch.stalledNanos(10, 50)).isEqualTo(40);
        bytes.set(100);
        assertThat(watch.stalledNanos(10, 60)).isZero();
        assertThat(watch.stalledNanos(10, 90)).isEqualTo(30);
    }

    @Test
    void idleTimeDoesNotCount() {
        assertThat(watch.stalledNanos(0, 1_000)).isZero();
        assertThat(watch.stalledNanos(1_000, 1_005)).isEqualTo(5);
    }
}
