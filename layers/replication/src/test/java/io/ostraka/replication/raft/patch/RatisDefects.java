package io.ostraka.replication.raft.patch;

import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.protocol.RaftPeerId;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * The base of the tests that show each defect in plain Ratis. They assert the wrong behavior. If one fails after an update,
 * remove it together with the patch that its comment names.
 */
@Execution(ExecutionMode.CONCURRENT)
abstract class RatisDefects {
    @TempDir
    Path directory;

    PlainRatis ratis;
    RaftPeerId self;

    @BeforeEach
    void create() {
        ratis = new PlainRatis(directory);
        self = ratis.id;
    }

    @AfterEach
    void close() throws IOException {
        if (ratis.server != null) {
            // The log's writer checks for a shutdown only once a second.
            ratis.threads("SegmentedRaftLogWorker").forEach(Thread::interrupt);
            CacheEviction.stop(ratis.server, ratis.group);
            ratis.server.close();
        }
    }
}
