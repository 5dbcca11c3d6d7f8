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
import io.ostraka.sync.client.Failures;
import io.ostraka.wire.tls.ClientUri;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Runs commands through the driver, as the user of a connection string. */
@NullMarked
final class UserConnection implements RouterConnection {
    private final Tool tool;
    private final MongoClient client;

    /** Throws {@link OptionError}, without repeating the connection string, if it or a file cannot be used. */
    UserConnection(Tool tool, String argument, Map<String, String> tlsFlags) {
        this.tool = tool;
        ClientUri uri;
        try {
            uri = ClientUri.read(argument, tlsFlags);
        } catch (IOException | GeneralSecurityException e) {
            throw new OptionError("Cannot read the URI file or the TLS files: " + e);
        } catch (IllegalArgumentException e) {
            throw new OptionError("The TLS options are invalid, or differ between the URI and the command line.");
        }
        MongoClientSettings.Builder settings = MongoClientSettings.builder()
                .applicationName("ostraka " + tool.name())
                .applyToClusterSettings(
                        cluster -> cluster.serverSelectionTimeout(CONNECT_MILLIS, TimeUnit.MILLISECONDS))
                .applyToSocketSettings(socket -> socket.readTimeout(tool.replyMillis(), TimeUnit.MILLISECONDS));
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
    public BsonDocument run(BsonDocument command) throws Unavailable {
        try {
            return client.getDatabase("admin")
                    .runCommand(command, ReadPreference.primaryPreferred(), BsonDocument.class);
        } catch (MongoSecurityException e) {
            boolean rejected = !(e.getCause() instanceof MongoException cause)
                    || cause.getCode() == ErrorCode.AUTHENTICATION_FAILED.number();
            throw new Unavailable(
                    Failures.describe(e) + ". With --keyFile, " + tool.name() + " needs no login and no config server.",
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
                        Failures.describe(e) + ". Name a user with the role " + tool.role() + " in the URI.", false, e);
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
