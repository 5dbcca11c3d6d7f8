package io.ostraka.core.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Clock;
import java.util.Collections;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class DecodeSlotsTest {
    private static final int LARGE = 30_000;

    /** Advances only when a request waits. */
    private static final class WaitClock implements Clock {
        private long now;

        @Override
        public long wallMillis() {
            return now / 1_000_000;
        }

        @Override
        public long nanos() {
            return now;
        }

        @Override
        public boolean await(CompletableFuture<?> future, long nanosAtMost) {
            pause(nanosAtMost);
            return future.isDone();
        }

        @Override
        public void pause(long nanos) {
            now += nanos;
        }
    }

    private final Clock clock = new WaitClock();
    private final MemoryBudget budget = new MemoryBudget(40 << 20);
    private final DecodeSlots slots = new DecodeSlots(budget, clock);
    private final RequestMemory first = request();
    private final RequestMemory second = request();

    private RequestMemory request() {
        RequestMemory memory = new RequestMemory(budget, clock);
        memory.query().reserveParsed(MemoryBudget.Use.PARSED, 1, () -> false, clock, 0);
        return memory;
    }

    private boolean waitsToDecode(RequestMemory request, int elements) {
        BsonDocument value = new BsonDocument("a", new BsonArray(Collections.nCopies(elements, new BsonDocument())));
        long before = clock.nanos();
        assertThat(request.withDecodeSlots(slots, RawDocument.of(value)::toBson))
                .isEqualTo(value);
        return clock.nanos() > before;
    }

    @Test
    void onlyAValueOfSimilarSizeWaitsAndOnlyForOneLease() {
        assertThat(waitsToDecode(first, LARGE)).isFalse();
        assertThat(waitsToDecode(first, LARGE)).isFalse();
        assertThat(waitsToDecode(second, LARGE / 4)).isFalse();
        assertThat(waitsToDecode(second, LARGE)).isTrue();
        assertThat(clock.nanos()).isEqualTo(DecodeSlots.LEASE_NANOS);
    }

    @Test
    void aScanReleasesItsSlotBetweenDocuments() {
        assertThat(waitsToDecode(first, LARGE)).isFalse();
        first.reserveDocument(1 << 20);
        assertThat(waitsToDecode(second, LARGE)).isFalse();
    }

    @Test
    void aJoinReleasesItsSlotWhileAnotherFits() {
        assertThat(waitsToDecode(first, LARGE / 2)).isFalse();
        first.query().holdExpansion(3 << 20);
        first.yieldDecodeSlot();
        assertThat(waitsToDecode(second, LARGE / 2)).isFalse();
    }

    @Test
    void aJoinKeepsItsSlotWhenMemoryIsShort() {
        assertThat(waitsToDecode(first, LARGE)).isFalse();
        first.query().holdExpansion(6 << 20);
        first.yieldDecodeSlot();
        assertThat(waitsToDecode(second, LARGE)).isTrue();
    }

    @Test
    void aKilledRequestLeavesTheQueue() {
        assertThat(waitsToDecode(first, LARGE)).isFalse();
        second.query().interruptWith(() -> {
            throw ErrorCode.INTERRUPTED.because("killed");
        });
        assertThatThrownBy(() -> waitsToDecode(second, LARGE)).hasMessageContaining("killed");
        first.close();
        assertThat(waitsToDecode(request(), LARGE)).isFalse();
    }

    @Test
    void aValueThatCannotFitIsRejected() {
        assertThatThrownBy(() -> waitsToDecode(first, 15 * LARGE)).hasMessageContaining("Decoding a value needs");
    }
}
