package io.ostraka.core.format;

import io.ostraka.core.error.ErrorCode;
import org.jspecify.annotations.NullMarked;

/**
 * What a primary may write only in the newest data format; see docs/internals/formats.md. Everything up to {@link #FLOOR} is
 * always allowed. After raising that, delete the constants that {@code DataFormatTest} lists, and the compiler shows their checks.
 */
@NullMarked
public enum DataFormat {
    /** Hosts and members compare their histories; a host of 0.8.0 states none. */
    HOST_HISTORIES(12),
    /** The cluster parameter {@code placement}, locality tags and non-voting hosts, which 0.8.0 would not maintain. */
    HOST_PLACEMENT(12),
    /** A database stores the zones of its moved tenants. */
    TENANT_ZONES(12),

    /** A primary promises routers that no shard key changes for a while, and its successor keeps that promise. */
    KEY_PROMISES(12);

    /** The oldest version that this release reads. Data that names no version has this one. */
    public static final int FIRST = 1;
    /** The previous release's version, and the oldest that this release writes. Older data is raised to it. */
    public static final int FLOOR = 11;
    /** The release that has introduced {@link #FLOOR}. */
    public static final String FLOOR_RELEASE = "0.8.0";
    /** The newest version that this release reads and writes. */
    public static final int LATEST = 12;

    private final int since;

    DataFormat(int since) {
        this.since = since;
    }

    public int since() {
        return since;
    }

    public boolean isAllowedIn(int version) {
        return version >= since;
    }

    /** Throws IllegalOperation if a request needs this feature, and the version lacks it. */
    public void require(String request, int version) {
        if (!isAllowedIn(version)) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "%s needs data format %d. Upgrade every process, and run setFeatureCompatibilityVersion first.",
                    request, since);
        }
    }

    /** Throws IncompatibleServerVersion if another process supports or uses only a version below the floor. */
    public static void checkPeer(String peer, int version) {
        if (version < FLOOR) {
            throw ErrorCode.INCOMPATIBLE_SERVER_VERSION.because(
                    "This release needs data format %d, but %s has an older one. Upgrade the deployment to %s and run setFeatureCompatibilityVersion first, or stop every process and start each member of this release with --upgrade.",
                    FLOOR, peer, FLOOR_RELEASE);
        }
    }
}
