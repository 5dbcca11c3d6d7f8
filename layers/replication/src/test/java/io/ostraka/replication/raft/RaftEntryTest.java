package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class RaftEntryTest {
    @Test
    void aLargeBatchNeedsRoomForItsRemainingPartsAndTwoCopies() {
        assertThat(extraMegabytes(0, 1)).isZero();
        assertThat(extraMegabytes(7, 8)).isEqualTo(17);
        assertThat(extraMegabytes(0, 256)).isEqualTo(768);
        assertThat(extraMegabytes(255, 256)).isEqualTo(513);
    }

    @Test
    void aBatchOfPatchesNeedsRoomForItsWholeDocuments() {
        byte[] entry = new RaftEntry(1, 2, RaftEntry.numberOf(3, 60 << 20), 0, 1, new byte[1]).encode();
        assertThat(RaftEntry.extraDiskBytes(ByteBuffer.wrap(entry))).isEqualTo(120 << 20);
    }

    private static long extraMegabytes(int part, int parts) {
        byte[] entry = new RaftEntry(1, 2, 3, part, parts, new byte[1]).encode();
        return RaftEntry.extraDiskBytes(ByteBuffer.wrap(entry)) >> 20;
    }
}
