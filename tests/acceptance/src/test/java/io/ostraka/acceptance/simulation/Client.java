package io.ostraka.acceptance.simulation;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Ids;
import io.ostraka.wire.client.ClusterClient;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonValue;

/** A client of the router that asks again until it knows, as drivers do, but without giving up. Used by one thread. */
final class Client {
    private static final long CALL_MILLIS = 20_000;
    private static final long AGAIN_NANOS = 50_000_000;
    private static final int ATTEMPTS = 400;

    private final ClusterClient client;
    private final String address;
    private final Scheduler clock;
    private final BsonDocument session;
    private long number;

    Client(ClusterClient client, String address, Scheduler clock, Ids ids) {
        this.client = client;
        this.address = address;
        this.clock = clock;
        session = new BsonDocument("id", new BsonBinary(ids.uuid()));
    }

    /** Runs a command once. */
    BsonDocument once(String database, BsonDocument command) {
        return once(database, command, CALL_MILLIS);
    }

    /** Runs a command once, and waits so long for its answer. */
    BsonDocument once(String database, BsonDocument command, long millisAtMost) {
        RawDocument reply = client.run(
                address,
                database,
                RawDocument.of(command),
                Operation.ofProcess(command.getFirstKey(), database, Deadline.in(clock, millisAtMost)));
        return reply.toBson();
    }

    /** Runs a command until it succeeds, or fails for a reason that stays. */
    BsonDocument untilKnown(String database, BsonDocument command) {
        CommandException last = null;
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            try {
                return once(database, command);
            } catch (CommandException e) {
                if (e.code().kind() == ErrorCode.Kind.USER && e.code() != ErrorCode.MAX_TIME_MS_EXPIRED) {
                    throw e;
                }
                last = e;
                clock.pause(AGAIN_NANOS);
            }
        }
        throw new AssertionError(command.getFirstKey() + " does not succeed however often it is tried", last);
    }

    /** The same for a write, with a number by which it is done once; sent again as it is, it gets the first answer. */
    BsonDocument write(String database, BsonDocument command) {
        return untilKnown(database, command.append("lsid", session).append("txnNumber", new BsonInt64(++number)));
    }

    /** Adds this client's session to a command. */
    BsonDocument inSession(BsonDocument command) {
        return command.append("lsid", session);
    }

    /** Runs a command on the admin database until its outcome is known. */
    void admin(String json) {
        var _ = untilKnown("admin", BsonDocument.parse(json));
    }

    /** All documents that a find gives. */
    List<BsonDocument> all(String database, BsonDocument find) {
        BsonDocument cursor = untilKnown(database, find).getDocument("cursor");
        List<BsonDocument> found = documents(cursor.getArray("firstBatch"));
        if (cursor.getInt64("id").getValue() != 0) {
            throw new AssertionError("everything fits in one batch");
        }
        return found;
    }

    private static List<BsonDocument> documents(BsonArray batch) {
        List<BsonDocument> documents = new ArrayList<>();
        for (BsonValue each : batch) {
            documents.add(each.asDocument());
        }
        return documents;
    }

    /** Starts a transaction, whose commit can be recovered through the other client's router. */
    SimulatedTransaction begin(Client other) {
        return new SimulatedTransaction(this, other, session, ++number);
    }

    String address() {
        return address;
    }
}
