package io.ostraka.backup.capture;

import io.ostraka.backup.archive.BackupException;
import io.ostraka.backup.archive.Manifest;
import io.ostraka.backup.archive.RedoFile;
import io.ostraka.command.spec.BackupSpecs;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.util.UUID;
import org.bson.BsonInt64;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Appends one replica set's redo log to its file. One thread at a time. */
@NullMarked
final class LogArchiver {
    private final Deployment deployment;
    private final UUID lease;
    private final String shard;
    private final String replicaSet;
    private final RedoFile file;
    private Manifest.Log log;

    LogArchiver(Deployment deployment, UUID lease, String shard, String replicaSet, RedoFile file, Manifest.Log log) {
        this.deployment = deployment;
        this.lease = lease;
        this.shard = shard;
        this.replicaSet = replicaSet;
        this.file = file;
        this.log = log;
    }

    String shard() {
        return shard;
    }

    BsonTimestamp time() {
        return log.time();
    }

    Manifest.Part part(Manifest.Checkpoint checkpoint) {
        return new Manifest.Part(shard, replicaSet, checkpoint, log);
    }

    /**
     * Lets the servers discard what earlier calls archived, and archives the rest. Renewing the lease is a replicated write,
     * so it also advances an idle shard's time.
     */
    void poll() throws IOException {
        long end = deployment
                .run(shard, deployment.leaseCommand(lease).append("from", new BsonInt64(log.end())))
                .getNumber("end")
                .longValue();
        try (RandomAccessFile out = new RandomAccessFile(file.path().toFile(), "rw")) {
            if (end <= log.end() || out.length() < log.bytes()) {
                throw new DiscontinuityException("The redo log of " + replicaSet + " does not continue " + file.path());
            }
            out.setLength(log.bytes());
            out.seek(log.bytes());
            long offset = log.end();
            while (offset < end) {
                byte[] data = deployment.read(
                        shard,
                        Deployment.command(BackupSpecs.READ_LOG, lease)
                                .append("offset", new BsonInt64(offset))
                                .append("end", new BsonInt64(end)));
                out.write(data);
                offset += data.length;
            }
            out.getFD().sync();
        }
        try {
            log = new Manifest.Log(log.start(), end, file.scan(log.bytes(), end - log.start(), log.time(), _ -> true));
        } catch (BackupException e) {
            throw new DiscontinuityException(String.valueOf(e.getMessage()), e);
        }
    }
}
