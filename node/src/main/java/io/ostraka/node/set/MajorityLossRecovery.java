package io.ostraka.node.set;

import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import io.ostraka.core.log.LogEvent;
import io.ostraka.replication.ReplicatedState;
import io.ostraka.replication.raft.LogReplay;
import io.ostraka.storage.FolderRefused;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies and then deletes a Raft log that an operator has renamed to {@code raft.recover}; see docs/operations/recovery.md. */
@NullMarked
final class MajorityLossRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(MajorityLossRecovery.class);

    private MajorityLossRecovery() {}

    /** Must run while the store journals its own writes. After a crash, the next start resumes the recovery. */
    static void runIfRequested(Path member, ReplicatedState state) {
        Path log = member.resolve("raft.recover");
        Path applied = member.resolve("raft.applied");
        try {
            if (Files.exists(log)) {
                UUID incarnation = RaftFolder.groupIn(log)
                        .filter(_ -> RaftFolder.group(member).isEmpty())
                        .orElseThrow(() -> new FolderRefused("Cannot recover from " + log
                                + ": it must hold the member's only Raft log. Rename raft/ instead of copying it."));
                LogReplay.run(log.resolve(incarnation.toString()), incarnation, state);
                LogEvent.log(
                        LOG.atWarn(),
                        20_000_170,
                        "Applied {directory} up to index {index}; continuing as a replica set of one",
                        log,
                        state.applied().index());
                // A partly deleted log would look damaged.
                Files.move(log, applied, StandardCopyOption.ATOMIC_MOVE);
                Durable.sync(member);
            }
            Directories.delete(applied);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
