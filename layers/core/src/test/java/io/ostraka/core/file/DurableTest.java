package io.ostraka.core.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DurableTest {
    @TempDir
    Path root;

    @Test
    void everyNewLevelOfADirectoryNeedsASync() throws IOException {
        Path directory = root.resolve("a/b/c");
        assertThat(Durable.missingDirectories(directory))
                .containsExactly(root.resolve("a"), root.resolve("a/b"), directory);
        assertThat(Durable.createDirectories(directory)).isEqualTo(directory).isDirectory();
        assertThat(Durable.missingDirectories(directory)).isEmpty();
        assertThat(Durable.createDirectories(directory)).isDirectory();
    }

    @Test
    void aFileIsNotTakenForTheDirectory() throws IOException {
        Path file = Files.createFile(root.resolve("file"));
        assertThatThrownBy(() -> Durable.createDirectories(file)).isInstanceOf(FileAlreadyExistsException.class);
    }

    @Test
    void aDirectoryIsCreatedInAParentThatCannotBeRead() throws IOException {
        Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("-wx------"));
        try {
            assertThat(Durable.createDirectories(root.resolve("a/b"))).isDirectory();
        } finally {
            Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwx------"));
        }
    }
}
