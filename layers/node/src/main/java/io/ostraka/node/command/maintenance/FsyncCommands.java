package io.ostraka.node.command.maintenance;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.spec.AdminSpecs;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.member.FsyncLock;
import io.ostraka.storage.Engine;
import java.util.List;
import java.util.concurrent.TimeUnit;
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
 * Locking the primary blocks writes on the whole replica set until it is unlocked or restarted. A locked secondary
 * only stops replicating. Reads continue.
 */
public final class FsyncCommands {
    private static final long TIMEOUT_MILLIS = 90_000;

    private record Fsync(boolean lock, long timeoutMillis) {}

    private final Engine engine;
    private final FsyncLock lock;

    public FsyncCommands(Engine engine, FsyncLock lock) {
        this.engine = engine;
        this.lock = lock;
    }

    public List<Command<?>> all() {
        return List.of(
                AdminSpecs.FSYNC.withParser(FsyncCommands::parse).handle(this::fsync),
                AdminSpecs.FSYNC_UNLOCK.withParser(_ -> 1).handle((_, operation) -> unlock(operation)));
    }

    private static Fsync parse(Fields fields) {
        IgnoredOptions.acceptBoolean(fields, "async");
        IgnoredOptions.acceptBoolean(fields, "forBackup");
        return new Fsync(
                fields.bool("lock", false), fields.wholeNumber("fsyncLockAcquisitionTimeoutMillis", TIMEOUT_MILLIS));
    }

    private BsonDocument fsync(Fsync request, Operation operation) {
        if (!request.lock) {
            engine.files().flushUnlessFrozen();
            return new BsonDocument("numFiles", new BsonInt32(1));
        }
        long count = lock.lock(operation, TimeUnit.MILLISECONDS.toNanos(request.timeoutMillis));
        return new BsonDocument("info", new BsonString("now locked against writes, use db.fsyncUnlock() to unlock"))
                .append("lockCount", new BsonInt64(count))
                .append("seeAlso", new BsonString("http://dochub.mongodb.org/core/fsynccommand"));
    }

    /** Unlocks, or throws IllegalOperation if not locked. */
    private BsonDocument unlock(Operation operation) {
        long left = lock.unlock(operation);
        return new BsonDocument("info", new BsonString("fsyncUnlock completed"))
                .append("lockCount", new BsonInt64(left));
    }
}
