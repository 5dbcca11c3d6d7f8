package io.ostraka.sharding.reshard;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.migration.ReshardWriter;
import io.ostraka.node.view.View;
import io.ostraka.sharding.loop.Pause;
import io.ostraka.sharding.mover.MoverParts;
import io.ostraka.sharding.mover.OplogBatch;
import io.ostraka.sharding.mover.SessionIntake;
import io.ostraka.sharding.protocol.ReshardingRequests.Donor;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardPageRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardReceiveRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardRowsRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardSessionsRequest;
import io.ostraka.sharding.remote.ShardClients;
import io.ostraka.sharding.shard.ReshardRows;
import io.ostraka.sharding.shard.StoredRows;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonValue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What comes from one donor of a resharding to one recipient: the records of retryable writes, pages, then rows, in that
 * order and without end. The place it has reached is stored with what it applied. One thread runs it; others look.
 */
final class ReshardStream implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(ReshardStream.class);
    /** Times in a row the donor may not answer before the stream ends; whoever waits for it starts another one. */
    private static final int UNANSWERED_MAX = 50;

    private static final Duration BETWEEN_FAILURES = Duration.ofMillis(200);
    private static final BsonInt64 ONLY = new BsonInt64(1);

    /** Whose stream it is, and whom it tells. */
    interface Owner {
        /** Something was applied, or nothing was there. */
        void moved(List<BsonValue> shared);

        /** Held while rows are applied, so that who writes an {@code _id} sees who else has. */
        Lock applying();

        /** The donor or this shard cannot go on, whoever tries how often. */
        void failed(CommandException why);
    }

    private final MoverParts parts;
    private final ShardClients peers;
    private final ReshardReceiveRequest request;
    private final Donor donor;
    private final ShardId self;
    private final Owner owner;
    private final ReshardWriter copies;
    private final CopyCounts counts = new CopyCounts();
    private final Pause pause;

    /** Has no deadline, because all streams can share one slow link. Heartbeats detect a donor that has failed. */
    private final Operation fetching;

    private BsonDocument progress;
    /** Where the copy of session records is; each stream begins anew, since it may be done twice. */
    private Optional<BsonBinary> sessionsAfter = Optional.empty();

    private boolean sessionsCopied;
    private volatile long upTo = -1;
    private volatile boolean caughtUp;
    private volatile boolean ended;

    /** @param place of the donor among all donors */
    ReshardStream(
            MoverParts parts, ShardClients peers, ReshardReceiveRequest request, int place, ShardId self, Owner owner) {
        pause = new Pause(parts.clock());
        fetching = Operation.ofProcess("reshardCollection", "admin", Deadline.never(parts.clock()));
        this.parts = parts;
        this.peers = peers;
        this.request = request;
        this.donor = request.donors().get(place);
        this.self = self;
        this.owner = owner;
        copies = new ReshardWriter(
                parts.writes(),
                new ReshardWriter.Stream(
                        request.plan().hidden(),
                        ReshardRows.progress(request.plan().id(), donor.shard()),
                        place,
                        request.donors().size()));
        progress = stored();
    }

    private BsonDocument stored() {
        try (View view = parts.views().open()) {
            return StoredRows.all(view, ReshardRows.progress(request.plan().id(), donor.shard())).stream()
                    .findFirst()
                    .orElseGet(() -> new BsonDocument("_id", ONLY)
                            .append("cloned", BsonBoolean.FALSE)
                            .append("upTo", new BsonInt64(donor.t0())));
        }
    }

    ShardId donor() {
        return donor.shard();
    }

    CopyCounts counts() {
        return counts;
    }

    /** The cluster time of the donor up to which everything is here; -1 while pages are missing. */
    long upTo() {
        return upTo;
    }

    /** Whether all pages are here. */
    boolean isCloned() {
        return upTo >= 0;
    }

    /** Whether all but a few rows are here. */
    boolean isCaughtUp() {
        return caughtUp;
    }

    boolean isEnded() {
        return ended;
    }

    void stop() {
        pause.close();
        fetching.kill(ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE.because("The resharding stream was stopped"));
    }

    @Override
    public void run() {
        int unanswered = 0;
        try {
            while (!pause.isClosed() && unanswered < UNANSWERED_MAX) {
                try {
                    step();
                    unanswered = 0;
                } catch (CommandException e) {
                    if (e.code().kind() == ErrorCode.Kind.USER) {
                        owner.failed(e);
                        return;
                    }
                    unanswered++;
                    LOG.debug("{} did not answer: {}", donor.shard(), e.getMessage());
                    boolean unused = pause.await(BETWEEN_FAILURES);
                }
            }
        } finally {
            ended = true;
        }
    }

    private void step() {
        if (!sessionsCopied) {
            sessions();
        } else if (!progress.getBoolean("cloned").getValue()) {
            page();
        } else {
            rows();
        }
    }

    private RawDocument ask(BsonDocument body) {
        return peers.call(
                donor.shard(), "admin", RawDocument.of(body), fetching.task(body.getFirstKey(), fetching.deadline()));
    }

    private void sessions() {
        RawDocument reply = ask(new ReshardSessionsRequest(request.plan().id(), self, sessionsAfter).toBson());
        SessionIntake.merge(parts, reply, Optional.of(request.plan().newUuid()));
        if (reply.find("after") != null) {
            sessionsAfter = Optional.of(reply.get("after").asBinary());
        }
        sessionsCopied = reply.get("done").asBoolean().getValue();
    }

    private void page() {
        long began = parts.clock().nanos();
        RawDocument reply = ask(new ReshardPageRequest(
                        request.plan().id(),
                        self,
                        Optional.ofNullable(progress.get("after")).map(BsonValue::asBinary))
                .toBson());
        BsonDocument next = progress.clone();
        if (reply.find("after") != null) {
            next.put("after", reply.get("after"));
        }
        next.put("cloned", reply.get("done"));
        ReshardWriter.Written written = copies.insertCloned(
                documents(reply),
                RawDocument.of(next),
                parts.operation("reshardCollection").unhurried());
        progress = next;
        counts.page(written, reply.size());
        if (reply.get("busy").asBoolean().getValue() || parts.load().isBusy()) {
            parts.load().rest(began);
        }
    }

    private void rows() {
        RawDocument reply = ask(new ReshardRowsRequest(
                        request.plan().id(), self, progress.getInt64("upTo").getValue(), OplogBatch.skip(progress))
                .toBson());
        List<ReshardWriter.Copied> changes = changes(reply);
        // Before the rows: with them their place is stored, and they are not asked for again.
        SessionIntake.merge(parts, reply, Optional.of(request.plan().newUuid()));
        BsonDocument next = progress.clone();
        OplogBatch.advance(next, reply);
        if (changes.isEmpty()) {
            // A place without changes need not be stored: following it again gives the same.
            progress = next;
        } else {
            Lock applying = owner.applying();
            applying.lock();
            try {
                counts.rows(apply(changes, next));
            } finally {
                applying.unlock();
            }
        }
        // What has come meanwhile is what a batch takes: under steady writes there is never less.
        caughtUp = !reply.get("more").asBoolean().getValue();
        upTo = progress.getInt64("upTo").getValue();
        owner.moved(List.of());
    }

    private ReshardWriter.Written apply(List<ReshardWriter.Copied> changes, BsonDocument next) {
        ReshardWriter.Written written = copies.apply(
                changes,
                RawDocument.of(next),
                parts.operation("reshardCollection").unhurried());
        progress = next;
        owner.moved(written.shared());
        return written;
    }

    private static List<RawDocument> documents(RawDocument page) {
        List<RawDocument> documents = new ArrayList<>();
        for (RawCursor each = page.find("docs").document().cursor(); each.next(); ) {
            documents.add(each.document().find("d").document());
        }
        return documents;
    }

    private static List<ReshardWriter.Copied> changes(RawDocument reply) {
        List<ReshardWriter.Copied> changes = new ArrayList<>();
        RawCursor each = reply.find("docs").document().cursor();
        while (each.next()) {
            RawCursor document = each.document().find("d");
            changes.add(
                    document == null
                            ? new ReshardWriter.Copied.Gone(each.document().get("i"))
                            : new ReshardWriter.Copied.Put(document.document()));
        }
        return changes;
    }

    /** Whether two documents have this {@code _id} here. */
    boolean isShared(BsonValue id) {
        return copies.isShared(id);
    }
}
