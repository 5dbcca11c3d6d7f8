package io.ostraka.sync.run;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.documents;

import com.mongodb.MongoTimeoutException;
import io.ostraka.core.time.Clock;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.Failures;
import io.ostraka.sync.client.Output;
import io.ostraka.sync.client.RequestWatchdog;
import io.ostraka.sync.client.Workers;
import io.ostraka.sync.state.Lease;
import io.ostraka.sync.state.StateStore;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Stops and restarts the writes of the source for one cutover. */
@NullMarked
record SourceBlock(Endpoint source, String owner) {
    private static final String OWNER_NOTE = "blockedBy";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private static final BsonDocument WRITES = BsonDocument.parse("""
        {$match: {$or: [
          {'transaction.parameters.autocommit': false},
          {op: {$in: ['insert', 'update', 'remove']}, ns: {$not: /^(admin|config|local)[.]/}},
          {'command.findAndModify': {$exists: true}},
          {'command.bulkWrite': {$exists: true}},
          {'command.commitTransaction': {$exists: true}},
          {'command.pipeline': {$exists: true}, op: 'command', ns: {$not: /^(admin|config|local)[.]/}}
        ]}}""");

    /** Records which cutover may reopen the source. Call it before blocking. */
    void claim() {
        new StateStore(source).setNote(OWNER_NOTE, owner);
    }

    /** Unblocks the source, unless a later cutover has blocked it too. Returns whether it did. */
    boolean reopen() {
        long start = Clock.SYSTEM.nanos();
        boolean ours = new StateStore(source).note(OWNER_NOTE).equals(owner);
        if (Clock.SYSTEM.nanos() - start > Lease.MARGIN.toNanos()) {
            throw new MongoTimeoutException("The source replied too late to rule out a later cutover.");
        }
        if (ours) {
            source.blockWrites(false);
        }
        return ours;
    }

    /** Waits for the writes and transactions that began before the block, because they can still commit. */
    void awaitWriters(Workers workers, Output output, Runnable guard) {
        // A transaction that ends can still be listed as a running commit, which the second pass waits for.
        for (int pass = 0; pass < 2; pass++) {
            Set<String> waiting = writers();
            while (!waiting.isEmpty()) {
                guard.run();
                output.status(() -> "Waiting for " + waiting.size() + " writes or open transactions on the source");
                workers.pause(POLL_INTERVAL);
                waiting.retainAll(writers());
            }
        }
    }

    /**
     * Returns a time after all finished writes, and makes every shard's change stream pass it. Without write access, the
     * streams pass it with the source's own periodic writes.
     */
    static BsonTimestamp barrier(Endpoint side) {
        BsonDocument note = doc("appendOplogNote", 1, "data", doc("msg", "ostraka sync"));
        if (Failures.rejection(() -> side.admin(note)).isPresent()) {
            // A router learns the time of every shard from this command.
            side.admin(doc("listDatabases", 1));
            return side.now();
        }
        BsonTimestamp time = side.now();
        side.admin(note);
        // This write advances the config servers, which a cluster's stream also reads.
        var _ = Failures.rejection(() -> RequestWatchdog.runHarmless(
                () -> new StateStore(side).setNote("barrier", Long.toString(time.getValue()))));
        return time;
    }

    private Set<String> writers() {
        Set<String> found = new HashSet<>();
        source.client()
                .getDatabase("admin")
                .aggregate(
                        List.of(doc("$currentOp", doc("allUsers", true, "idleSessions", true)), WRITES),
                        BsonDocument.class)
                .forEach(operation -> {
                    if (operation.get("transaction") instanceof BsonDocument transaction) {
                        found.add(operation.get("lsid") + " "
                                + transaction.getDocument("parameters").get("txnNumber"));
                    } else if (!isReadOnlyPipeline(operation.getDocument("command", doc()))) {
                        found.add(String.valueOf(operation.get("opid")));
                    }
                });
        return found;
    }

    private static boolean isReadOnlyPipeline(BsonDocument command) {
        return command.containsKey("pipeline")
                && documents(command, "pipeline").stream()
                        .noneMatch(stage -> stage.containsKey("$out") || stage.containsKey("$merge"));
    }
}
