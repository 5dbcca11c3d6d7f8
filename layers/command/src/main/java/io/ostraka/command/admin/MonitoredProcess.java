package io.ostraka.command.admin;

import io.ostraka.command.dispatch.Dispatcher;
import io.ostraka.command.dispatch.LocalConnection;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Client;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** A process that an HTTP endpoint reports on. Its role is router, shard, config or standalone. */
@NullMarked
public record MonitoredProcess(String address, String role, Dispatcher dispatcher, Health health) {
    private static final int TIMEOUT_MILLIS = 3_000;

    public boolean isRouter() {
        return role.equals("router");
    }

    /** Runs a command without authorization, and returns an empty document if it fails. */
    public BsonDocument inspect(Document command) {
        try {
            return new LocalConnection(dispatcher, Client.INTERNAL)
                    .run("admin", command.append("maxTimeMS", TIMEOUT_MILLIS));
        } catch (CommandException unavailable) {
            return new BsonDocument();
        }
    }
}
