package io.ostraka.router.gather;

import io.ostraka.command.transaction.TransactionId;
import io.ostraka.command.watch.StreamPoll;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Waits;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import io.ostraka.query.run.DocumentFragments;
import io.ostraka.router.remote.ConfigServers;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import io.ostraka.wire.replicaset.ReplicaSetClient.MemberReply;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A cursor open on one shard, with the documents fetched and not yet taken. One thread at a time. */
public final class ShardCursor {
    private static final long CLOSES_MILLIS = 5_000;

    /** About what stands around a cursor in a reply. */
    private static final int OVERHEAD = 16;

    private static final long DOCUMENT_OVERHEAD = 32;

    private final ShardId shard;
    private final ReplicaSetClient set;
    private final String host;
    private final boolean needsPrimary;
    private final String database;
    private final String collection;
    private final Optional<RawDocument> collation;
    private RawDocument opening;
    private final Deque<RawDocument> fetched = new ArrayDeque<>();
    private Optional<DocumentFragments> fragments = Optional.empty();
    private @Nullable RawDocument assembled;
    private long id;
    private volatile long bufferedBytes;
    private Optional<RawDocument> resumeToken = Optional.empty();
    private OptionalLong parkedIn = OptionalLong.empty();

    /** Takes over the cursor in a member's reply: {@code {cursor: {firstBatch, id, ns}}}. */
    public ShardCursor(ShardId shard, ReplicaSetClient set, MemberReply opened) {
        this.shard = shard;
        this.set = set;
        host = opened.host();
        needsPrimary = opened.needsPrimary();
        opening = opened.reply();
        collation = Optional.ofNullable(opening.find("collation"))
                .map(field -> field.document().compact());
        RawDocument cursor = opening.find("cursor").document();
        String namespace = cursor.find("ns").string();
        int dot = namespace.indexOf('.');
        database = namespace.substring(0, dot);
        collection = namespace.substring(dot + 1);
        take(cursor, "firstBatch");
    }

    /** Opens a cursor on the config server primary. */
    public static ShardCursor onConfig(
            ConfigServers config, String database, RawDocument command, Operation operation) {
        return new ShardCursor(
                ShardId.CONFIG, config.set(), config.set().runOnPrimary(database, command, Map.of(), true, operation));
    }

    /** Opens another cursor on this cursor's member, whether that is primary or not. */
    public ShardCursor openOnSameMember(RawDocument command, Operation operation) {
        RawDocument anyState = new RawBuilder()
                .elements(command)
                .openDocument("$readPreference")
                .put("mode", "nearest")
                .close()
                .build();
        return new ShardCursor(
                shard, set, new MemberReply(host, false, set.runOn(host, database, anyState, operation)));
    }

    /** Declares that the shard runs a join and may send fragments. Call it before the first document is read. */
    public void reassembleWith(DocumentFragments assembler) {
        fragments = Optional.of(assembler);
    }

    void releaseFragments() {
        fragments.ifPresent(DocumentFragments::close);
    }

    /** Returns the collation that the shard reported for a transaction's aggregation. */
    public Optional<RawDocument> reportedCollation() {
        return collation;
    }

    public ShardId shard() {
        return shard;
    }

    /**
     * The answer to the client where this is all there is to find: as the shard gave it, its documents not looked at. Asked before
     * any is taken.
     */
    public Optional<RawDocument> whole() {
        if (id != 0) {
            return Optional.empty();
        }
        return Optional.of(new RawBuilder(opening.size() + OVERHEAD)
                .element(opening.find("cursor"))
                .buildShortLived());
    }

    private void take(RawDocument cursor, String batch) {
        id = cursor.find("id").int64();
        resumeToken = Optional.ofNullable(cursor.find("postBatchResumeToken"))
                .map(field -> field.document().compact());
        RawCursor mailbox = resumeToken.isPresent() ? cursor.find(StreamPoll.PARKED_IN) : null;
        parkedIn = mailbox == null ? OptionalLong.empty() : OptionalLong.of(mailbox.int64());
        RawCursor element = cursor.find(batch).document().cursor();
        while (element.next()) {
            fetched.add(element.document());
        }
        bufferedBytes = cursor.array().length + DOCUMENT_OVERHEAD * fetched.size();
    }

    /** The next document, left where it is; null where none is fetched. */
    public RawDocument peek() {
        if (fragments.isEmpty()) {
            return fetched.peek();
        }
        while (assembled == null && !fetched.isEmpty()) {
            assembled = fragments.get().add(fetched.remove());
        }
        return assembled;
    }

    public RawDocument poll() {
        RawDocument next = fragments.isEmpty() ? fetched.poll() : peek();
        assembled = null;
        if (fetched.isEmpty()) {
            opening = RawDocument.EMPTY;
            bufferedBytes = 0;
        }
        return next;
    }

    /** Of a change stream: the place after all that has been fetched. */
    public Optional<RawDocument> resumeToken() {
        return resumeToken;
    }

    /** Whether there is nothing fetched and something to fetch. */
    boolean mustFetch() {
        return peek() == null && id != 0;
    }

    public boolean isOver() {
        return id == 0 && peek() == null;
    }

    /** Fetches the next batch. */
    void fetch(int maxDocuments, Operation operation) {
        fetch(maxDocuments, OptionalLong.empty(), operation);
    }

    /**
     * The same of a cursor that may wait for news.
     *
     * @param waitMillis how long
     */
    public void fetch(int maxDocuments, OptionalLong waitMillis, Operation operation) {
        opening = RawDocument.EMPTY;
        RawBuilder getMore = new RawBuilder().put("getMore", id).put("collection", collection);
        if (maxDocuments < Integer.MAX_VALUE) {
            getMore.put("batchSize", Math.max(1, maxDocuments));
        }
        waitMillis.ifPresent(millis -> getMore.put("maxTimeMS", millis));
        if (operation.isInTransaction()) {
            TransactionId.of(operation).addTo(getMore);
        }
        // A cursor survives a step-down on its member. A change stream reopens on the new primary; a transaction ends.
        boolean followsPrimary = needsPrimary && (resumeToken.isPresent() || operation.isInTransaction());
        RawDocument reply = operation
                .waits()
                .during(
                        Waits.Kind.SHARD,
                        shard.name(),
                        () -> followsPrimary
                                ? set.run(database, getMore.build(), Map.of(), false, operation)
                                : set.runOn(host, database, getMore.build(), operation));
        take(reply.find("cursor").document(), "nextBatch");
    }

    public MemberLink member() {
        return new MemberLink(set, host, needsPrimary);
    }

    /** Returns the ID of the mailbox in which the last reply parked this change stream's cursor. */
    public OptionalLong parkedIn() {
        return parkedIn;
    }

    /** Returns the documents that are fetched and not yet taken. */
    public List<RawDocument> buffered() {
        return List.copyOf(fetched);
    }

    /** Reads it to its end. */
    public void forEach(Operation operation, Consumer<RawDocument> take) {
        while (!isOver()) {
            if (mustFetch()) {
                fetch(Integer.MAX_VALUE, operation);
            } else {
                take.accept(poll());
            }
        }
    }

    /** Ends it on the shard, if it is open there. */
    public void close(Clock clock) {
        if (id == 0) {
            return;
        }
        RawDocument kill = new RawBuilder()
                .put("killCursors", collection)
                .openArray("cursors")
                .put("0", id)
                .close()
                .build();
        id = 0;
        Operation operation = Operation.ofProcess("killCursors", database, Deadline.in(clock, CLOSES_MILLIS));
        if (set.runOn(host, database, kill, operation).find("cursorsKilled") == null) {
            throw new IllegalStateException("killCursors answers which were killed");
        }
    }

    public boolean isOpen() {
        return id != 0;
    }

    /** The size of the last batch, until all of it has been taken. Any thread may call this. */
    public long bufferedBytes() {
        return bufferedBytes;
    }
}
