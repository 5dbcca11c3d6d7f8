package io.ostraka.undo.source;

import io.ostraka.backup.archive.Archive;
import io.ostraka.backup.archive.BackupException;
import io.ostraka.backup.archive.Manifest;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.backup.archive.RequestedTime;
import io.ostraka.backup.ddl.DdlHistory;
import io.ostraka.backup.ddl.DdlOperation;
import io.ostraka.backup.restore.RestorePlanner;
import io.ostraka.backup.restore.RestorePoint;
import io.ostraka.backup.restore.RestoredStores;
import io.ostraka.undo.file.Io;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads past states from a backup, which it opens only when it is needed. Not thread-safe. */
@NullMarked
public final class BackupSource implements Source, AutoCloseable {
    private final Io.Call<Archive> opener;
    private final Predicate<UUID> accepted;
    private final Scope scope;
    private final Path directory;
    private final Reporter reporter;
    private final Map<BsonTimestamp, BackupReader> readers = new HashMap<>();
    private @Nullable Archive archive;

    /**
     * It restores into {@code directory}, and deletes what it restored when it is closed.
     *
     * @param accepted tests the identity of the deployment that was backed up
     */
    public BackupSource(
            Io.Call<Archive> opener, Predicate<UUID> accepted, Scope scope, Path directory, Reporter reporter) {
        this.opener = opener;
        this.accepted = accepted;
        this.scope = scope;
        this.directory = directory;
        this.reporter = reporter;
    }

    private Archive archive() {
        if (archive == null) {
            archive = Io.get(opener);
            if (Io.get(archive::oldest)
                    .filter(oldest -> !accepted.test(oldest.identity()))
                    .isPresent()) {
                throw new UndoException(
                        archive
                                + " holds backups of another deployment. If this one was restored from them, or replaces that one, add --foreign-backup.");
            }
        }
        return archive;
    }

    @Override
    public String name() {
        return "the backup";
    }

    @Override
    public Resolved resolve(RequestedTime requested) {
        BsonTimestamp wanted = select(requested).time();
        RestorePoint point = Io.get(() -> new RestorePlanner(archive(), reporter).at(requested, this::affectsScope));
        return new Resolved(
                point.time(),
                point.manifest().scale().describe(point.time()),
                !point.time().equals(wanted));
    }

    private boolean affectsScope(DdlOperation operation) {
        return scope.isAffectedBy(operation.namespace())
                || operation.target().filter(scope::includes).isPresent();
    }

    private RestorePoint select(RequestedTime time) {
        Archive opened = archive();
        var _ = Io.get(opened::requireBackups);
        try {
            return Io.get(() -> RestorePoint.select(opened, Optional.of(time)));
        } catch (BackupException e) {
            throw new UnavailableException(String.valueOf(e.getMessage()));
        }
    }

    @Override
    public State at(BsonTimestamp time) {
        BackupReader reader = readers.computeIfAbsent(
                time,
                _ -> new BackupReader(
                        new RestoredStores(
                                archive(),
                                select(new RequestedTime.ClusterTime(time)),
                                directory.resolve("restored-" + readers.size()),
                                reporter),
                        scope));
        return new State() {
            @Override
            public <T> T read(Function<StateReader, T> work) {
                return work.apply(reader);
            }
        };
    }

    @Override
    public boolean covers(BsonTimestamp time) {
        return Io.get(() -> archive().manifests(_ -> {})).stream()
                .map(Manifest::range)
                .anyMatch(range -> range.first().compareTo(time) <= 0 && time.compareTo(range.last()) <= 0);
    }

    @Override
    public String reach() {
        List<String> lines = new ArrayList<>();
        Io.get(() -> archive().manifests(error -> lines.add(String.valueOf(error.getMessage()))))
                .forEach(backup -> lines.add(backup + "."));
        return lines.isEmpty() ? archive() + " contains no backup." : String.join("\n", lines);
    }

    /** Returns the archived DDL operations on the scope, oldest first. */
    public List<DdlOperation> operations() {
        return DdlHistory.read(
                        Io.get(() -> archive().manifests(_ -> {})),
                        error -> reporter.warn(String.valueOf(error.getMessage())))
                .stream()
                .filter(this::affectsScope)
                .toList();
    }

    @Override
    public void close() {
        try (var _ = archive) {
            readers.values().forEach(reader -> Io.run(reader::close));
        }
    }
}
