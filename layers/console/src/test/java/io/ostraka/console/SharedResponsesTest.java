package io.ostraka.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.time.ManualClock;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class SharedResponsesTest {
    private final ManualClock clock = new ManualClock();
    private final SharedResponses shared = new SharedResponses(clock);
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
            clock.advance(Duration.ofMillis(100));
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
}
