package io.ostraka.backup.cli;

import io.ostraka.backup.archive.Archive;
import io.ostraka.backup.archive.BackupException;
import io.ostraka.backup.archive.DirectoryStore;
import io.ostraka.backup.archive.EncryptedStore;
import io.ostraka.backup.archive.ObjectStore;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.backup.s3.S3Location;
import io.ostraka.backup.s3.S3Store;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say how to open an archive. */
@NullMarked
public final class StorageOptions {
    /** How long a command without {@code --follow} waits for the servers or the store. */
    public static final Duration OUTAGE_TIMEOUT = Duration.ofMinutes(5);

    @Option(names = "--endpoint", paramLabel = "URL", description = "The S3-compatible service (default: Amazon S3).")
    private @Nullable String endpoint;

    @Option(
            names = "--encryptionKeyFile",
            paramLabel = "FILE",
            description = "The key that encrypts the backups, from 'openssl rand -base64 32'.")
    private @Nullable Path keyFile;

    private static boolean isUrl(String location) {
        return location.matches("(?is)\\w{2,}://.*|s3:.*");
    }

    public Optional<String> problem(String location) {
        if (!isUrl(location)) {
            return endpoint == null
                    ? Optional.empty()
                    : Optional.of("--endpoint needs a location of the form s3://BUCKET/PREFIX");
        }
        try {
            var _ = S3Location.parse(location, Optional.ofNullable(endpoint));
            return Optional.empty();
        } catch (BackupException e) {
            return Optional.ofNullable(e.getMessage());
        }
    }

    public Archive open(String location, Duration outageTimeout, Reporter reporter) throws IOException {
        ObjectStore plain = isUrl(location)
                ? new S3Store(S3Location.parse(location, Optional.ofNullable(endpoint)), outageTimeout, reporter)
                : new DirectoryStore(Path.of(location));
        try {
            ObjectStore store = keyFile == null ? plain : new EncryptedStore(plain, keyFile);
            store.checkKey();
            return new Archive(store);
        } catch (IOException | RuntimeException e) {
            plain.close();
            throw e;
        }
    }
}
