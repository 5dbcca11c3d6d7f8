package io.ostraka.node.command.maintenance;

import static io.ostraka.core.error.ErrorCode.NOT_WRITABLE_PRIMARY;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.spec.AdminSpecs;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.set.ReplicaSet;
import io.ostraka.node.write.Proposer;
import io.ostraka.node.write.WriteGate;
import io.ostraka.storage.Engine;
import java.util.List;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;

/**
 * Implements {@code fsync} and {@code fsyncUnlock}.
 *
 * <pre>
 * { fsync: 1 }                                                     →  { numFiles: 1 }
 * { fsync: 1, lock: true, fsyncLockAcquisitionTimeoutMillis?: n }  →  { info, lockCount, seeAlso }
 * { fsyncUnlock: 1 }                                               →  { info, lockCount }
 * </pre>
 *
 * Locking the primary blocks writes on the whole replica set until it is unlocked or restarted. Reads continue.
 */
public final class FsyncCommands {
    private static final long TIMEOUT_MILLIS = 90_000;

    private record Fsync(boolean lock, long timeoutMillis) {}

    private final Engine engine;
    private final ReplicaSet set;
    private final WriteGate gate;

    public FsyncCommands(Engine engine, ReplicaSet set, Proposer proposer) {
        this.engine = engine;
        this.set = set;
        gate = proposer.gate();
    }

    public List<Command<?>> all() {
        return List.of(
                AdminSpecs.FSYNC.withParser(FsyncCommands::parse).handle(this::fsync),
                AdminSpecs.FSYNC_UNLOCK.withParser(_ -> 1).handle((_, _) -> unlock()));
    }

    private static Fsync parse(Fields fields) {
        IgnoredOptions.acceptBoolean(fields, "async");
        IgnoredOptions.acceptBoolean(fields, "forBackup");
        return new Fsync(
                fields.bool("lock", false), fields.wholeNumber("fsyncLockAcquisitionTimeoutMillis", TIMEOUT_MILLIS));
    }

    private BsonDocument fsync(Fsync request, Operation operation) {
        if (!request.lock) {
            engine.flush();
            return new BsonDocument("numFiles", new BsonInt32(1));
        }
        if (!set.group().leadership().isPresent()) {
            throw NOT_WRITABLE_PRIMARY.because(
                    "fsyncLock must run on the primary. It blocks writes on the whole replica set, so any "
                            + "member's files can then be copied.");
        }
        long count = gate.lock(operation, request.timeoutMillis * 1_000_000);
        try {
            engine.flush();
            engine.keepFiles(true);
        } catch (RuntimeException e) {
            long unused = gate.unlock();
            throw e;
        }
        return new BsonDocument("info", new BsonString("now locked against writes, use db.fsyncUnlock() to unlock"))
                .append("lockCount", new BsonInt64(count))
                .append("seeAlso", new BsonString("http://dochub.mongodb.org/core/fsynccommand"));
    }

    /** Unlocks, or throws IllegalOperation if not locked. */
    private BsonDocument unlock() {
        long left = gate.unlock();
        engine.keepFiles(false);
        return new BsonDocument("info", new BsonString("fsyncUnlock completed"))
                .append("lockCount", new BsonInt64(left));
    }
}
