package io.ostraka.undo.run;

import io.ostraka.core.file.PrivateFiles;
import io.ostraka.undo.source.UndoException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses the directory of an undo that has no {@code --dir}.
 *
 * @param temporary directories that all users share, in order of preference
 */
@NullMarked
record DefaultDirectory(Path current, List<Path> temporary) {
    /** {@code /var/tmp} outlasts a reboot and is rarely in memory. The images' users have no home, or have the data directory. */
    static DefaultDirectory ofThisProcess() {
        return new DefaultDirectory(
                Path.of(""), List.of(Path.of("/var/tmp"), Path.of(System.getProperty("java.io.tmpdir"))));
    }

    /** Returns the directory that an earlier command created, or else a new one in the first writable place. */
    Path choose(String name) {
        return candidates(name, false)
                .filter(Files::isDirectory)
                .findFirst()
                .or(() -> candidates(name, true).findFirst())
                .orElseThrow(
                        () -> new UndoException("Cannot write to the current directory, or to a private directory in "
                                + temporary + ". Give a writable directory with --dir."));
    }

    /** The stream is lazy, so it creates only the user directory that is chosen. */
    private Stream<Path> candidates(String name, boolean create) {
        return Stream.concat(
                        ownerOfNewFiles(current).map(_ -> current).stream(),
                        temporary.stream().flatMap(shared -> userDirectory(shared, create).stream()))
                .map(parent -> parent.resolve(name));
    }

    /** Returns this user's directory, unless another user has taken its name or can enter it. */
    private static Optional<Path> userDirectory(Path shared, boolean create) {
        return ownerOfNewFiles(shared).flatMap(user -> {
            Path directory = shared.resolve("ostraka-undo-" + user.getName().replaceAll("[^\\w.-]", "_"));
            try {
                if (create) {
                    PrivateFiles.createDirectory(directory);
                }
                boolean own = Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)
                        && Files.getOwner(directory, LinkOption.NOFOLLOW_LINKS).equals(user)
                        && PrivateFiles.isPrivate(directory);
                return own ? Optional.of(directory) : Optional.empty();
            } catch (IOException unusable) {
                return Optional.empty();
            }
        });
    }

    /** Returns empty for an unwritable directory. The owner identifies a container's user, who may have no name. */
    private static Optional<UserPrincipal> ownerOfNewFiles(Path directory) {
        try {
            Path probe = Files.createTempFile(directory, ".ostraka-undo", "");
            try {
                return Optional.of(Files.getOwner(probe));
            } finally {
                Files.delete(probe);
            }
        } catch (IOException unwritable) {
            return Optional.empty();
        }
    }
}
