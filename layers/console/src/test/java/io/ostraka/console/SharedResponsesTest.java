package io.ostraka.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.time.Clock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SharedResponsesTest implements Clock {
    private final SharedResponses shared = new SharedResponses(this);
    private long nanos;
    private int requests;

    private Response poll(String key, int characters) {
        return shared.get(key, () -> {
            requests++;
            return Response.text(200, "x".repeat(characters));
        });
    }

    @Test
    void thirtyTabsCostAsMuchAsOne() {
        for (int i = 0; i < 30 * 10; i++) {
            var _ = poll("overview", 10);
            pause(Duration.ofMillis(100).toNanos());
        }
        assertThat(requests).isBetween(10, 11);
    }

    @Test
    void keepsNeitherErrorsNorTooManyBytes() {
        assertThatThrownBy(() -> shared.get("first", () -> {
                    throw new IllegalStateException();
                }))
                .isInstanceOf(IllegalStateException.class);
        var _ = poll("first", 5 << 20);
        var _ = poll("second", 5 << 20);
        var _ = poll("first", 5 << 20);
        assertThat(requests).isEqualTo(3);
    }

    @Override
    public long nanos() {
        return nanos;
    }

    @Override
    public long wallMillis() {
        return nanos / 1_000_000;
    }

    @Override
    public boolean await(CompletableFuture<?> future, long nanosAtMost) {
        return future.isDone();
    }

    @Override
    public void pause(long duration) {
        nanos += duration;
    }
}
