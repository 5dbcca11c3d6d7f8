package io.ostraka.node.write;

import io.ostraka.storage.directory.DiskReserve;
import org.jspecify.annotations.NullMarked;

/** Classifies the changes of one proposal by how much of the disk reserve they may use. Not thread-safe. */
@NullMarked
final class DiskDemand {
    private boolean addsUserData;
    private boolean addsMetadata;
    private boolean addsPreImages;
    private boolean deletesUserData;
    private int deletedKeys;
    private boolean ofServer;

    void addData(boolean metadata) {
        addsMetadata |= metadata;
        addsUserData |= !metadata;
    }

    void addPreImage() {
        addsPreImages = true;
    }

    void deleteDocument(boolean metadata) {
        deletesUserData |= !metadata;
        deletedKeys++;
    }

    void deleteIndexKey() {
        deletedKeys++;
    }

    /** Declares that the writes to {@code admin} and {@code config} are the server's own. */
    void markOfServer() {
        ofServer = true;
    }

    void add(DiskDemand other) {
        addsUserData |= other.addsData();
        addsPreImages |= other.addsPreImages;
        deletesUserData |= other.deletesUserData;
        deletedKeys += other.deletedKeys;
    }

    boolean addsData() {
        return addsUserData || (addsMetadata && !ofServer);
    }

    /** Whether {@link #admit} can reject the changes. */
    boolean needsSpace() {
        return addsData() || addsPreImages || deletesUserData;
    }

    /** Throws OutOfDiskSpace unless the changes fit. Drops and the server's own records always pass. */
    void admit(DiskReserve reserve, long bytes, long pendingBytes) {
        if (addsData()) {
            reserve.admit(bytes, pendingBytes);
            return;
        }
        if (addsPreImages) {
            reserve.admitPreImages(bytes, pendingBytes);
        }
        if (deletesUserData) {
            reserve.admitDeletion(deletedKeys, bytes, pendingBytes);
        }
    }
}
