package io.ostraka.undo.plan;

import static io.ostraka.undo.plan.DocumentWrites.ABSENT;
import static io.ostraka.undo.plan.DocumentWrites.PAST;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.undo.plan.DocumentWrites.Effect;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DocumentWritesTest {
    private static final ByteBuffer A = ByteBuffer.wrap(new byte[] {1});
    private static final ByteBuffer B = ByteBuffer.wrap(new byte[] {2});

    private final DocumentWrites writes = new DocumentWrites();
    private int offset;

    private void write(long time, boolean selected, ByteBuffer from, ByteBuffer to) {
        writes.add(
                new DocumentWrites.Write(offset++, time, selected, Optional.ofNullable(from), Optional.ofNullable(to)));
    }

    @Test
    void selectedWritesReturnToThePastVersion() {
        write(1, true, A, A);
        write(2, true, A, A);
        assertThat(writes.finish()).containsExactly(new Effect(A, PAST, 1, false));
    }

    @Test
    void anEarlierWriteSuppliesThePreviousVersion() {
        write(1, false, A, A);
        write(2, true, A, null);
        assertThat(writes.finish()).containsExactly(new Effect(A, 0, ABSENT, false));
    }

    @Test
    void aWriteBetweenSelectedOnesCountsAsLater() {
        write(1, true, null, A);
        write(2, false, A, A);
        write(3, true, A, A);
        assertThat(writes.finish()).containsExactly(new Effect(A, ABSENT, 2, true));
    }

    @Test
    void aWriteUnderAnotherShardKeyConcernsAnotherDocument() {
        write(1, true, A, A);
        write(2, false, B, B);
        assertThat(writes.finish()).containsExactly(new Effect(A, PAST, 0, false));
    }

    @Test
    void aMoveToAnotherShardIsOneWrite() {
        write(1, false, A, null);
        write(1, true, null, B);
        assertThat(writes.finish())
                .containsExactly(new Effect(A, PAST, ABSENT, false), new Effect(B, ABSENT, 1, false));
    }
}
