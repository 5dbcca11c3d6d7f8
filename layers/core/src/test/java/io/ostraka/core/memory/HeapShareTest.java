package io.ostraka.core.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HeapShareTest {
    @Test
    void thePoolAndAllCachesFitInTheHeap() {
        assertThat(sum(HeapShare.Kind.POOL) + sum(HeapShare.Kind.CACHE)).isLessThan(HeapShare.HEAP_BYTES);
    }

    /** The page docs/internals/resources.md states these sums. */
    @Test
    void theSumsAreTheDocumentedOnes() {
        assertThat(percent(HeapShare.Kind.CACHE)).isEqualTo(48);
        assertThat(percent(HeapShare.Kind.PEAK)).isEqualTo(116);
    }

    private static long percent(HeapShare.Kind kind) {
        return Math.round(100.0 * sum(kind) / HeapShare.HEAP_BYTES);
    }

    private static long sum(HeapShare.Kind kind) {
        return Stream.of(HeapShare.values())
                .filter(share -> share.kind() == kind)
                .mapToLong(HeapShare::bytes)
                .sum();
    }
}
