package io.ostraka.undo.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.file.PrivateFiles;
import io.ostraka.undo.source.UndoException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class WorkspaceTest {
    private final Path current;
    private final Path shared;

    /** A regular file, below which not even root can write. */
    private final Path unwritable;

    WorkspaceTest(@TempDir Path root) throws IOException {
        current = Files.createDirectory(root.resolve("current"));
        shared = Files.createDirectory(root.resolve("shared"));
        unwritable = Files.createFile(root.resolve("file"));
    }

    @Test
    void prefersTheCurrentDirectory() {
        assertThat(new DefaultDirectory(current, List.of(shared)).choose("undo"))
                .isEqualTo(current.resolve("undo"));
        assertThat(current).isEmptyDirectory();
        assertThat(shared).isEmptyDirectory();
    }

    @Test
    void fallsBackToAPrivateDirectoryAndFindsItAgain() throws IOException {
        Path chosen = new DefaultDirectory(unwritable, List.of(unwritable, shared)).choose("undo");
        assertThat(chosen).startsWithRaw(shared);
        assertThat(PrivateFiles.isPrivate(Objects.requireNonNull(chosen.getParent())))
                .isTrue();

        Files.createDirectory(chosen);
        assertThat(new DefaultDirectory(current, List.of(shared)).choose("undo"))
                .isEqualTo(chosen);
    }

    @Test
    void rejectsAUserDirectoryThatIsOpenToOthersOrALink() throws IOException {
        DefaultDirectory places = new DefaultDirectory(unwritable, List.of(shared));
        Path own = Objects.requireNonNull(places.choose("undo").getParent());
        Files.setPosixFilePermissions(own, PosixFilePermissions.fromString("rwxrwxrwx"));
        assertThatThrownBy(() -> places.choose("undo")).hasMessageContaining("--dir");

        Files.delete(own);
        PrivateFiles.restrict(current);
        Files.createSymbolicLink(own, current);
        assertThatThrownBy(() -> places.choose("undo")).hasMessageContaining("--dir");
    }

    @Test
    void namesAGivenDirectoryThatIsUnwritable() {
        for (Path given : List.of(unwritable, unwritable.resolve("below"))) {
            assertThatThrownBy(() -> Workspace.open(Optional.of(given), new BsonDocument()))
                    .isInstanceOf(UndoException.class)
                    .hasMessageStartingWith("Cannot write to the directory " + given);
        }
    }
}
