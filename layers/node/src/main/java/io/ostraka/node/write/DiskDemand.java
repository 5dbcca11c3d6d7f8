package io.ostraka.node.write;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.storage.directory.DiskAdmission;
import io.ostraka.storage.directory.DiskState;
import org.jspecify.annotations.NullMarked;

/** Derives the {@link DiskState} that a proposal needs from its changes. Not thread-safe. */
@NullMarked
final class DiskDemand {
    private boolean addsUserData;
    private boolean addsMetadata;
    private boolean addsPreImages;
    private boolean deletesUserData;
    private boolean ofServer;

    static boolean isMetadata(CollectionEntry collection) {
        String database = collection.namespace().database();
        return database.equals("config") || database.equals("admin") || database.equals("local");
    }

    void addData(CollectionEntry collection) {
        boolean metadata = isMetadata(collection);
        addsMetadata |= metadata;
        addsUserData |= !metadata;
    }

    void addPreImage() {
        addsPreImages = true;
    }

    void deleteDocument(boolean metadata) {
        deletesUserData |= !metadata;
    }

    /** Declares that the writes to {@code admin} and {@code config} are the server's own. */
    void markOfServer() {
        ofServer = true;
    }

    void add(DiskDemand other) {
        addsUserData |= other.addsData();
        addsPreImages |= other.addsPreImages;
        deletesUserData |= other.deletesUserData;
    }

    boolean addsData() {
        return addsUserData || (addsMetadata && !ofServer);
    }

    private DiskState required() {
        if (addsData() || addsPreImages) {
            return DiskState.NORMAL;
        }
        return deletesUserData ? DiskState.LOW : DiskState.FULL;
    }

    /** Throws OutOfDiskSpace unless the changes are admitted. */
    void admit(DiskAdmission admission, long bytes, long pendingBytes) {
        try {
            admission.admit(required(), bytes, pendingBytes);
        } catch (CommandException e) {
            if (addsData() || !addsPreImages) {
                throw e;
            }
            throw ErrorCode.OUT_OF_DISK_SPACE.because(
                    "%s This delete stores pre-images, so disable changeStreamPreAndPostImages first.", e.getMessage());
        }
    }
}
