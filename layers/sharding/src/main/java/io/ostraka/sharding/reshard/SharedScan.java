package io.ostraka.sharding.reshard;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Signal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * Reads a donor's collection once for all recipients; see decision 76. Their requests drive the scan, which continues from the
 * earliest position that any of them needs, and queues each document for its recipient. Thread-safe.
 */
@NullMarked
final class SharedScan {
    /** The scan continues without a recipient that has requested nothing for this long. */
    static final long SILENCE_MILLIS = 30_000;

    /** The position before all records. */
    static final byte[] START = {};

    private static final int STEPS_PER_REQUEST = 8;
    private static final int RECORD_OVERHEAD_BYTES = 96;

    @FunctionalInterface
    interface Visitor {
        /** Receives a position, with its document unless that is skipped. Returns whether to continue. */
        boolean visit(byte[] position, Optional<RawDocument> document);
    }

    @FunctionalInterface
    interface Source {
        /** Visits ascending positions after the given one. Returns whether it reached the end. */
        boolean read(byte[] after, Visitor visitor);
    }

    @SuppressWarnings("ArrayRecordComponent")
    private record Queued(ShardId recipient, byte[] position, RawDocument document) {
        long bytes() {
            return (long) RECORD_OVERHEAD_BYTES + position.length + document.size();
        }
    }

    /** All of a recipient's documents after {@code sent}, up to and including {@code scanned}. */
    private final class Backlog {
        final Deque<Queued> documents = new ArrayDeque<>();
        byte[] sent;
        byte[] scanned;
        long bytes;
        boolean complete;
        Deadline expiry = Deadline.in(clock, SILENCE_MILLIS);

        Backlog(byte[] position) {
            sent = position;
            scanned = position;
        }

        boolean lacks(byte[] position) {
            return !complete && Arrays.compareUnsigned(scanned, position) < 0;
        }

        /** Returns whether the batch has room for more. */
        boolean drainTo(Visitor batch) {
            while (!documents.isEmpty()) {
                Queued next = documents.removeFirst();
                bytes -= next.bytes();
                sent = next.position();
                if (!batch.visit(sent, Optional.of(next.document()))) {
                    return false;
                }
            }
            boolean advanced = !Arrays.equals(sent, scanned);
            sent = scanned;
            return !advanced || batch.visit(sent, Optional.empty());
        }
    }

    /** Collects one read, so that its failure changes no backlog. */
    private final class Step implements Visitor {
        final List<Queued> documents = new ArrayList<>();
        byte[] last = START;
        long bytes;

        @Override
        public boolean visit(byte[] position, Optional<RawDocument> document) {
            last = position;
            if (document.isPresent()) {
                documents.add(new Queued(router.apply(document.get()), position, document.get()));
                bytes += documents.getLast().bytes();
            }
            return bytes < stepBytes;
        }
    }

    private final Function<RawDocument, ShardId> router;
    private final long stepBytes;
    private final long windowBytes;
    private final Clock clock;
    private final ReentrantLock lock = new ReentrantLock();
    private final Signal changed = new Signal();
    private final Map<ShardId, Backlog> backlogs = new HashMap<>();

    /** Until the first request, the recipients that are assumed to be at its position. */
    private final Set<ShardId> expected;

    /** Creates a scan that reads {@code stepBytes} at a time while less than {@code windowBytes} is queued. */
    SharedScan(
            Collection<ShardId> recipients,
            Function<RawDocument, ShardId> router,
            long stepBytes,
            long windowBytes,
            Clock clock) {
        this.router = router;
        this.stepBytes = stepBytes;
        this.windowBytes = windowBytes;
        this.clock = clock;
        expected = new HashSet<>(recipients);
    }

    /** Waits, until the deadline at most, while the recipient has nothing queued and the others fill the window. */
    void awaitTurn(ShardId recipient, byte[] after, Deadline deadline, Operation operation) {
        var _ = operation.await(
                changed,
                () -> locked(() -> {
                    Backlog backlog = backlogAt(recipient, after);
                    return backlog.complete || backlog.bytes > 0 || hasRoom();
                }),
                deadline);
    }

    /** Fills a batch with the recipient's next documents, which may be none. Returns whether they are its last. */
    boolean fill(ShardId recipient, byte[] after, Source source, Visitor batch) {
        try {
            return locked(() -> {
                Backlog backlog = backlogAt(recipient, after);
                for (int steps = 0;
                        backlog.drainTo(batch) && !backlog.complete && steps < STEPS_PER_REQUEST && hasRoom();
                        steps++) {
                    step(source);
                }
                return backlog.complete && backlog.documents.isEmpty();
            });
        } finally {
            changed.signalAll();
        }
    }

    /** Stops queuing for a recipient, which may have finished its clone under an earlier primary. */
    void remove(ShardId recipient) {
        if (locked(() -> expected.remove(recipient) || backlogs.remove(recipient) != null)) {
            changed.signalAll();
        }
    }

    private Backlog backlogAt(ShardId recipient, byte[] position) {
        expected.forEach(each -> backlogs.put(each, new Backlog(position)));
        expected.clear();
        backlogs.values().removeIf(each -> each.expiry.hasPassed());
        Backlog backlog = backlogs.get(recipient);
        if (backlog == null || !Arrays.equals(backlog.sent, position)) {
            backlog = new Backlog(position);
            backlogs.put(recipient, backlog);
        }
        backlog.expiry = Deadline.in(clock, SILENCE_MILLIS);
        return backlog;
    }

    private boolean hasRoom() {
        return backlogs.values().stream().mapToLong(backlog -> backlog.bytes).sum() < windowBytes;
    }

    private void step(Source source) {
        byte[] from = backlogs.values().stream()
                .filter(backlog -> !backlog.complete)
                .map(backlog -> backlog.scanned)
                .min(Arrays::compareUnsigned)
                .orElseThrow();
        Step step = new Step();
        boolean ended = source.read(from, step);
        for (Queued each : step.documents) {
            Backlog backlog = backlogs.get(each.recipient());
            if (backlog != null && backlog.lacks(each.position())) {
                backlog.documents.add(each);
                backlog.bytes += each.bytes();
            }
        }
        for (Backlog backlog : backlogs.values()) {
            if (backlog.lacks(step.last)) {
                backlog.scanned = step.last;
            }
            backlog.complete |= ended;
        }
    }

    private boolean locked(BooleanSupplier work) {
        lock.lock();
        try {
            return work.getAsBoolean();
        } finally {
            lock.unlock();
        }
    }
}
