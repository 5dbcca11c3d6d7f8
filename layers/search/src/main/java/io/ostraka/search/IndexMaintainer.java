package io.ostraka.search;

import io.ostraka.core.file.Directories;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.Trigger;
import io.ostraka.core.time.Signal;
import io.ostraka.node.apply.RecordLog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.CollectionTrait;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.search.SearchIndexSpec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a member's indexes in step with its catalog and its writes, in one task that starts with the first index. Thread-safe. */
@NullMarked
final class IndexMaintainer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(IndexMaintainer.class);
    private static final Trigger WHEN_IDLE = Trigger.after(Duration.ofSeconds(1));

    /** After a crash, an index can be missing from the catalog until the log is replayed, so its files stay this long. */
    private static final long REPLAY_MILLIS = TimeUnit.MINUTES.toMillis(5);

    /** Signaled after each step of any index. */
    final Signal progress = new Signal();

    private final SearchParts parts;
    private final Task task;
    private final Map<Integer, List<SearchIndex>> byCollection = new ConcurrentHashMap<>();
    private final Map<Integer, RecordLog.Position> truncated = new HashMap<>();
    private final Set<Path> dropped = new HashSet<>();
    private final Deadline replayed;
    private final AtomicBoolean started = new AtomicBoolean();

    IndexMaintainer(SearchParts parts) {
        this.parts = parts;
        task = parts.runner().newScope().task("search-indexer").onPlatformThread();
        replayed = Deadline.in(parts.clock(), REPLAY_MILLIS);
    }

    void start() {
        if (started.compareAndSet(false, true)) {
            task.start(Trigger.NOW, _ -> round() ? Trigger.NOW : WHEN_IDLE);
        }
    }

    /** Ends the pause between two rounds. */
    void wake() {
        start();
        task.wake();
    }

    Optional<SearchIndex> find(int ident, SearchIndexSpec spec) {
        return of(ident).filter(index -> index.spec.equals(spec)).findFirst();
    }

    /** Returns the index that answers searches. An earlier definition does until its replacement is ready. */
    Optional<SearchIndex> serving(int ident, SearchIndexSpec spec) {
        Optional<SearchIndex> latest = find(ident, spec);
        return latest.filter(SearchIndex::isReady)
                .or(() -> of(ident)
                        .filter(index -> index.spec.precedes(spec) && index.isQueryable())
                        .findFirst())
                .or(() -> latest.filter(SearchIndex::isQueryable));
    }

    private Stream<SearchIndex> of(int ident) {
        return byCollection.getOrDefault(ident, List.of()).stream();
    }

    private List<SearchIndex> all() {
        return byCollection.values().stream().flatMap(List::stream).toList();
    }

    /** Waits for each directory that exists now: until it is deleted, or until its index has been rewritten. */
    BooleanSupplier erase() {
        Map<Path, SegmentEraser> erasers = new HashMap<>();
        try (Snapshot view = parts.snapshots().open()) {
            for (Path directory : Directories.list(parts.directory(), "[0-9]+-[0-9a-f]+")) {
                int ident =
                        Integer.parseInt(String.valueOf(directory.getFileName()).split("-", 2)[0]);
                erasers.put(
                        directory,
                        new SegmentEraser(new RecordLog(ident)
                                .head(view.store())
                                .map(RecordLog.Position::count)
                                .orElse(0L)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return () -> {
            erasers.entrySet()
                    .removeIf(each -> Files.notExists(each.getKey())
                            || all().stream()
                                    .anyMatch(
                                            index -> index.path.equals(each.getKey()) && index.erase(each.getValue())));
            return erasers.isEmpty();
        };
    }

    private boolean round() {
        VectorInstructions.enable();
        boolean more = false;
        followCatalog();
        for (SearchIndex index : all()) {
            long began = parts.clock().nanos();
            if (task.isRunning() && index.advance()) {
                more = true;
                parts.runner().pacing().pace(began);
            }
        }
        try {
            if (!parts.snapshots().files().isFrozen()) {
                byCollection.forEach(this::truncateLog);
                deleteUnusedFiles();
            }
        } catch (IOException | RuntimeException e) {
            LogEvent.log(LOG.atWarn(), 20_008_504, "Cleaning up search indexes failed and will be retried", e);
        }
        return more;
    }

    private void followCatalog() {
        Map<Integer, List<SearchIndex>> wanted = new HashMap<>();
        Set<SearchIndex> unused = new HashSet<>(all());
        for (CollectionEntry collection : parts.snapshots().catalog().all(CollectionTrait.SEARCHABLE)) {
            int ident = collection.ident();
            Set<SearchIndex> indexes = new LinkedHashSet<>();
            for (SearchIndexSpec spec : collection.parsedOptions().searchIndexes()) {
                Optional<SearchIndex> latest = find(ident, spec);
                if (latest.filter(SearchIndex::isReady).isEmpty()) {
                    predecessor(ident, spec, latest.isEmpty()).ifPresent(indexes::add);
                }
                indexes.addAll(latest.map(this::withReplacement)
                        .orElseGet(() -> List.of(new SearchIndex(parts, ident, spec, progress))));
            }
            wanted.put(ident, List.copyOf(indexes));
            unused.removeAll(indexes);
        }
        byCollection.putAll(wanted);
        byCollection.keySet().retainAll(wanted.keySet());
        truncated.keySet().retainAll(wanted.keySet());
        for (SearchIndex index : unused) {
            index.close(false);
            dropped.add(index.path);
        }
    }

    /** Returns an index and the one that is being built to replace it, or only that one once it is ready. */
    private List<SearchIndex> withReplacement(SearchIndex index) {
        if (!index.wantsRebuild()) {
            return List.of(index);
        }
        SearchIndex replacement = of(index.ident)
                .filter(other -> other.spec.equals(index.spec))
                .skip(1)
                .findFirst()
                .orElseGet(index::replacement);
        return replacement.isReady() ? List.of(replacement) : List.of(index, replacement);
    }

    /** Returns the earlier definition that answers searches, or will once it is open. After a restart, only its files are left. */
    private Optional<SearchIndex> predecessor(int ident, SearchIndexSpec spec, boolean checkFiles) {
        List<SearchIndex> earlier =
                of(ident).filter(index -> index.spec.precedes(spec)).toList();
        return serving(ident, spec)
                .filter(earlier::contains)
                .or(() -> earlier.stream().filter(SearchIndex::isOpening).findFirst())
                .or(() -> checkFiles && earlier.isEmpty() && spec.version() > 0
                        ? storedDefinitions(ident)
                                .filter(stored -> stored.precedes(spec))
                                .max(Comparator.comparingInt(SearchIndexSpec::version))
                                .map(stored -> new SearchIndex(parts, ident, stored, progress))
                        : Optional.empty());
    }

    private Stream<SearchIndexSpec> storedDefinitions(int ident) {
        try {
            return Directories.list(parts.directory(), ident + "-[0-9a-f]+").stream()
                    .flatMap(directory -> IndexFeeder.builtDefinition(directory).stream());
        } catch (IOException _) {
            return Stream.empty(); // This member has not had a search index.
        }
    }

    private void truncateLog(int ident, List<SearchIndex> indexes) {
        List<RecordLog.Position> needed = indexes.stream()
                .flatMap(index -> index.neededPosition().stream())
                .toList();
        if (needed.size() == indexes.size()) {
            RecordLog.Position oldest = Collections.min(needed, Comparator.comparingLong(RecordLog.Position::count));
            if (!oldest.equals(truncated.put(ident, oldest))) {
                parts.truncateLog().accept(new RecordLog(ident), oldest);
            }
        }
    }

    private void deleteUnusedFiles() throws IOException {
        if (Files.exists(parts.directory())) {
            Set<Path> used = all().stream().map(index -> index.path).collect(Collectors.toSet());
            for (Path directory : Directories.list(parts.directory(), "[0-9]+-[0-9a-f]+")) {
                if (!used.contains(directory) && (dropped.contains(directory) || replayed.hasPassed())) {
                    Directories.delete(directory);
                }
            }
        }
        dropped.clear();
    }

    @Override
    public synchronized void close() {
        task.stop();
        all().forEach(index -> index.close(true));
    }
}
