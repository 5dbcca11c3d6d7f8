package io.ostraka.backup.cli;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.backup.archive.BackupException;
import io.ostraka.wire.tls.ClientTls;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say how to reach the deployment. */
@NullMarked
final class ConnectionOptions {
    @Option(names = "--uri", paramLabel = "URI", description = "The routers or the replica set to back up.")
    private @Nullable String uri;

    @Option(
            names = "--uri-file",
            paramLabel = "FILE",
            description = "Read the URI from a file, to keep its password out of the process list.")
    private @Nullable Path uriFile;

    @Option(names = "--tlsCAFile", paramLabel = "PEM", description = "Use TLS and trust these authorities.")
    private @Nullable Path caFile;

    @Option(
            names = "--tlsCertificateKeyFile",
            paramLabel = "PEM",
            description = "Use TLS and present this certificate.")
    private @Nullable Path keyFile;

    @Option(
            names = "--tlsCertificateKeyFilePassword",
            paramLabel = "TEXT",
            description = "Decrypts the certificate's key.")
    private @Nullable String keyPassword;

    boolean isEmpty() {
        return uri == null && uriFile == null && caFile == null && keyFile == null && keyPassword == null;
    }

    Optional<String> problem() {
        if (keyPassword != null && keyFile == null) {
            return Optional.of("--tlsCertificateKeyFilePassword needs --tlsCertificateKeyFile");
        }
        return (uri == null) == (uriFile == null) ? Optional.of("give either --uri or --uri-file") : Optional.empty();
    }

    MongoClient connect() throws IOException {
        MongoClientSettings.Builder settings = MongoClientSettings.builder()
                .applicationName("ostraka backup")
                .applyToClusterSettings(cluster -> cluster.serverSelectionTimeout(10, TimeUnit.SECONDS))
                .applyToSocketSettings(socket -> socket.readTimeout(2, TimeUnit.MINUTES))
                .applyConnectionString(parse(
                        uriFile == null
                                ? Objects.requireNonNull(uri)
                                : Files.readString(uriFile, StandardCharsets.UTF_8)
                                        .strip()));
        if (caFile != null || keyFile != null) {
            try {
                SSLContext context = ClientTls.context(
                        Optional.ofNullable(caFile), Optional.ofNullable(keyFile), Optional.ofNullable(keyPassword));
                settings.applyToSslSettings(tls -> tls.enabled(true).context(context));
            } catch (GeneralSecurityException e) {
                throw new BackupException("Cannot load the TLS certificates: " + e.getMessage(), e);
            }
        }
        return MongoClients.create(settings.build());
    }

    private static ConnectionString parse(String text) {
        if (text.matches("(?i).*[?&]tls(CA|CertificateKey)File.*")) {
            throw new BackupException("Give the TLS files as --tlsCAFile and --tlsCertificateKeyFile, not in the URI");
        }
        if (text.matches("(?i).*[?&]readPreference=(?!primary(&|$)).*")) {
            throw new BackupException("A backup reads from the primaries. Remove readPreference from the URI.");
        }
        try {
            return new ConnectionString(text);
        } catch (IllegalArgumentException e) {
            throw new BackupException("Invalid URI: " + e.getMessage(), e);
        }
    }
}
