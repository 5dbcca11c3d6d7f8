package io.ostraka.core.memory;

import io.ostraka.core.time.Bell;
import io.ostraka.core.time.Clock;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Accounts for the heap held by work in progress. Each {@link Use} has a share of the budget, and all uses together stay
 * within its capacity. Thread-safe.
 *
 * <p>The oldest reservation of each use may exceed the limits when it {@linkplain Reservation#growTo waits}. This admits
 * a request larger than its share and prevents deadlock between reservations, including those of a router and a shard in
 * one JVM.
 */
@NullMarked
public final class MemoryBudget {
    /** Half of this JVM's heap. All members and routers in the JVM share it, because they share the heap. */
    public static final MemoryBudget HEAP =
            new MemoryBudget(Runtime.getRuntime().maxMemory() / 2);

    private static final long SMALL_BYTES = 256 << 10;
    private static final long INTERRUPT_CHECK_NANOS = 50_000_000;

    /** Longer queues poll less often, so that polling takes a bounded amount of CPU time. */
    private static final int WAITERS_PER_INTERVAL = 200;

    private static final long STALLED_NANOS = 2_000_000_000;

    /** A reservation takes at most this fraction of the free overflow, which always leaves room for smaller ones. */
    private static final int OVERFLOW_DIVISOR = 4;

    /** The uses that a short request needs and that long queries can fill. */
    private static final Set<Use> OVERFLOWING = Set.of(
            Use.CLIENT_REQUESTS, Use.CLUSTER_REQUESTS, Use.PARSED, Use.PARSED_CLUSTER, Use.DOCUMENTS, Use.REPLIES);

    /** The uses that fail instead of waiting. Queued work can keep the budget full, so they may overdraw it. */
    private static final Set<Use> OVERDRAWING = Set.of(Use.OPERATORS, Use.RETAINED);

    private static final int OVERDRAFT_PERCENT = 10;

    /** The purpose of a reservation, with its maximum percentage of the budget. */
    public enum Use {
        /** Client requests, including the proposals built from them. */
        CLIENT_REQUESTS("clientRequests", 25),
        /** Requests from routers and other members. */
        CLUSTER_REQUESTS("clusterRequests", 25),
        /** Requests of connections that have not logged in. */
        UNAUTHENTICATED("unauthenticatedRequests", 10),
        /** The filters, pipelines and plans built from client requests. */
        PARSED("parsedRequests", 60),
        /** The filters, pipelines and plans built from the requests of routers. */
        PARSED_CLUSTER("parsedClusterRequests", 60),
        /** Large documents read from storage, including the replies and proposals built from them. */
        DOCUMENTS("documents", 50),
        /** Large documents that lock holders read while {@link #DOCUMENTS} is full. Its holders can be waiting for them. */
        LOCK_HOLDERS("lockHolderDocuments", 25),
        /** Large documents read under a collection lock after a long wait. Their readers can wait for {@link #LOCK_HOLDERS}. */
        STALLED_WRITERS("stalledWriterDocuments", 10),
        /** Smaller requests, documents and replies whose own share is full. It is additional to the capacity. */
        OVERFLOW("overflow", 10),
        /** Waiting requests, while the server checks whether they belong to a transaction. It is additional to the capacity. */
        READ_AHEAD("readAheadRequests", 10),
        /** Cursor batches being built, and replies received from other processes. */
        REPLIES("replies", 50),
        /** Large documents decoded into objects while an update is evaluated. */
        DECODED("decodedDocuments", 50),
        /** Global index entries that a router is writing. */
        INDEX_ENTRIES("globalIndexEntries", 25),
        /** Prepared transactions that are read back to commit or abort. Any other use can be waiting for one. */
        PREPARED("preparedTransactions", 25),
        /** The collections that snapshot reads see in an earlier state. */
        PAST_CATALOGS("pastCatalogs", 25),
        /** Sorts, groups and other query operators. */
        OPERATORS("operators", 60),
        /** Cursors and transactions, which hold memory between requests. */
        RETAINED("cursorsAndTransactions", 50);

        private final String label;
        private final int percent;

        Use(String label, int percent) {
            this.label = label;
            this.percent = percent;
        }

        /** The field name in {@code serverStatus}. */
        public String label() {
            return label;
        }
    }

    private static final class Share {
        final SequencedSet<Reservation> holders = new LinkedHashSet<>();
        final SequencedSet<Reservation> waiters = new LinkedHashSet<>();
        long bytes;

        /** The one holder that has bypassed the queue and the limit. */
        @Nullable
        Reservation bypassing;
    }

    private final long capacity;
    private final Map<Use, Share> shares = new EnumMap<>(Use.class);
    private final Bell released = new Bell();
    private long total;
    private long totalOverdraft;

    public MemoryBudget(long capacity) {
        this.capacity = capacity;
    }

    public long capacity() {
        return capacity;
    }

    /** The size of each cache that requests can fill. Caches evict instead of reserving, and lie outside the budget. */
    public long cacheBytes() {
        return capacity / 16;
    }

    /** The most that decoded values may take, even for the oldest operation: three quarters of the heap. */
    long maxDecodedBytes() {
        return capacity * 3 / 2;
    }

    public long limit(Use use) {
        return capacity * use.percent / 100;
    }

    public synchronized long reserved(Use use) {
        return share(use).bytes;
    }

    public synchronized int waiting(Use use) {
        return share(use).waiters.size();
    }

    /** Creates an empty reservation. The caller must close it. */
    public Reservation open(Use use) {
        return new Reservation(use);
    }

    private Share share(Use use) {
        return shares.computeIfAbsent(use, _ -> new Share());
    }

    /** The bytes reserved by one holder. It can grow again after it was closed. */
    public final class Reservation implements AutoCloseable {
        private final Use use;
        private volatile long bytes;

        /** The share that holds the bytes: that of {@link #use}, or the overflow. */
        private Use charged;

        /** When a waiter first found this reservation to be the oldest of its share, or 0. */
        private long blockingSince;

        /** The part of {@link #bytes} that was granted beyond the capacity. */
        private long overdraft;

        private Reservation(Use use) {
            this.use = use;
            charged = use;
        }

        public long bytes() {
            return bytes;
        }

        /** Grows to {@code size} bytes if they fit the limits or the overdraft now and no other reservation is waiting. */
        public boolean tryGrowTo(long size) {
            if (size <= bytes) {
                return true;
            }
            synchronized (MemoryBudget.this) {
                boolean granted = share(use).waiters.isEmpty() && (fits(size) || tryOverdraw(size));
                if (granted) {
                    resize(Math.max(size, bytes));
                }
                return granted;
            }
        }

        /**
         * Grows to {@code size} bytes without waiting. A small reservation needs room only in its own share, so that a burst
         * of large requests does not fail it.
         */
        public boolean tryGrowWithinShare(long size) {
            synchronized (MemoryBudget.this) {
                long others = share(use).bytes - bytesIn(use);
                boolean granted = size <= bytes
                        || others == 0
                        || fits(size)
                        || (size <= SMALL_BYTES && others + size <= limit(use))
                        || tryOverdraw(size);
                if (granted) {
                    resize(Math.max(size, bytes));
                }
                return granted;
            }
        }

        /**
         * Grows to {@code size} bytes, waiting in arrival order unless they fit in the overflow.
         *
         * @param interruption polled while waiting; throws to end the wait
         * @return false if the timeout elapsed or the thread was interrupted
         */
        public boolean growTo(long size, Clock clock, long timeoutNanos, Runnable interruption) {
            return growUnless(() -> false, size, clock, timeoutNanos, interruption);
        }

        /** Waits like {@link #growTo}, but returns true without growing once the polled alternative succeeds. */
        boolean growUnless(
                BooleanSupplier alternative, long size, Clock clock, long timeoutNanos, Runnable interruption) {
            if (tryGrowTo(size)) {
                return true;
            }
            long start = clock.nanos();
            try {
                while (!released.await(() -> growInTurn(size), clock, Math.min(timeoutNanos, pollNanos()))) {
                    interruption.run();
                    if (alternative.getAsBoolean()) {
                        return true;
                    }
                    if (clock.nanos() - start >= timeoutNanos) {
                        return false;
                    }
                }
                return true;
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
            } finally {
                synchronized (MemoryBudget.this) {
                    share(use).waiters.remove(this);
                }
                released.ring();
            }
        }

        /** Whether the oldest holder of this share has kept others waiting for two seconds. Waiters poll this. */
        public boolean isStalled(Clock clock) {
            long now = clock.nanos();
            synchronized (MemoryBudget.this) {
                if (share(use).holders.isEmpty()) {
                    return false;
                }
                Reservation oldest = share(use).holders.getFirst();
                if (oldest.blockingSince == 0) {
                    oldest.blockingSince = now | 1;
                }
                return now - oldest.blockingSince >= STALLED_NANOS;
            }
        }

        /**
         * Grows past the queue and the limit of the share, for work that its holders may be waiting for. One reservation of each
         * share can do so at a time, up to a quarter beyond the capacity.
         */
        public boolean tryBypass(long size) {
            synchronized (MemoryBudget.this) {
                boolean granted = share(use).bypassing == null && total + size <= capacity + capacity / 4;
                if (granted) {
                    resize(Math.max(size, bytes));
                    share(use).bypassing = this;
                }
                return granted;
            }
        }

        private long pollNanos() {
            return INTERRUPT_CHECK_NANOS * (1 + waiting(use) / WAITERS_PER_INTERVAL);
        }

        private boolean growInTurn(long size) {
            synchronized (MemoryBudget.this) {
                Share share = share(use);
                share.waiters.add(this);
                // Holders skip the queue: they release memory only by finishing.
                boolean next = bytesIn(use) > 0 || equals(share.waiters.getFirst());
                boolean oldest = share.holders.isEmpty() || equals(share.holders.getFirst());
                boolean granted = next && (oldest || fits(size));
                if (granted) {
                    resize(Math.max(size, bytes));
                }
                return granted || tryOverflow(Math.max(size, bytes));
            }
        }

        private boolean tryOverflow(long size) {
            long free = limit(Use.OVERFLOW) - share(Use.OVERFLOW).bytes + bytesIn(Use.OVERFLOW);
            // A holder keeps its place in its own share, where it may become the oldest.
            boolean granted = OVERFLOWING.contains(use) && bytesIn(use) == 0 && size <= free / OVERFLOW_DIVISOR;
            if (granted) {
                resize(Use.OVERFLOW, size);
            }
            return granted;
        }

        private boolean tryOverdraw(long size) {
            long more = size - bytes;
            long free = capacity * OVERDRAFT_PERCENT / 100 - totalOverdraft + overdraft;
            boolean granted = OVERDRAWING.contains(use)
                    && more > 0
                    && share(use).bytes + more <= limit(use)
                    && size <= free / OVERFLOW_DIVISOR;
            if (granted) {
                setOverdraft(overdraft + more);
            }
            return granted;
        }

        private void setOverdraft(long size) {
            totalOverdraft += size - overdraft;
            overdraft = size;
        }

        private long bytesIn(Use share) {
            return charged == share ? bytes : 0;
        }

        private boolean fits(long size) {
            long more = size - bytesIn(use);
            return share(use).bytes + more <= limit(use) && total + more <= capacity;
        }

        private void resize(long size) {
            resize(use, size);
        }

        private void resize(Use target, long size) {
            if (target != charged) {
                resize(charged, 0);
                charged = target;
            }
            Share share = share(target);
            share.bytes += size - bytes;
            total += target == Use.OVERFLOW || target == Use.READ_AHEAD ? 0 : size - bytes;
            setOverdraft(Math.min(overdraft, size));
            bytes = size;
            if (size == 0) {
                share.holders.remove(this);
                blockingSince = 0;
                if (equals(share.bypassing)) {
                    share.bypassing = null;
                }
            } else {
                share.holders.add(this);
            }
        }

        /** Whether this reservation holds memory while another of the same use waits. */
        public boolean isContended() {
            return bytes > 0 && waiting(use) > 0;
        }

        /** Releases everything above {@code size} bytes. */
        public void shrinkTo(long size) {
            if (size < bytes) {
                synchronized (MemoryBudget.this) {
                    resize(charged, Math.min(size, bytes));
                }
                released.ring();
            }
        }

        @Override
        public void close() {
            shrinkTo(0);
        }
    }
}
