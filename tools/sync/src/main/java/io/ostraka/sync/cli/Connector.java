package io.ostraka.sync.cli;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.ReadConcern;
import com.mongodb.ReadPreference;
import com.mongodb.client.MongoClients;
import io.ostraka.command.dispatch.WriteBlock;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.Output;
import io.ostraka.sync.client.SyncException;
import io.ostraka.wire.tls.ClientTls;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.NullMarked;

/** Connects to one side. It never repeats a connection string in an error. */
@NullMarked
final class Connector {
    private static final Pattern TLS_FILE =
            Pattern.compile("(?i)(?<=[?&])(tlsCAFile|tlsCertificateKeyFile|tlsCertificateKeyFilePassword)=([^&]*)&?");

    private Connector() {}

    /** Takes a connection string, or {@code @FILE} for a file that holds one. */
    static Endpoint connect(String role, String argument, Output output) {
        try {
            String uri = argument.startsWith("@")
                    ? Files.readString(Path.of(argument.substring(1))).strip()
                    : argument;
            return new Endpoint(role, MongoClients.create(settings(role, uri, output)));
        } catch (IOException | GeneralSecurityException e) {
            throw new SyncException("Cannot read the URI file or the TLS files of the " + role + ": " + e, e);
        } catch (IllegalArgumentException e) {
            throw new SyncException(
                    "The URI of the " + role
                            + " is invalid. Use mongodb://USER:PASSWORD@HOST:PORT/?OPTIONS, with special characters percent-encoded.",
                    e);
        }
    }

    private static MongoClientSettings settings(String role, String uri, Output output)
            throws IOException, GeneralSecurityException {
        // The Java driver does not implement these standard options.
        Map<String, String> tls = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        TLS_FILE.matcher(uri)
                .results()
                .forEach(option -> tls.put(
                        option.group(1),
                        URLDecoder.decode(option.group(2).replace("+", "%2B"), StandardCharsets.UTF_8)));
        ConnectionString parsed = new ConnectionString(TLS_FILE.matcher(uri).replaceAll(""));
        if (parsed.getReadPreference() != null && !ReadPreference.primary().equals(parsed.getReadPreference())) {
            throw new SyncException(
                    "A sync reads from the primaries. Remove readPreference from the URI of the " + role + ".");
        }
        SilentServerWarning warning = new SilentServerWarning(role, output);
        MongoClientSettings.Builder settings = MongoClientSettings.builder()
                .applyConnectionString(parsed)
                .applyToServerSettings(server -> server.addServerMonitorListener(warning))
                .applyToConnectionPoolSettings(pool -> pool.addConnectionPoolListener(warning))
                .applicationName(WriteBlock.BYPASSING_APPLICATION)
                .readConcern(ReadConcern.DEFAULT);
        if (!tls.isEmpty()) {
            SSLContext context = ClientTls.context(
                    Optional.ofNullable(tls.get("tlsCAFile")).map(Path::of),
                    Optional.ofNullable(tls.get("tlsCertificateKeyFile")).map(Path::of),
                    Optional.ofNullable(tls.get("tlsCertificateKeyFilePassword")));
            settings.applyToSslSettings(ssl -> ssl.enabled(true).context(context));
        }
        return settings.build();
    }
}
