package io.ostraka.acceptance.simulation;

import static io.ostraka.sharding.state.StateCollection.MIGRATION_DONORS;
import static io.ostraka.sharding.state.StateCollection.MIGRATION_RECIPIENTS;

import io.ostraka.acceptance.faults.LossyNetwork;
import io.ostraka.command.transaction.CommitRequests;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.apply.PreparedTransaction;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.member.Member;
import io.ostraka.node.view.OplogReader;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.protocol.MigrationRequests.MoveSessionsRequest;
import io.ostraka.sharding.state.CopyPosition;
import io.ostraka.sharding.state.MigrationDonorDocument;
import io.ostraka.sharding.state.MigrationDonorState;
import io.ostraka.sharding.state.MigrationRecipientDocument;
import io.ostraka.sharding.state.MigrationRecipientState;
import io.ostraka.storage.CacheMutation;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/** Does to the shards of a world what a {@link Mutant} would, from outside. */
final class Mutations {
    private static final long LOOKS_NANOS = 2_000_000;
    private static final long UNBLOCKS_NANOS = 10_000_000;
    private static final long WAITS_NANOS = 30_000_000;
    private static final BsonDocument MIGRATION_PLANS = BsonDocument.parse("{db: 'config', coll: 'movePlans'}");

    /** The header, the flags and the kind of the only section. */
    private static final int REPLY_BODY_OFFSET = 21;

    private final Mutant mutant;
    private final Scheduler clock;
    private final Supplier<List<Member>> shards;
    private final Map<UUID, Long> committing = new HashMap<>();
    private volatile boolean closed;

    Mutations(Mutant mutant, Scheduler clock, LossyNetwork network, Supplier<List<Member>> shards) {
        this.mutant = mutant;
        this.clock = clock;
        this.shards = shards;
        if (mutant == Mutant.ABORTS_PREPARED) {
            Thread.ofVirtual().name("mutant").start(this::abortPrepared);
        }
        if (mutant == Mutant.UNBLOCKS_BY_TIME) {
            Thread unused = Thread.ofVirtual().name("mutant").start(this::unblock);
        }
        if (mutant == Mutant.OPLOG_READ_CACHES_MISSES) {
            network.observeWithAddress(this::beforeRequest);
        }
        if (mutant == Mutant.STREAM_MISSES_RECIPIENT) {
            network.editReplies(Mutations::withoutMigrationEvents);
        }
        if (mutant == Mutant.RESHARDING_FORGETS_FORMER_OWNER) {
            network.editReplies(frame -> without(frame, "upTo", "docs", change -> change.containsKey("i")));
        }
        if (mutant == Mutant.RESHARDING_OMITS_DEFERRED_SESSIONS) {
            network.editReplies(frame -> without(frame, "done", "sessions", _ -> true));
        }
        if (mutant == Mutant.RESHARDING_OMITS_LATE_SESSIONS) {
            network.editReplies(frame -> without(frame, "upTo", "sessions", _ -> true));
        }
        if (mutant == Mutant.RESHARDING_OMITS_LATER_TXN_NUMBERS) {
            network.editReplies(frame -> without(
                    frame,
                    "done",
                    "sessions",
                    record -> record.getArray("stmts").isEmpty()));
        }
        if (mutant == Mutant.MIGRATION_SKIPS_CHANGED_SESSIONS) {
            AtomicBoolean repeated = new AtomicBoolean();
            network.observe(frame -> {
                if (CopyWorld.mentions(frame, MoveSessionsRequest.NAME)) {
                    repeated.set(CopyWorld.mentions(frame, "since"));
                }
            });
            network.editReplies(frame -> without(frame, "done", "sessions", _ -> repeated.get()));
        }
    }

    /** Removes elements from an array of a reply, if that also has the field {@code kind}. */
    private static byte[] without(byte[] frame, String kind, String array, Predicate<BsonDocument> removed) {
        BsonDocument reply = body(frame);
        return reply.containsKey(kind)
                        && reply.getArray(array, new BsonArray())
                                .removeIf(element -> removed.test(element.asDocument()))
                ? withBody(frame, reply)
                : frame;
    }

    /** Returns a mutable copy of a reply. */
    static BsonDocument body(byte[] frame) {
        return RawDocument.of(Arrays.copyOfRange(frame, REPLY_BODY_OFFSET, frame.length))
                .toBson()
                .clone();
    }

    /** Removes the change events of {@code config.movePlans} from a cursor's reply. */
    private static byte[] withoutMigrationEvents(byte[] frame) {
        if (!new String(frame, StandardCharsets.ISO_8859_1).contains("movePlans")) {
            return frame;
        }
        BsonDocument reply = body(frame);
        for (BsonValue field : reply.getDocument("cursor", new BsonDocument()).values()) {
            if (field instanceof BsonArray batch) {
                batch.removeIf(
                        event -> MIGRATION_PLANS.equals(event.asDocument().get("ns")));
            }
        }
        return withBody(frame, reply);
    }

    private static byte[] withBody(byte[] frame, BsonDocument reply) {
        byte[] edited = RawDocument.of(reply).toByteArray();
        return ByteBuffer.allocate(REPLY_BODY_OFFSET + edited.length)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put(frame, 0, REPLY_BODY_OFFSET)
                .put(edited)
                .putInt(0, REPLY_BODY_OFFSET + edited.length)
                .array();
    }

    private void beforeRequest(String address, byte[] frame) {
        if (new String(frame, StandardCharsets.ISO_8859_1).contains("oplog.rs")) {
            shards.get().stream()
                    .filter(shard -> shard.settings().address().get().equals(address))
                    .forEach(Mutations::readIngestedRecords);
        }
    }

    private static void readIngestedRecords(Member shard) {
        try (Snapshot snapshot = shard.snapshot();
                OplogReader oplog = new OplogReader(snapshot, 0, 0)) {
            for (Optional<OplogRow> entry = oplog.next(); entry.isPresent(); entry = oplog.next()) {
                OplogRow.Header header = entry.get().header();
                if (header.kind() == OplogRow.Kind.INSERT
                        && entry.get().postImage().isEmpty()) {
                    header.collection()
                            .flatMap(snapshot.catalog()::find)
                            .ifPresent(collection -> CacheMutation.readAndCacheMiss(
                                    snapshot.store(),
                                    collection.ident(),
                                    header.recordId().orElseThrow()));
                }
            }
        }
    }

    private Operation operation() {
        return Operation.ofProcess("mutant", "admin", Deadline.in(clock, 1_000));
    }

    /** Some set has another leader. */
    void deposed() {
        if (mutant != Mutant.FOLLOWS_FROM_A_NEW_TIME) {
            return;
        }
        for (Member shard : shards.get()) {
            for (MigrationRecipientDocument row : MIGRATION_RECIPIENTS.all(shard.snapshots())) {
                if (row.state() == MigrationRecipientState.PULLING) {
                    change(shard, row);
                }
            }
        }
    }

    private void change(Member shard, MigrationRecipientDocument row) {
        try {
            Void unused =
                    shard.transact(List.of(MIGRATION_RECIPIENTS.namespace()), List.of(), operation(), evaluation -> {
                        CopyPosition from = row.position();
                        MIGRATION_RECIPIENTS.put(
                                evaluation,
                                row.withPosition(new CopyPosition(
                                        from.after(),
                                        from.cloned(),
                                        evaluation.snapshot().time(),
                                        from.skip())));
                        return null;
                    });
        } catch (CommandException notNow) {
            // The next leader is another chance.
        }
    }

    private void unblock() {
        while (!closed) {
            clock.pause(LOOKS_NANOS);
            for (Member shard : closed ? List.<Member>of() : shards.get()) {
                for (MigrationDonorDocument row : MIGRATION_DONORS.all(shard.snapshots())) {
                    boolean late = row.state() == MigrationDonorState.COMMITTING
                            && clock.nanos() - committing.computeIfAbsent(row.id(), _ -> clock.nanos())
                                    > UNBLOCKS_NANOS;
                    if (late) {
                        release(shard, row);
                    }
                }
            }
        }
    }

    private void release(Member shard, MigrationDonorDocument row) {
        Namespace namespace = row.migration().namespace();
        try {
            Void unused = shard.transact(List.of(), List.of(namespace), operation(), evaluation -> {
                Optional<Ownership> owned = evaluation.ownership(namespace);
                evaluation.setOwnership(
                        namespace, owned.map(now -> now.release(row.migration().range())));
                return null;
            });
        } catch (CommandException notNow) {
            // It looks again.
        }
    }

    /**
     * Inserts a document where its key is owned at the beginning, and locks what it needs later.
     *
     * @return whether it did
     */
    boolean insert(Namespace namespace, BsonDocument document, Random random) {
        if (mutant != Mutant.ASKS_BEFORE_LOCKS) {
            return false;
        }
        for (Member shard : shards.get()) {
            if (owns(shard, namespace, document)) {
                clock.pause(random.nextLong(WAITS_NANOS));
                try {
                    Void unused = shard.transact(List.of(namespace), List.of(), operation(), evaluation -> {
                        evaluation.put(namespace, document);
                        return null;
                    });
                    return true;
                } catch (CommandException notNow) {
                    return false;
                }
            }
        }
        return false;
    }

    private static boolean owns(Member shard, Namespace namespace, BsonDocument document) {
        try (Snapshot snapshot = shard.snapshot()) {
            return snapshot.find(namespace)
                    .flatMap(CollectionEntry::ownership)
                    .filter(owned -> owned.owns(owned.key().keyOf(RawDocument.of(document))))
                    .isPresent();
        }
    }

    void close() {
        closed = true;
    }

    private void abortPrepared() {
        while (!closed) {
            for (Member shard : shards.get()) {
                List<PreparedTransaction> prepared = shard.snapshots().prepared();
                clock.pause(UNBLOCKS_NANOS);
                try {
                    prepared.forEach(transaction -> shard.transactionEnds()
                            .applyDecision(
                                    new CommitRequests.DecisionRequest(transaction.id(), Optional.empty()),
                                    operation()));
                } catch (CommandException notPrimary) {
                    // The next round tries again.
                }
            }
        }
    }
}
