package io.ostraka.server.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CacheSizeTest {
    private static long size(String... arguments) {
        return ServerSettings.parse("mongod", List.of(arguments))
                .settings()
                .orElseThrow()
                .cacheBytes();
    }

    @Test
    void bothOptionsSetTheSize() {
        assertThat(size("--wiredTigerCacheSizeGB", "0.25")).isEqualTo(256 << 20);
        assertThat(size("--wiredTigerCacheSizePct", "0.5"))
                .isEqualTo(size("--wiredTigerCacheSizePct", "50"))
                .isGreaterThan(size("--wiredTigerCacheSizePct", "10"));
    }

    @ParameterizedTest
    @CsvSource({
        "10, 0, 4, 3",
        "200, 0, 30, 110",
        "200, 10, 4, 3",
        "200, 100, 31, 39",
        "200, 0, 4, 3",
        "10, 0, 8, 1",
        "10, 20, 8, 1"
    })
    void theCachesGetWhatTheHeapLeaves(long machine, long assigned, long heap, long filledGigabytes) {
        assertThat(CacheSize.standard(machine << 30, assigned << 30, heap << 30) / 5 * 4)
                .isCloseTo(filledGigabytes << 30, within(100L));
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "NaN", "1GB", "10001"})
    void aBadSizeIsRejected(String text) {
        assertThatThrownBy(() -> size("--wiredTigerCacheSizeGB", text))
                .hasMessageContaining("must be a positive number");
    }
}
