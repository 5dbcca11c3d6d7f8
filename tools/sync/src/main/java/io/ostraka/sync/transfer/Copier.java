package io.ostraka.sync.transfer;

import static io.ostraka.sync.client.Bsons.doc;

import com.mongodb.MongoException;
import io.ostraka.core.time.Clock;
import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.client.DocumentId;
import io.ostraka.sync.client.Failures;
import io.ostraka.sync.client.IdRange;
import io.ostraka.sync.state.CollectionState;
import io.ostraka.sync.state.RangeLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Copies collections in slices, between which the follower applies changes. The copy is no snapshot: the change stream
 * names whatever changes meanwhile. No cursor outlives its slice, so a stale document cannot overwrite an applied change.
 * Not thread-safe.
 */
@NullMarked
final class Copier {
    private static final Duration SLICE = Duration.ofSeconds(10);

    /** Lets a range advance even if its first batch takes the whole slice to arrive. */
    private static final int MIN_BYTES_PER_SLICE = 1 << 20;

    /** A range, and the part of it that has not been copied. */
    private record Work(Definition collection, RangeLog.Task task, IdRange rest) {}

    private final Sides sides;
    private final Runnable guard;
    private final List<Work> pending = new ArrayList<>();

    /** The number of pending ranges of each scheduled collection. */
    private final Map<String, Integer> scheduled = new HashMap<>();

    /** The collections that the next summary covers. */
    private final Set<String> reported = new HashSet<>();

    private @Nullable Progress progress;

    Copier(Sides sides, Runnable guard) {
        this.sides = sides;
        this.guard = guard;
    }

    /** Adds the unfinished ranges of a collection, unless it is already scheduled. */
    void schedule(CollectionState state, Definition collection) {
        if (scheduled.containsKey(state.namespace())) {
            return;
        }
        List<RangeLog.Task> tasks = collection.isFollowed()
                ? sides.store()
                        .copied()
                        .remaining(sides.source(), state.namespace(), state.generation(), !collection.isCapped())
                : List.of();
        tasks.forEach(task -> pending.add(new Work(collection, task, task.range())));
        scheduled.put(state.namespace(), tasks.size());
        reported.add(state.namespace());
        if (progress != null) {
            progress.expect(tasks);
        }
    }

    void cancel(String namespace) {
        if (scheduled.remove(namespace) != null) {
            pending.removeIf(work -> work.task().namespace().equals(namespace));
            reported.remove(namespace);
        }
    }

    boolean isCopying(String namespace) {
        return scheduled.getOrDefault(namespace, 0) > 0;
    }

    boolean isIdle() {
        return pending.isEmpty();
    }

    /** Copies pending ranges in parallel for about ten seconds. A capped collection is always copied whole. */
    void copySlice() {
        if (!pending.isEmpty()) {
            if (progress == null) {
                progress =
                        new Progress("Copying", pending.stream().map(Work::task).toList(), sides.output());
            }
            copySlice(progress);
        }
        if (pending.isEmpty()) {
            if (progress != null) {
                String subject =
                        reported.size() == 1 ? reported.iterator().next() : reported.size() + " collections and views";
                sides.output().result("Copied " + subject + ": " + progress.summary() + ".");
            }
            progress = null;
            reported.clear();
        }
    }

    private void copySlice(Progress shown) {
        long deadline = Clock.SYSTEM.nanos() + SLICE.toNanos();
        // Adjacent ranges are usually on one shard.
        pending.sort(Comparator.comparingInt(work -> Integer.reverse(work.task().index())));
        Queue<Work> unfinished = new ConcurrentLinkedQueue<>();
        sides.workers().forEach(pending, work -> {
            if (Clock.SYSTEM.nanos() - deadline >= 0) {
                unfinished.add(work);
                return;
            }
            copy(work, deadline, shown).ifPresentOrElse(unfinished::add, () -> {
                guard.run();
                sides.store().copied().finish(work.task());
            });
            sides.workers().progressed();
        });
        pending.clear();
        pending.addAll(unfinished);
        scheduled.replaceAll((_, _) -> 0);
        pending.forEach(work -> scheduled.merge(work.task().namespace(), 1, Integer::sum));
    }

    /** Returns the work that remains at the deadline. */
    private Optional<Work> copy(Work work, long deadline, Progress shown) {
        Definition collection = work.collection();
        if (collection.isCapped()) {
            copyCapped(collection, shown);
            return Optional.empty();
        }
        DocumentRefresher refresher = new DocumentRefresher(sides, collection, guard);
        InsertBuffer inserts = new InsertBuffer(sides.target(), collection, guard, (bytes, rejected) -> {
            // The follower or an interrupted copy has already written these documents.
            DocumentId.groups(rejected.keySet())
                    .forEach(ids -> sides.retries().add(collection.namespace(), refresher.refresh(ids)));
            shown.advance(bytes);
            sides.workers().throttle(bytes);
        });
        Optional<Work> rest = Optional.empty();
        try (Stream<RawBsonDocument> found = sides.source().scan(collection.namespace(), work.rest()::select)) {
            long bytes = 0;
            for (Iterator<RawBsonDocument> documents = found.iterator(); rest.isEmpty() && documents.hasNext(); ) {
                RawBsonDocument document = documents.next();
                if (bytes >= MIN_BYTES_PER_SLICE && Clock.SYSTEM.nanos() - deadline >= 0) {
                    IdRange remainder = new IdRange(
                            DocumentId.of(document).toDocument(), work.rest().max());
                    rest = Optional.of(new Work(collection, work.task(), remainder));
                } else {
                    inserts.add(document);
                    bytes += document.getByteLength();
                }
            }
        }
        inserts.flush();
        return rest;
    }

    private void copyCapped(Definition collection, Progress shown) {
        guard.run();
        sides.target().collection(collection.namespace()).deleteMany(doc());
        InsertBuffer inserts = new InsertBuffer(sides.target(), collection, guard, (bytes, rejected) -> {
            if (!rejected.isEmpty()) {
                throw new MongoException(Failures.WRITE_CONFLICT, InsertBuffer.describe(collection, rejected));
            }
            shown.advance(bytes);
            sides.workers().throttle(bytes);
        });
        try (Stream<RawBsonDocument> found =
                sides.source().scan(collection.namespace(), find -> find.hint(doc("$natural", 1)))) {
            found.forEach(inserts::add);
        }
        inserts.flush();
    }
}
