package io.ostraka.sharding.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.time.Clock;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ClientLoadTest {
    private static final long MILLI = 1_000_000;

    /** Stands still unless it is moved, or somebody rests. */
    private static final class Moved implements Clock {
        private long now;

        @Override
        public long wallMillis() {
            return now / MILLI;
        }

        @Override
        public long nanos() {
            return now;
        }

        @Override
        public boolean await(CompletableFuture<?> future, long nanosAtMost) {
            throw new UnsupportedOperationException("nobody waits for anything here");
        }

        @Override
        public void pause(long nanos) {
            now += nanos;
        }
    }

    private final Moved clock = new Moved();
    private final ClientLoad load = new ClientLoad(clock);

    private void serve(int requests, long millis) {
        for (int i = 0; i < requests; i++) {
            load.request();
        }
        clock.pause(millis * MILLI);
    }

    @Test
    void aShardIsBusyWhileClientsAreServedAndNotForLongAfterwards() {
        assertThat(load.isBusy()).isFalse();
        serve(10, 100);
        assertThat(load.isBusy()).isTrue();
        serve(0, 50);
        assertThat(load.isBusy()).as("one look holds a while").isTrue();
        serve(0, 50);
        assertThat(load.isBusy()).isFalse();
    }

    @Test
    void aRequestNowAndThenIsNoLoad() {
        serve(4, 100);
        assertThat(load.isBusy()).isFalse();
    }

    @Test
    void aRestIsAsLongAsTheWorkBeforeUpToABound() {
        long began = clock.nanos();
        clock.pause(7 * MILLI);
        load.rest(began);
        assertThat(clock.nanos() - began).isEqualTo(14 * MILLI);
        clock.pause(10_000 * MILLI);
        long before = clock.nanos();
        load.rest(began);
        assertThat(clock.nanos() - before).isEqualTo(50 * MILLI);
    }
}
