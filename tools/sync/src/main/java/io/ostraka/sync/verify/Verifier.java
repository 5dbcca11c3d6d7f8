package io.ostraka.sync.verify;

import io.ostraka.sync.catalog.Catalog;
import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.catalog.SchemaDiff;
import io.ostraka.sync.catalog.Scope;
import io.ostraka.sync.client.DocumentId;
import io.ostraka.sync.client.SyncException;
import io.ostraka.sync.state.CollectionState;
import io.ostraka.sync.state.RangeLog;
import io.ostraka.sync.transfer.Progress;
import io.ostraka.sync.transfer.Sides;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** One pass that compares both sides and prints the differences. It skips the ranges recorded as equal. */
@NullMarked
public final class Verifier {
    private static final int RANGES_PER_CHECKPOINT = 32;
    private static final int MAX_SUSPECT_BYTES_PER_RANGE = 1 << 20;
    private static final int SUSPECT_OVERHEAD_BYTES = 150;
    private static final int MAX_PRINTED = 1_000;

    private final Sides sides;
    private final Scope scope;
    private final Rechecker rechecker;
    private final boolean repair;
    private final AtomicLong compared = new AtomicLong();
    private final AtomicLong differences = new AtomicLong();

    /** With {@code repair}, the documents that differ are queued for the follower. */
    public Verifier(Sides sides, Scope scope, CatchUp catchUp, boolean repair) {
        this.sides = sides;
        this.scope = scope;
        this.repair = repair;
        rechecker = new Rechecker(sides, scope, catchUp);
    }

    public long compared() {
        return compared.get();
    }

    public long differences() {
        return differences.get();
    }

    /** Compares options and indexes. A following target has its expiry and capped limits suspended. */
    public void compareDefinitions(boolean following) {
        report(rechecker.confirm(
                definitions(_ -> true, following).keySet(),
                suspects -> definitions(
                        namespace -> suspects.contains(new Rechecker.Subject(namespace, Optional.empty())),
                        following)));
    }

    /** Compares a collection that has no {@code _id} index or no change stream by one hash. */
    public void compareWhole(String namespace) {
        Contents source = Contents.read(sides.source(), namespace);
        Contents target = Contents.read(sides.target(), namespace);
        compared.addAndGet(source.count());
        if (!source.matches(target)) {
            report(Map.of(
                    new Rechecker.Subject(namespace, Optional.empty()),
                    "has different documents: " + source.count() + " on the source, " + target.count()
                            + " on the target"));
        }
    }

    /** Compares the target with the documents that {@code copy} has read. The source may have expired some since. */
    public void compareCopy(String namespace, Consumer<Consumer<RawBsonDocument>> copy) {
        Contents read = new Contents();
        copy.accept(read::add);
        if (!read.matches(Contents.read(sides.target(), namespace))) {
            throw new SyncException(namespace + " differs on the target after its copy.");
        }
        sides.output().result("Copied and verified " + namespace + ": " + read.count() + " documents.");
    }

    public void compareDocuments(Collection<Definition> collections) {
        Map<String, CollectionState> states = sides.store().collections();
        List<RangeLog.Task> tasks = collections.stream()
                .filter(Definition::isFollowed)
                .map(Definition::namespace)
                .flatMap(namespace -> sides
                        .store()
                        .verified()
                        .remaining(
                                sides.source(),
                                namespace,
                                Optional.ofNullable(states.get(namespace))
                                        .map(CollectionState::generation)
                                        .orElse(""),
                                true)
                        .stream())
                .toList();
        Progress progress = new Progress("Verifying", tasks, sides.output());
        tasks.stream()
                .gather(Gatherers.windowFixed(RANGES_PER_CHECKPOINT))
                .forEach(group -> compareRanges(group, progress));
    }

    /** Rechecks the suspects of several ranges together, because each recheck waits for the follower. */
    private void compareRanges(List<RangeLog.Task> tasks, Progress progress) {
        long before = differences.get();
        Map<Rechecker.Subject, RangeLog.Task> remaining = new ConcurrentHashMap<>();
        sides.workers().forEach(tasks, task -> {
            Map<Rechecker.Subject, RangeLog.Task> suspects = new HashMap<>();
            AtomicLong bytes = new AtomicLong();
            compared.addAndGet(new RangeComparer(sides, task, progress, id -> {
                        suspects.put(new Rechecker.Subject(task.namespace(), Optional.of(id)), task);
                        if (bytes.addAndGet(id.size() + SUSPECT_OVERHEAD_BYTES) > MAX_SUSPECT_BYTES_PER_RANGE) {
                            report(rechecker.confirmDocuments(suspects));
                            suspects.clear();
                            bytes.set(0);
                        }
                    })
                    .compare());
            remaining.putAll(suspects);
        });
        report(rechecker.confirmDocuments(remaining));
        if (differences.get() == before) {
            tasks.forEach(sides.store().verified()::finish);
            sides.workers().progressed();
        }
    }

    private Map<Rechecker.Subject, String> definitions(Predicate<String> selected, boolean following) {
        Map<String, Definition> actual = Catalog.read(sides.target(), selected.and(scope::includes));
        Map<Rechecker.Subject, String> different = new HashMap<>();
        scope.wanted(sides.source(), sides.target(), selected).forEach((namespace, wanted) -> {
            Definition found = actual.remove(namespace);
            List<String> lines = found == null
                    ? List.of("is missing on the target")
                    : new SchemaDiff(following ? wanted.suspended() : wanted, found).describe();
            if (!lines.isEmpty()) {
                different.put(new Rechecker.Subject(namespace, Optional.empty()), String.join("; ", lines));
            }
        });
        scope.ownOfTarget().forEach(actual::remove);
        actual.keySet()
                .forEach(namespace ->
                        different.put(new Rechecker.Subject(namespace, Optional.empty()), "exists only on the target"));
        return different;
    }

    private void report(Map<Rechecker.Subject, String> different) {
        Map<String, Map<DocumentId, String>> byNamespace = new HashMap<>();
        different.forEach((subject, reason) -> {
            long number = differences.incrementAndGet();
            if (number <= MAX_PRINTED) {
                sides.output().result(subject + " " + reason);
            } else if (number == MAX_PRINTED + 1) {
                sides.output().result("Further differences are only counted.");
            }
            subject.id()
                    .ifPresent(id -> byNamespace
                            .computeIfAbsent(subject.namespace(), _ -> new HashMap<>())
                            .put(id, reason));
        });
        if (repair) {
            byNamespace.forEach(sides.retries()::add);
        }
    }
}
