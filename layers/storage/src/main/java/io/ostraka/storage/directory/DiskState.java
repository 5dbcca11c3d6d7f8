package io.ostraka.storage.directory;

import org.jspecify.annotations.NullMarked;

/** What a member's free disk space allows, from most to least. Reads, drops and the server's own records always pass. */
@NullMarked
public enum DiskState {
    /** The free space is above the reserve. All writes pass. */
    NORMAL,
    /** The free space is below the reserve. Deletes pass, unless they store pre-images. */
    LOW,
    /** The free space is below the floor. */
    FULL;

    /** Whether this state allows a write that needs at least {@code required}. */
    public boolean satisfies(DiskState required) {
        return compareTo(required) <= 0;
    }
}
