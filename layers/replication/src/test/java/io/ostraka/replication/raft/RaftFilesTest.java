package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RaftFilesTest {
    @ParameterizedTest
    @CsvSource({"209, 209, 0", "209, 205, 0", "204, 205, 500", "199, 209, 5000", "149, 204, 3000", "-1, 209, 6000"})
    void catchingUpTakesThreeTimesTheMissingCommittedLog(
            long followerIndex, long commitIndex, long logBytes, @TempDir Path group) throws IOException {
        Path log = Files.createDirectory(group.resolve("current"));
        Files.write(log.resolve("log_100-199"), new byte[1_000]);
        Files.write(log.resolve("log_inprogress_200"), new byte[5_000]);
        RaftFiles files = new RaftFiles(
                group, new FileState(group), new LogRetention(group, RaftLimits.DEFAULT, Clock.SYSTEM), Clock.SYSTEM);

        assertThat(files.catchUpBytes(followerIndex, commitIndex, 209)).isEqualTo(3 * logBytes);
    }
}
