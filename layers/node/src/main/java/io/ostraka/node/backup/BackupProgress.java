package io.ostraka.node.backup;

import io.ostraka.core.operation.Operation;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.AtomicWrite;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** The latest time that a backup has reported as restorable. It is replicated, so that an alert survives a failover. */
@NullMarked
public record BackupProgress(Snapshots snapshots, AtomicWrite writer) {
    private static final BsonString ID = new BsonString("backupProgress");
    private static final String TIMES = "restorableUntil";
    private static final String OLDEST = "restorableFrom";

    /** A single backup leaves the time of continuous backups in place, so that it cannot hide that those have stopped. */
    public void report(
            BsonTimestamp restorable, Optional<BsonTimestamp> oldest, boolean continuous, Operation operation) {
        BsonDateTime date = dateOf(restorable);
        var _ = writer.run(List.of(Catalog.SET_CONFIG), List.of(), operation, write -> {
            BsonDocument byMode = continuous
                    ? new BsonDocument("continuous", date)
                    : status().getDocument(TIMES, new BsonDocument()).clone().append("single", date);
            BsonDocument stored = new BsonDocument("_id", ID).append(TIMES, byMode);
            oldest.ifPresent(time -> stored.append(OLDEST, dateOf(time)));
            write.put(Catalog.SET_CONFIG, stored);
            return true;
        });
    }

    private static BsonDateTime dateOf(BsonTimestamp time) {
        return new BsonDateTime(Integer.toUnsignedLong(time.getTime()) * 1000);
    }

    /** Forgets all reports, for an operator who has ended backups on purpose. */
    public void reset(Operation operation) {
        var _ = writer.run(
                List.of(Catalog.SET_CONFIG), List.of(), operation, write -> write.delete(Catalog.SET_CONFIG, ID));
    }

    /** Returns the section of {@code serverStatus}, which is empty before the first report. */
    public BsonDocument status() {
        BsonDocument status = new BsonDocument();
        Lookup.setDocument(snapshots, ID).ifPresent(status::putAll);
        status.remove("_id");
        return status;
    }
}
