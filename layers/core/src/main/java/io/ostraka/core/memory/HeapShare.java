package io.ostraka.core.memory;

import io.ostraka.core.Allowed;
import org.jspecify.annotations.NullMarked;

/**
 * Every limit that grows with the Java heap, as a fraction of it. A user of a share may add a minimum or a maximum in bytes. The
 * shares are upper limits for the whole JVM, and reserve nothing. A structure that each member has uses {@link #perMember}.
 */
@NullMarked
@Allowed("the one place that reads the size of the heap")
public enum HeapShare {
    /** The {@link MemoryPool}, which holds requests, cursors and transactions. */
    POOL(Kind.POOL, 2),

    PLAN_CACHE(Kind.CACHE, 32),
    REGULAR_EXPRESSIONS(Kind.CACHE, 32),
    COMPILED_DEFINITIONS(Kind.CACHE, 8),
    PROFILER_ENTRIES(Kind.CACHE, 16),
    RAFT_LOG_ENTRIES(Kind.CACHE, 16),
    COLLECTION_USAGE(Kind.CACHE, 32),
    ROUTING_TABLES(Kind.CACHE, 32),
    PAST_PLACEMENTS(Kind.CACHE, 128),
    ROUTED_TRANSACTIONS(Kind.CACHE, 32),
    RECORD_CACHE_INDEX(Kind.CACHE, 32),
    TIME_SERIES_BLOCKS(Kind.CACHE, 32),

    /** Views, validators and index definitions. */
    DEFINITIONS(Kind.PEAK, 4),
    INDEX_FILTERS(Kind.PEAK, 32),
    PROFILER_FILTERS(Kind.PEAK, 32),
    QUEUED_PROPOSALS(Kind.PEAK, 4),
    RAFT_LOG_INDEX(Kind.PEAK, 10),
    UNAUTHENTICATED_CONNECTIONS(Kind.PEAK, 2),

    PLAN_CANDIDATES(Kind.OPERATION, 32),
    DOCUMENT_INDEX_KEYS(Kind.OPERATION, 8),
    WILDCARD_PATHS(Kind.OPERATION, 8),
    WRITE_INDEX_KEYS(Kind.OPERATION, 4),
    WRITE_ERRORS(Kind.OPERATION, 4),
    TRANSACTION(Kind.OPERATION, 12),
    UNDO_RECORDS(Kind.OPERATION, 8),
    INDEX_BUILD_SORT(Kind.OPERATION, 128),
    /** Takes the place of {@link #INDEX_BUILD_SORT} in a small heap. */
    SMALL_INDEX_BUILD_SORT(Kind.OPERATION, 32),
    /** The documents that all reshardings of a recipient sort in memory. */
    RESHARDING_SORT(Kind.OPERATION, 16),
    SEARCH_GRAPH_MERGE(Kind.OPERATION, 10),

    /** The backup tool's segments of redo logs: one that it fetches ahead, and all that it uploads. */
    BACKUP_PREFETCH(Kind.OPERATION, 64),
    BACKUP_UPLOADS(Kind.CONCURRENCY, 3),
    STARTED_REQUESTS(Kind.CONCURRENCY, 1),
    SCAN_THREADS(Kind.CONCURRENCY, 1),
    MIGRATIONS(Kind.CONCURRENCY, 1);

    /** When a share is used, which decides whether it adds to the others. */
    public enum Kind {
        POOL,
        /** Fills in ordinary use, and then evicts. The caches and the pool fit in the heap together. */
        CACHE,
        /** Fills only in an unusual state, and then rejects or delays work. */
        PEAK,
        /** Limits one operation. */
        OPERATION,
        /** Is divided by the needs of one task, which gives the number of tasks that may run. */
        CONCURRENCY
    }

    /** The largest size of this JVM's heap. */
    public static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

    /** The launchers set this property from {@code OSTRAKA_MEMORY}. */
    public static final String MEMORY_PROPERTY = "ostraka.memoryMegabytes";

    /** The heap in which one member's limits of a fixed size fit. */
    private static final long MEMBER_HEAP_BYTES = 512 << 20;

    private final Kind kind;
    private final int divisor;

    HeapShare(Kind kind, int divisor) {
        this.kind = kind;
        this.divisor = divisor;
    }

    public Kind kind() {
        return kind;
    }

    public long bytes() {
        return HEAP_BYTES / divisor;
    }

    /** Returns the part of one of the members that are open now. */
    public long perMember() {
        return bytes() / SharedJvm.members();
    }

    /** Reduces a member's limit of a fixed size while several members have less than 512 MB of the heap each. */
    public static long scaled(long limit) {
        int members = SharedJvm.members();
        return limit * Math.clamp(HEAP_BYTES / MEMBER_HEAP_BYTES, 1, members) / members;
    }
}
