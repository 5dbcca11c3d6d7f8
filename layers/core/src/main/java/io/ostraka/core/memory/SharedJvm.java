package io.ostraka.core.memory;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Counts the members and routers that are open in this JVM, which share its heap, threads, file descriptors and disk. The
 * counts change at run time, so callers compute a limit when they enforce it. Thread-safe.
 */
@NullMarked
public final class SharedJvm {
    /** A smaller log would not let a member catch up after a restart. */
    private static final long MIN_LOG_BYTES = 128 << 20;

    private static final Set<Object> MEMBERS = ConcurrentHashMap.newKeySet();
    private static final Set<Object> ROUTERS = ConcurrentHashMap.newKeySet();

    private SharedJvm() {}

    public static void addMember(Object member) {
        MEMBERS.add(member);
    }

    public static void addRouter(Object router) {
        ROUTERS.add(router);
    }

    /** Removes a member or a router. Idempotent. */
    public static void remove(Object server) {
        MEMBERS.remove(server);
        ROUTERS.remove(server);
    }

    /** Returns the number of open members, and at least 1. */
    public static int members() {
        return Math.max(1, MEMBERS.size());
    }

    /** Returns the number of open members and routers, and at least 1. */
    public static int servers() {
        return Math.max(1, MEMBERS.size() + ROUTERS.size());
    }

    static boolean hasRouterAndMember() {
        return !ROUTERS.isEmpty() && !MEMBERS.isEmpty();
    }

    /** Returns one member's part of the disk space for a kind of log, such as the oplog. */
    public static long logShare(long totalBytes) {
        return Math.max(Math.min(totalBytes, MIN_LOG_BYTES), totalBytes / members());
    }
}
