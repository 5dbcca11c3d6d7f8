package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.json;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonValue;

/** Holds cursors and snapshot times over later steps. They must keep returning the state in which they started. */
final class PastReaders {
    private static final int MAX_HELD = 4;

    /** {@code interruptions} counts those before the cursor was opened. */
    private record HeldCursor(String name, Cursor cursor, List<BsonDocument> expected, int interruptions) {}

    private record PastRead(
            Slot slot,
            BsonValue time,
            long startNanos,

            int removals,
            List<Selection> queries,
            List<BsonDocument> documents) {}

    private final Cluster cluster;
    private final List<HeldCursor> cursors = new ArrayList<>();
    private final List<PastRead> snapshots = new ArrayList<>();

    PastReaders(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Opens a cursor on a collection and takes a snapshot of it. */
    void start(Turn turn) {
        Selection selection =
                turn.random().nextBoolean() ? Selection.ALL : turn.selections().any();
        if (cursors.size() < MAX_HELD) {
            String address = cluster.router();
            BsonDocument find = selection.find(turn.name()).append("batchSize", new BsonInt32(2));
            cursors.add(new HeldCursor(
                    "The cursor of " + turn.database() + " " + find + " from line "
                            + cluster.transcript().lines(),
                    new Cursor(cluster, address, cluster.query(address, turn.database(), find)),
                    selection.in(turn.collection().documents()),
                    cluster.transcript().interruptions()));
        }
        if (snapshots.size() == MAX_HELD) {
            snapshots.remove(turn.random().nextInt(MAX_HELD));
        }
        long startNanos = cluster.deployment().clock().nanos();
        BsonDocument reply = cluster.query(
                turn.database(), json("{find: '%s', limit: 1, readConcern: {level: 'snapshot'}}", turn.name()));
        snapshots.add(new PastRead(
                turn.slot(),
                reply.getDocument("cursor").get("atClusterTime"),
                startNanos,
                cluster.transcript().removals(),
                List.of(selection, turn.selections().ids(), turn.selections().any()),
                turn.collection().copy()));
    }

    void check(Random random) {
        cursors.removeIf(held -> !continues(held, random.nextInt(4) == 0));
        snapshots.removeIf(snapshot -> !isReadable(snapshot, random));
    }

    void finishCursors() {
        cursors.removeIf(held -> !continues(held, true));
    }

    /** Fetches a small batch, or reads to the end and compares. Returns whether the cursor stays open. */
    private boolean continues(HeldCursor held, boolean finishes) {
        try {
            for (boolean more = true; more && held.cursor().isOpen(); more = finishes) {
                held.cursor().fetch(finishes ? new BsonDocument() : json("{batchSize: 2}"));
            }
        } catch (CommandException error) {
            boolean ended =
                    error.code() == ErrorCode.CURSOR_NOT_FOUND || error.code().kind() == ErrorCode.Kind.FAILOVER;
            if (ended && held.interruptions() < cluster.transcript().interruptions()) {
                return false;
            }
            throw new AssertionError(held.name() + " failed", error);
        }
        if (!held.cursor().isOpen()) {
            Documents.assertSame(held.name(), held.cursor().documents(), held.expected());
        }
        return held.cursor().isOpen();
    }

    private boolean isReadable(PastRead snapshot, Random random) {
        Selection selection =
                snapshot.queries().get(random.nextInt(snapshot.queries().size()));
        BsonDocument find = selection
                .find(snapshot.slot().name())
                .append("readConcern", json("{level: 'snapshot', atClusterTime: %s}", snapshot.time()));
        try {
            Documents.assertSame(
                    snapshot.slot().database() + " " + find,
                    cluster.read(snapshot.slot().database(), find),
                    selection.in(snapshot.documents()));
            return true;
        } catch (CommandException error) {
            boolean lostShard = snapshot.removals() < cluster.transcript().removals();
            // The history is kept in whole seconds.
            long seconds = Duration.ofNanos(cluster.deployment().clock().nanos() - snapshot.startNanos())
                            .toSeconds()
                    + 1;
            boolean expected = switch (error.code()) {
                case SNAPSHOT_TOO_OLD ->
                    lostShard
                            || cluster.precedesRouters(
                                    snapshot.time().asTimestamp().getValue())
                            || seconds >= cluster.setup().cleanup().historySeconds();
                case MIGRATION_CONFLICT, SHARD_NOT_FOUND -> lostShard;
                default -> false;
            };
            if (!expected) {
                throw new AssertionError(find + " failed", error);
            }
            return false;
        }
    }
}
