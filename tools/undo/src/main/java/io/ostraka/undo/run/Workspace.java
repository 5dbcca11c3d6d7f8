package io.ostraka.undo.run;

import io.ostraka.core.file.Directories;
import io.ostraka.core.file.PrivateFiles;
import io.ostraka.undo.file.Io;
import io.ostraka.undo.file.RecordFile;
import io.ostraka.undo.plan.Plan;
import io.ostraka.undo.source.UndoException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * The directory of one undo, which this process has locked.
 *
 * <pre>
 * request         the deployment, the scope and the past time
 * past/           the saved past state
 * until-ID/       the saved state of one value of --until
 * before-ddl/     the past state with the writes that the DDL operation of --only destroyed
 * after-ID/       the saved state after the DDL operation of --only
 * preview/        the latest plan that was not applied
 * run-N/          a plan that is being applied, or was applied; its revert/ is a workspace too
 * scratch/        temporary files
 * </pre>
 */
@NullMarked
public final class Workspace implements AutoCloseable {
    private static final String REQUEST = "request";
    private static final String LOCK = "lock";
    private static final String FINISHED = "finished";
    private static final String RUN = "run-";

    private final Path directory;
    private final boolean fallback;
    private final FileChannel lock;

    private Workspace(Path directory, boolean fallback, FileChannel lock) {
        this.directory = directory;
        this.fallback = fallback;
        this.lock = lock;
    }

    /** Opens or creates the directory of a request. Its default name follows from the request, so a repeated command finds it. */
    public static Workspace open(Optional<Path> given, BsonDocument request) {
        String json = request.toJson();
        Path directory = given.orElseGet(() -> DefaultDirectory.ofThisProcess().choose("undo-" + Io.nameOf(json)));
        try {
            return open(directory, given.isEmpty() && directory.isAbsolute(), json);
        } catch (UncheckedIOException e) {
            throw unwritable(directory, e);
        }
    }

    private static Workspace open(Path directory, boolean fallback, String json) {
        Path stored = directory.resolve(REQUEST);
        if (!Files.exists(stored)
                && !Io.get(() -> Directories.list(directory, "(?!lock$|request\\.partial$|lost\\+found$).*"))
                        .isEmpty()) {
            throw new UndoException(directory + " is not empty. Choose an empty or new directory.");
        }
        Io.run(() -> PrivateFiles.restrict(Io.directory(directory)));
        Workspace workspace = new Workspace(directory, fallback, lock(directory));
        try {
            byte[] encoded = json.getBytes(StandardCharsets.UTF_8);
            if (!Files.exists(stored)) {
                RecordFile.write(stored, file -> file.append(encoded));
            } else if (!Arrays.equals(RecordFile.readAll(stored).getFirst(), encoded)) {
                throw new UndoException(directory
                        + " belongs to an undo with another deployment, scope or time. Choose another --dir.");
            }
            Io.emptyDirectory(workspace.scratch());
            return workspace;
        } catch (RuntimeException e) {
            Io.run(workspace.lock::close);
            throw e;
        }
    }

    /** Excludes other processes from a directory until the result is closed. */
    public static FileChannel lock(Path directory) {
        try {
            return openLock(directory);
        } catch (UncheckedIOException e) {
            throw unwritable(directory, e);
        }
    }

    private static UndoException unwritable(Path directory, UncheckedIOException failure) {
        String reason = switch (failure.getCause()) {
            case AccessDeniedException _ -> "permission denied";
            case FileAlreadyExistsException file -> file.getFile() + " is not a directory";
            case null, default -> String.valueOf(failure.getMessage());
        };
        return new UndoException(
                "Cannot write to the directory " + directory.toAbsolutePath().normalize() + ": " + reason
                        + ". Use a directory that this user owns and can write to.",
                failure);
    }

    private static FileChannel openLock(Path directory) {
        return Io.get(() -> {
            FileChannel channel =
                    FileChannel.open(directory.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            PrivateFiles.restrict(directory.resolve(LOCK));
            if (!tryLock(channel)) {
                channel.close();
                throw new UndoException("Another undo is using " + directory + ".");
            }
            return channel;
        });
    }

    private static boolean tryLock(FileChannel channel) throws IOException {
        try {
            return channel.tryLock() != null;
        } catch (OverlappingFileLockException inThisProcess) {
            return false;
        }
    }

    public Path directory() {
        return directory;
    }

    /** Whether the directory is neither the given one nor in the current directory. */
    boolean isFallback() {
        return fallback;
    }

    public Path scratch() {
        return directory.resolve("scratch");
    }

    Path newPreview() {
        return Io.emptyDirectory(directory.resolve("preview"));
    }

    /** Turns a preview into a run, which may be applied from then on. */
    Plan start(Plan preview) {
        Path run = directory.resolve(
                RUN + (runs().stream().mapToInt(Workspace::numberOf).max().orElse(0) + 1));
        Io.rename(preview.directory(), run);
        return Plan.read(run);
    }

    Optional<Plan> unfinishedRun(String mode) {
        return runs().stream()
                .filter(run -> !Files.exists(run.resolve(FINISHED)))
                .map(Plan::read)
                .filter(plan -> plan.mode().equals(mode))
                .findFirst();
    }

    static void finish(Plan run) {
        RecordFile.write(run.directory().resolve(FINISHED), _ -> {});
    }

    private List<Path> runs() {
        return Io.get(() -> Directories.list(directory, RUN + "\\d{1,9}"));
    }

    private static int numberOf(Path run) {
        return Integer.parseInt(String.valueOf(run.getFileName()).substring(RUN.length()));
    }

    /** Deletes the temporary files, and the whole directory if nothing was saved in it. */
    @Override
    public void close() {
        try {
            Io.delete(scratch());
            if (Io.get(() -> Directories.list(directory, "past|preview|lost\\+found|" + RUN + ".*"))
                    .isEmpty()) {
                Io.delete(directory.resolve(REQUEST));
                Io.delete(directory.resolve(LOCK));
                var _ = directory.toFile().delete();
            }
        } finally {
            Io.run(lock::close);
        }
    }
}
