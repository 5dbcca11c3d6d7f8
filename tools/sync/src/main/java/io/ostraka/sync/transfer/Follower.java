package io.ostraka.sync.transfer;

import io.ostraka.core.time.Clock;
import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.catalog.Scope;
import io.ostraka.sync.client.DocumentId;
import io.ostraka.sync.state.IdCipher;
import io.ostraka.sync.state.Job;
import io.ostraka.sync.state.Lease;
import io.ostraka.sync.state.Position;
import io.ostraka.sync.state.RetryQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Keeps the target current. After any error, the next step resumes from the stored state. Thread-safe. */
@NullMarked
public final class Follower implements AutoCloseable {
    /** Zone changes, and some DDL operations of Ostraka, have no change event. */
    private static final Duration CATALOG_INTERVAL = Duration.ofSeconds(30);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private record Session(ChangeFeed feed, Reconciler reconciler) {}

    private final Sides sides;
    private final Scope scope;
    private final Lease lease;
    private final Runnable guard;
    private final IndexBuilds builds;
    private final IdCipher cipher;
    private @Nullable Session session;
    private Optional<Position> complete;
    private boolean settled;
    private Position position;
    private long catalogDueNanos;
    private long retriesDueNanos;
    private long applied;

    /** Creates a follower that runs {@code guard} before each write. */
    public Follower(Sides sides, Job job, Lease lease, Runnable guard) {
        this.sides = sides;
        this.lease = lease;
        this.guard = guard;
        cipher = new IdCipher(sides.source());
        scope = job.scope();
        position = job.position();
        complete = job.completePosition();
        builds = new IndexBuilds(sides.workers().threads());
    }

    public synchronized Position position() {
        return position;
    }

    /** Returns whether the last step left no copy or index build unfinished, so that the target is current up to the position. */
    public synchronized boolean isSettled() {
        return settled;
    }

    /** Makes the next step retry all queued documents and examine all collections. */
    public synchronized void expedite() {
        catalogDueNanos = Clock.SYSTEM.nanos();
        retriesDueNanos = catalogDueNanos;
    }

    /** Applies one batch of events and stores the position after it. If the stream has no backlog, it also continues the copy. */
    public synchronized Changes step() {
        try {
            settled = false;
            guard.run();
            if (session == null) {
                Reconciler reconciler = new Reconciler(sides, scope, builds, guard);
                session = new Session(new ChangeFeed(sides.source(), scope, position), reconciler);
                expedite();
            }
            return advance(session.feed(), session.reconciler());
        } catch (RuntimeException e) {
            endSession();
            throw e;
        }
    }

    private Changes advance(ChangeFeed feed, Reconciler reconciler) {
        Changes changes = feed.next();
        // Later reads of the source now include these events.
        sides.source().now();
        boolean built = reconciler.collectBuilds();
        long catalogStart = Clock.SYSTEM.nanos();
        boolean all = catalogStart - catalogDueNanos >= 0;
        reconciler.apply(changes, feed.position().time(), all);
        if (all) {
            catalogDueNanos = nextRun(catalogStart, CATALOG_INTERVAL);
        }
        refresh(changes, reconciler);
        long start = Clock.SYSTEM.nanos();
        if (built || start - retriesDueNanos >= 0) {
            retryQueued(reconciler);
            retriesDueNanos = nextRun(start, RETRY_INTERVAL);
        }
        reconciler.apply(new Changes(), feed.position().time(), false);
        if (!feed.hasBacklog()) {
            reconciler.continueCopy();
        }
        checkpoint(feed.position(), reconciler.isComplete());
        applied += changes.count();
        if (!reconciler.isCopying() || feed.hasBacklog()) {
            sides.output().status(this::status);
        }
        return changes;
    }

    /** Lets periodic work take at most a fifth of the time. */
    private static long nextRun(long startNanos, Duration interval) {
        return startNanos + Math.max(interval.toNanos(), 5 * (Clock.SYSTEM.nanos() - startNanos));
    }

    private void checkpoint(Position reached, boolean finished) {
        if (reached.token().isEmpty()) {
            return;
        }
        Optional<Position> covered = finished ? Optional.of(reached) : complete;
        if (!reached.equals(position) || !covered.equals(complete)) {
            UnaryOperator<Position> encoding = cipher.forPositions(sides.target());
            lease.checkpoint(encoding.apply(reached), covered.map(encoding));
            position = reached;
            complete = covered;
            sides.workers().progressed();
        }
        settled = finished;
    }

    private void refresh(Changes changes, Reconciler reconciler) {
        List<Runnable> tasks = new ArrayList<>();
        Set<String> stale = ConcurrentHashMap.newKeySet();
        for (String namespace : changes.written()) {
            reconciler.definition(namespace).filter(Definition::isFollowed).ifPresent(collection -> {
                Map<DocumentId, Boolean> touched = changes.documentsOf(namespace);
                List<List<DocumentId>> groups = DocumentId.groups(touched.keySet());
                DocumentRefresher refresher = new DocumentRefresher(sides, collection, guard);
                if (collection.isCapped()) {
                    tasks.add(() -> {
                        // A pending copy includes these changes, in their order.
                        if (!reconciler.isCopying(namespace)
                                && !groups.stream()
                                        .allMatch(ids ->
                                                refresher.refreshCapped(ids, id -> touched.getOrDefault(id, false)))) {
                            stale.add(namespace);
                        }
                    });
                } else {
                    groups.forEach(ids -> tasks.add(() -> sides.retries().add(namespace, refresher.refresh(ids))));
                }
            });
        }
        sides.workers().forEach(tasks, Runnable::run);
        stale.forEach(reconciler::invalidate);
    }

    private void retryQueued(Reconciler reconciler) {
        RetryQueue queue = sides.retries();
        for (List<RetryQueue.Entry> page = queue.page(Optional.empty());
                !page.isEmpty();
                page = queue.page(Optional.of(page.getLast()))) {
            page.stream()
                    .collect(Collectors.groupingBy(RetryQueue.Entry::namespace))
                    .forEach((namespace, entries) -> {
                        Map<DocumentId, String> failed = new HashMap<>();
                        reconciler
                                .definition(namespace)
                                .filter(Definition::isFollowed)
                                .ifPresent(collection -> {
                                    if (collection.isCapped()) {
                                        reconciler.invalidate(namespace);
                                    } else {
                                        DocumentRefresher refresher = new DocumentRefresher(sides, collection, guard);
                                        DocumentId.groups(entries.stream()
                                                        .map(RetryQueue.Entry::id)
                                                        .toList())
                                                .forEach(ids -> failed.putAll(refresher.refresh(ids)));
                                    }
                                });
                        guard.run();
                        queue.add(namespace, failed);
                        queue.remove(entries.stream()
                                .filter(entry -> !failed.containsKey(entry.id()))
                                .toList());
                    });
        }
    }

    private String status() {
        return "Following: " + applied + " changes applied, lag "
                + Math.max(0, sides.source().now().getTime() - position.time().getTime()) + " s"
                + builds.namespaces().stream()
                        .findFirst()
                        .map(namespace -> "; building indexes of " + namespace)
                        .orElse("")
                + sides.retries().page(Optional.empty()).stream()
                        .findFirst()
                        .map(entry -> "; retrying " + entry)
                        .orElse("");
    }

    /** Waits for running index builds. */
    @Override
    public synchronized void close() {
        try (builds) {
            endSession();
        }
    }

    private void endSession() {
        Session ended = session;
        session = null;
        if (ended != null) {
            ended.feed().close();
        }
    }
}
