package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.time.Clock;
import io.ostraka.replication.FlowControl;
import io.ostraka.storage.directory.DiskAdmission;
import io.ostraka.storage.directory.DiskState;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/** The limits that a commit must pass: free disk space, flow control and {@code fsyncLock}. Thread-safe. */
@NullMarked
public final class WriteAdmission {
    private final DiskAdmission disk;
    private final FlowControl flow;
    private final WriteGate gate = new WriteGate();

    /** The size of the proposals that are not applied yet, whose disk space is still free. */
    private final AtomicLong proposedBytes = new AtomicLong();

    /** The size of the prepared transactions. Their commits cannot be rejected, so other writes leave room for them. */
    private final LongSupplier preparedBytes;

    public WriteAdmission(DiskAdmission disk, LongSupplier preparedBytes, Clock clock) {
        this.disk = disk;
        this.preparedBytes = preparedBytes;
        flow = new FlowControl(clock);
    }

    public DiskAdmission disk() {
        return disk;
    }

    public FlowControl flow() {
        return flow;
    }

    /** The gate that holds writes back while files are copied. */
    public WriteGate gate() {
        return gate;
    }

    /** Throws OutOfDiskSpace, so that a writer can fail before it does work that could not be committed. */
    public void checkDisk() {
        disk.admit(DiskState.NORMAL, 0, 0);
    }

    /** Applies the reserve to a large oplog entry. Small ones may use it, for example to shorten a TTL. */
    public void checkDiskFor(RawDocument entry) {
        if (entry.size() > WriteLimits.RESERVE_EXEMPT_BYTES) {
            checkDisk();
        }
    }

    /** Returns the size of the proposed and prepared writes that still need disk space. */
    public long pendingDiskBytes() {
        return proposedBytes.get() + preparedBytes.getAsLong();
    }

    void addProposedBytes(long bytes) {
        proposedBytes.addAndGet(bytes);
    }

    void checkDisk(ChangeList changes) {
        changes.disk().admit(disk, changes.diskBytes(), pendingDiskBytes());
    }
}
