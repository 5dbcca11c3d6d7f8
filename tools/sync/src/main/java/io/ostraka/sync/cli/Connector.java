package io.ostraka.sync.cli;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.ReadConcern;
import com.mongodb.ReadPreference;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.Output;
import io.ostraka.sync.client.RequestWatchdog;
import io.ostraka.sync.client.SyncException;
import io.ostraka.sync.client.Workers;
import io.ostraka.wire.tls.ClientUri;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** Connects to one side. It never repeats a connection string in an error. */
@NullMarked
public final class Connector {
    private Connector() {}

    /** Takes a connection string, or {@code @FILE} for a file that holds one. */
    static Endpoint connect(String role, String argument, Workers workers, Output output) {
        return connect(role, argument, workers, output, clients -> new Endpoint(role, clients));
    }

    /** Connects as an ordinary application, which cannot bypass a write block. */
    public static Endpoint connectAs(String application, String role, String argument, Workers workers, Output output) {
        return connect(role, argument, workers, output, clients -> Endpoint.ofApplication(role, clients, application));
    }

    private static Endpoint connect(
            String role,
            String argument,
            Workers workers,
            Output output,
            Function<Function<String, MongoClient>, Endpoint> open) {
        try {
            ClientUri uri = ClientUri.read(argument);
            RequestWatchdog watchdog = new RequestWatchdog(role, workers, output);
            MongoClientSettings settings = settings(role, uri, watchdog);
            return open.apply(application -> MongoClients.create(MongoClientSettings.builder(settings)
                    .applicationName(application)
                    .build()));
        } catch (IOException | GeneralSecurityException e) {
            throw new SyncException("Cannot read the URI file or the TLS files of the " + role + ": " + e, e);
        } catch (IllegalArgumentException e) {
            throw new SyncException(
                    "The URI of the " + role
                            + " is invalid. Use mongodb://USER:PASSWORD@HOST:PORT/?OPTIONS, with special characters percent-encoded.",
                    e);
        }
    }

    private static MongoClientSettings settings(String role, ClientUri uri, RequestWatchdog watchdog) {
        ConnectionString parsed = new ConnectionString(uri.forDriver());
        if (parsed.getReadPreference() != null && !ReadPreference.primary().equals(parsed.getReadPreference())) {
            throw new SyncException(
                    "This tool reads from the primaries. Remove readPreference from the URI of the " + role + ".");
        }

        MongoClientSettings.Builder settings = MongoClientSettings.builder()
                .applyConnectionString(parsed)
                .applyToServerSettings(server -> server.addServerMonitorListener(watchdog))
                .applyToClusterSettings(cluster -> cluster.addClusterListener(watchdog))
                .applyToConnectionPoolSettings(pool -> pool.addConnectionPoolListener(watchdog))
                .addCommandListener(watchdog)
                .readConcern(ReadConcern.DEFAULT);
        uri.tls()
                .ifPresent(context ->
                        settings.applyToSslSettings(ssl -> ssl.enabled(true).context(context)));
        return settings.build();
    }
}
