package io.ostraka.acceptance.power;

import java.util.Locale;

/** The file systems that a {@link Disk} can have. */
enum FileSystem {
    EXT4,
    XFS;

    /** Returns the name that {@code mount} uses. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
