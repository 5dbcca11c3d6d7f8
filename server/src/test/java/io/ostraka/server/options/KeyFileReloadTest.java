package io.ostraka.server.options;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.command.dispatch.Secrets;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.file.PrivateFiles;
import io.ostraka.wire.auth.ClusterKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class KeyFileReloadTest {
    private static final String OLD = "theOldKeyOfThisTestCluster";
    private static final String NEW = "theNewKeyOfThisTestCluster";
    private static final String BOTH = "- " + OLD + "\n- " + NEW + "\n";

    private final Path directory;
    private final Path file;

    KeyFileReloadTest(@TempDir Path directory) {
        this.directory = directory;
        file = directory.resolve("key");
    }

    private static ClusterKey load(Path path, String text) throws IOException {
        PrivateFiles.write(path, text);
        return MemberLogin.parse("status", "127.0.0.1", List.of("--keyFile", path.toString()))
                .security()
                .key()
                .orElseThrow();
    }

    private void change(ClusterKey key, String text) throws IOException {
        PrivateFiles.write(file, text);
        key.ring().reloadIfChanged();
    }

    private boolean has(ClusterKey key, String text) throws IOException {
        ClusterKey other = load(directory.resolve("other"), text);
        return key.hasSameKeys(other.salt().orElseThrow(), other.keyProofs());
    }

    @Test
    void aRotationTakesTwoChanges() throws IOException {
        ClusterKey key = load(file, OLD);
        assertThat(has(key, BOTH)).isFalse();

        change(key, BOTH);
        assertThat(key.keyCount()).isEqualTo(2);
        assertThat(has(key, "- " + NEW + "\n- " + OLD)).isTrue();
        assertThat(has(key, NEW)).isFalse();

        change(key, NEW);
        assertThat(has(key, NEW)).isTrue();
        assertThat(has(key, OLD)).isFalse();
        assertThat(key.ring().reloadFailure()).isEmpty();
    }

    @Test
    void anUnusableFileLeavesTheKeysInUse() throws IOException {
        ClusterKey key = load(file, OLD);

        change(key, "");
        assertKept(key, "is empty");
        change(key, "- [" + NEW);
        assertKept(key, "YAML list");
        change(key, BOTH + "- aThirdKeyOfThisTestCluster");
        assertKept(key, "one or two keys");
        change(key, "- " + OLD + "\n- tooShort");
        assertKept(key, "short key");
        change(key, NEW);
        assertKept(key, "none of the keys in use");
        Files.delete(file);
        key.ring().reloadIfChanged();
        assertKept(key, "existing file");
        PrivateFiles.write(file, BOTH);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        key.ring().reloadIfChanged();
        assertKept(key, "too open");
        assertThat(has(key, OLD)).isTrue();

        PrivateFiles.restrict(file);
        key.ring().reloadIfChanged();
        assertThat(key.ring().reloadFailure()).isEmpty();
        assertThat(key.keyCount()).isEqualTo(2);
    }

    private static void assertKept(ClusterKey key, String reason) {
        assertThat(key.ring().reloadFailure().orElseThrow()).contains(reason).doesNotContain(OLD, NEW, "tooShort");
        assertThat(key.keyCount()).isEqualTo(1);
    }

    @Test
    void aShortKeyCanBeRotatedAwayButNotBackTo() throws IOException {
        ClusterKey key = load(file, "shortKey");
        key.ring().reloadIfChanged();
        assertThat(key.ring().reloadFailure()).isEmpty();

        change(key, "- shortKey\n- " + NEW);
        change(key, "shortKey");
        assertThat(key.keyCount()).isEqualTo(2);

        change(key, NEW);
        assertThat(key.hasShortKey()).isFalse();
    }

    @Test
    void theProofsOfAComparisonAreNotLogged() {
        RawDocument request = RawDocument.of(BsonDocument.parse("{_ostrakaCompareKeys: 1, proofs: ['hidden']}"));

        assertThat(Secrets.redact("_ostrakaCompareKeys", request).toBson().toJson())
                .doesNotContain("hidden");
    }
}
