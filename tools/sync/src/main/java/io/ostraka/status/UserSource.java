package io.ostraka.status;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoException;
import com.mongodb.MongoSecurityException;
import com.mongodb.MongoTimeoutException;
import com.mongodb.ReadPreference;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.connection.ServerDescription;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.server.options.OptionError;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Failures;
import io.ostraka.wire.tls.ClientUri;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Reads the overview through the driver, as the user of a connection string. */
@NullMarked
final class UserSource implements OverviewSource {
    private final MongoClient client;

    /** Throws {@link OptionError}, without repeating the connection string, if it or a file cannot be used. */
    UserSource(String argument, Map<String, String> tlsFlags) {
        ClientUri uri;
        try {
            uri = ClientUri.read(argument, tlsFlags);
        } catch (IOException | GeneralSecurityException e) {
            throw new OptionError("Cannot read the URI file or the TLS files: " + e);
        } catch (IllegalArgumentException e) {
            throw new OptionError("The TLS options are invalid, or differ between the URI and the command line.");
        }
        MongoClientSettings.Builder settings = MongoClientSettings.builder()
                .applicationName("ostraka status")
                .applyToClusterSettings(
                        cluster -> cluster.serverSelectionTimeout(CONNECT_MILLIS, TimeUnit.MILLISECONDS))
                .applyToSocketSettings(socket -> socket.readTimeout(REPLY_MILLIS, TimeUnit.MILLISECONDS));
        try {
            settings.applyConnectionString(new ConnectionString(uri.forDriver()));
        } catch (IllegalArgumentException | MongoException e) {
            throw new OptionError(
                    "The URI is invalid. Use mongodb://USER:PASSWORD@HOST:PORT/?OPTIONS, with special characters percent-encoded.");
        }
        uri.tls()
                .ifPresent(context ->
                        settings.applyToSslSettings(ssl -> ssl.enabled(true).context(context)));
        client = MongoClients.create(settings.build());
    }

    @Override
    public BsonDocument read() throws Unavailable {
        try {
            return client.getDatabase("admin")
                    .runCommand(Bsons.doc(COMMAND, 1), ReadPreference.primaryPreferred(), BsonDocument.class);
        } catch (MongoSecurityException e) {
            boolean rejected = !(e.getCause() instanceof MongoException cause)
                    || cause.getCode() == ErrorCode.AUTHENTICATION_FAILED.number();
            throw new Unavailable(
                    Failures.describe(e) + ". With --keyFile, status needs no login and no config server.",
                    !rejected,
                    e);
        } catch (MongoTimeoutException e) {
            throw new Unavailable(describeServers(), true, e);
        } catch (MongoException e) {
            if (e.getCode() == ErrorCode.COMMAND_NOT_FOUND.number()) {
                throw Unavailable.notARouter(e);
            }
            if (e.getCode() == Failures.UNAUTHORIZED) {
                throw new Unavailable(
                        Failures.describe(e) + ". Name a user with the role clusterMonitor in the URI.", false, e);
            }
            throw new Unavailable(Failures.describe(e), true, e);
        }
    }

    private String describeServers() {
        StringJoiner reasons = new StringJoiner("; ", "No router replied (", "). Check the addresses and TLS options.");
        for (ServerDescription server : client.getClusterDescription().getServerDescriptions()) {
            Throwable failure = server.getException();
            while (failure != null && failure.getCause() != null) {
                failure = failure.getCause();
            }
            reasons.add(server.getAddress() + ": " + (failure == null ? "timed out" : failure.getMessage()));
        }
        return reasons.toString();
    }

    @Override
    public void close() {
        client.close();
    }
}
