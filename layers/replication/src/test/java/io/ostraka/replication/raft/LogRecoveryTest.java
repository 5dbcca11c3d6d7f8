package io.ostraka.replication.raft;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.file.CheckedFile;
import io.ostraka.replication.LogPosition;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Recovers the segment files that a power cut can leave, and rejects those that it cannot. */
class LogRecoveryTest {
    private static final UUID INCARNATION = new UUID(7, 7);

    @TempDir
    Path group;

    private Path current;
    private FileState state;

    @BeforeEach
    void create() throws IOException {
        current = Files.createDirectory(group.resolve("current"));
        state = new FileState(group);
    }

    private static byte[] segment(long first, long last) throws IOException {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        file.write("RaftLog1".getBytes(US_ASCII));
        for (long index = first; index <= last; index++) {
            ByteArrayOutputStream entry = new ByteArrayOutputStream();
            LogEntryProto.newBuilder()
                    .setTerm(1)
                    .setIndex(index)
                    .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                            .setLogData(ByteString.copyFromUtf8("x".repeat(2_000))))
                    .build()
                    .writeDelimitedTo(entry);
            CRC32C checksum = new CRC32C();
            checksum.update(entry.toByteArray());
            entry.writeTo(file);
            file.write(ByteBuffer.allocate(4).putInt((int) checksum.getValue()).array());
        }
        return file.toByteArray();
    }

    /** Writes entries 0 to 9, with zeros in a range. Entry 5 starts shortly before offset 10,240. */
    private Path zeroed(String name, int from, int to) throws IOException {
        byte[] bytes = segment(0, 9);
        Arrays.fill(bytes, from, to, (byte) 0);
        return Files.write(current.resolve(name), bytes);
    }

    private List<String> recover() throws IOException {
        LogRecovery.run(group, INCARNATION, state);
        assertThat(group.resolve("truncation")).doesNotExist();
        return SegmentFile.list(group).stream()
                .map(segment -> segment.path().getFileName().toString())
                .toList();
    }

    private void assertDamaged(String message) {
        assertThatThrownBy(this::recover).isInstanceOf(RaftFailure.class).hasMessageContaining(message);
    }

    @Test
    void aZeroedSectorAfterTheAppliedEntriesEndsTheLog() throws IOException {
        Path file = zeroed("log_inprogress_0", 10_752, 11_264);
        state.moveTo(new LogPosition(INCARNATION, 1, 4));
        recover();
        assertThat(file).hasBinaryContent(segment(0, 4));
    }

    @Test
    void theRestOfAPartlySyncedSectorIsAHoleToo() throws IOException {
        Path file = zeroed("log_inprogress_0", segment(0, 4).length, 10_240);
        recover();
        assertThat(file).hasBinaryContent(segment(0, 4));
    }

    @Test
    void aZeroedSectorInAnAppliedEntryIsDamage() throws IOException {
        byte[] damaged = Files.readAllBytes(zeroed("log_inprogress_0", 10_752, 11_264));
        state.moveTo(new LogPosition(INCARNATION, 1, 5));
        assertDamaged("log_inprogress_0 is damaged");
        assertThat(current.resolve("log_inprogress_0")).hasBinaryContent(damaged);
    }

    @Test
    void zerosThatFillNoSectorAreDamage() throws IOException {
        zeroed("log_inprogress_0", 10_753, 11_700);
        assertDamaged("log_inprogress_0 is damaged");
    }

    @Test
    void aZeroedHeaderIsDamage() throws IOException {
        zeroed("log_inprogress_0", 0, 512);
        assertDamaged("log_inprogress_0 is damaged");
    }

    @Test
    void aZeroedSectorInAClosedSegmentIsDamage() throws IOException {
        zeroed("log_0-9", 10_752, 11_264);
        assertDamaged("log_0-9 is damaged");
    }

    @Test
    void aSegmentThatATruncationHasShortenedIsRenamed() throws IOException {
        Files.write(current.resolve("log_0-9"), segment(0, 4));
        assertDamaged("log_0-9 is damaged");
        CheckedFile.replace(group.resolve("truncation"), "5");
        assertThat(recover()).containsExactly("log_0-4");
    }

    @Test
    void theSegmentsAfterTheGapOfATruncationAreDeleted() throws IOException {
        Files.write(current.resolve("log_0-9"), segment(0, 9));
        Files.write(current.resolve("log_inprogress_20"), segment(20, 21));
        assertDamaged("follows a gap");
        CheckedFile.replace(group.resolve("truncation"), "5");
        assertThat(recover()).containsExactly("log_0-9");
    }

    @Test
    void aMarkerFromBeforeTheLogsBaseDeletesNothing() throws IOException {
        Files.createDirectories(group.resolve("sm/flushed_1_99_0"));
        Files.write(current.resolve("log_inprogress_100"), segment(100, 101));
        CheckedFile.replace(group.resolve("truncation"), "5");
        assertThat(recover()).containsExactly("log_inprogress_100");
    }

    @Test
    void theEntriesThatFollowAFinishedTruncationStay() throws IOException {
        Files.write(current.resolve("log_0-4"), segment(0, 4));
        Files.write(current.resolve("log_5-6"), segment(5, 6));
        Files.write(current.resolve("log_inprogress_7"), segment(7, 8));
        CheckedFile.replace(group.resolve("truncation"), "5");
        assertThat(recover()).containsExactly("log_0-4", "log_5-6", "log_inprogress_7");
    }
}
