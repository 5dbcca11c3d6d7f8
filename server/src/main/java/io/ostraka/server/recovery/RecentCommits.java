package io.ostraka.server.recovery;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.core.bson.Records;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Permit;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.apply.CommitIndex;
import io.ostraka.node.apply.PreparedTransaction;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.view.OplogReader;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The transactions across shards that one shard has committed in a period, from its oplog.
 *
 * @param gap why the list may be incomplete, or null
 */
@NullMarked
public record RecentCommits(List<Commit> commits, @Nullable String gap) {
    private static final String COMMAND = "_ostrakaRecentCommits";
    private static final int MAX_COMMITS = 20_000;
    private static final int MAX_KEY_LENGTH = 200;
    private static final long DECISION_WAIT_SECONDS = 20;

    /** A transaction, which has the same commit time on all of its shards, and its first change on this one. */
    public record Commit(long time, String namespace, String documentKey) {
        /** Omits the key, which holds values of the document, unless the user can read its database. */
        Commit visibleTo(Permit permit) {
            return documentKey.isEmpty()
                            || permit.mayRead(Namespace.parse(namespace).database())
                    ? this
                    : new Commit(time, namespace, "(key hidden)");
        }
    }

    /** The commit times after {@code after}, up to {@code through}. */
    public record Period(long after, long through) {
        BsonDocument toCommand() {
            return new BsonDocument(COMMAND, Records.encode(this));
        }
    }

    static Command<?> command(Snapshots snapshots) {
        return CommandSpec.internal(
                        COMMAND,
                        CommandRequirements.Kind.READ,
                        fields -> Records.decode(
                                Period.class, fields.requiredOwnDocument().toBson()))
                .handle((period, operation) -> Records.encode(read(snapshots, period, operation)));
    }

    private static RecentCommits read(Snapshots snapshots, Period period, Operation operation) {
        String gap = null;
        CompletableFuture<?>[] undecided = snapshots.prepared().stream()
                .filter(prepared -> prepared.time() <= period.through())
                .map(PreparedTransaction::decided)
                .toArray(CompletableFuture<?>[]::new);
        if (!operation.waitFor(CompletableFuture.allOf(undecided), TimeUnit.SECONDS.toNanos(DECISION_WAIT_SECONDS))) {
            gap = "it still waits for the decision of a prepared transaction";
        }
        List<Commit> commits = new ArrayList<>();
        try (Snapshot snapshot = snapshots.open();
                CommitIndex index = new CommitIndex(snapshot.store(), period.after() + 1, 0)) {
            if (snapshot.oplogFrom() > period.after()) {
                gap = "its oplog no longer reaches back to the loss";
            }
            for (CommitIndex.Segment segment = index.next();
                    segment != null && segment.commitTime() <= period.through();
                    segment = index.next()) {
                operation.checkAlive();
                if (commits.size() == MAX_COMMITS) {
                    return new RecentCommits(commits, "it has more than " + MAX_COMMITS + " of them from that time");
                }
                if (commits.isEmpty() || commits.getLast().time() != segment.commitTime()) {
                    commits.add(describe(snapshot, segment));
                }
            }
        }
        return new RecentCommits(commits, gap);
    }

    private static Commit describe(Snapshot snapshot, CommitIndex.Segment segment) {
        try (OplogReader oplog = new OplogReader(snapshot, segment.appliedTime(), segment.first())) {
            OplogRow row = oplog.next().orElse(null);
            if (row == null || row.time() != segment.appliedTime()) {
                return new Commit(segment.commitTime(), "", "");
            }
            String key = row.header()
                    .documentKey()
                    .map(found -> found.toBson().toJson())
                    .orElse("");
            return new Commit(
                    segment.commitTime(),
                    row.header().namespace().toString(),
                    key.substring(0, Math.min(key.length(), MAX_KEY_LENGTH)));
        }
    }
}
