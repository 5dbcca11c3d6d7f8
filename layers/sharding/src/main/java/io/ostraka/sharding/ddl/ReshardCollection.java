package io.ostraka.sharding.ddl;

import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.OPERATION_FAILED;
import static io.ostraka.core.error.ErrorCode.RESHARDING_CRITICAL_SECTION_TIMEOUT;
import static io.ostraka.core.error.ErrorCode.RESHARD_COLLECTION_ABORTED;
import static io.ostraka.core.error.ErrorCode.SHARD_NOT_FOUND;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.catalog.Reshardings;
import io.ostraka.sharding.protocol.DdlRequests.RefreshPlacementRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.BlockedDonor;
import io.ostraka.sharding.protocol.ReshardingRequests.Donor;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardBlockRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardDecideRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardDonateRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardDrainRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardForgetRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardReceiveRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardUnblockRequest;
import io.ostraka.sharding.stats.CopyCounters;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;

/**
 * {@code reshardCollection}: copies a collection to where another shard key wants its documents, and puts the copy in its
 * place.
 *
 * <p><b>States.</b> {@code begin}: the catalog notes it, and no chunk begins to move. {@code settle}: none is moving.
 * {@code donate}: each owner fixes the time rows are followed from. {@code clone}: recipients copy and follow, until they
 * have all but the last rows. {@code block}: writers wait. {@code drain}: recipients take the last rows. {@code decide}:
 * readers wait as well, and the owners go no way back by themselves; that none let writers go since {@code block} makes the
 * what both sides have add up comparably. {@code commit}: the catalog takes the new placement, which is the moment it happens. {@code release}: shards put the copy in the collection's place. {@code forget}: nothing is
 * left of it. {@code unblock}: it took too long, writers go on, and it is tried again from {@code clone}. {@code end},
 * {@code abort}: as if it had never been.
 *
 * <p><b>On failover.</b> Until the catalog has taken the new placement nothing is decided. From {@code block} on no state is
 * stored but {@code release}, with that placement; a leader that finds {@code block} lets the writers go on and begins again
 * from {@code clone}. What the last leader sent late carries the number of its attempt, and shards refuse it.
 *
 * <p><b>On abort.</b> By a user, by a refusal of a shard, or if writers had to be let go too often. Only before commit.
 */
public final class ReshardCollection implements Coordinator {
    public static final String TYPE = Reshardings.TYPE;
    /** For how long writers may wait in a first attempt; later ones may take longer, up to the second. */
    private static final long FIRST_BLOCK_MILLIS = 500;

    private static final long LAST_BLOCK_MILLIS = 8_000;
    /** Attempts, each in the time given, before it is given up. */
    private static final int ATTEMPTS = 20;

    private enum State {
        NEW,
        BEGIN,
        SETTLE,
        DONATE,
        CLONE,
        BLOCK,
        DRAIN,
        DECIDE,
        COMMIT,
        RELEASE,
        FORGET,
        UNBLOCK,
        END,
        ABORT,
        DONE
    }

    private final BsonDocument asked;
    private final ReshardPlan plan;
    private final List<ShardId> shards;
    private State state;
    private int attempt;
    /** What owners said in donate: {@code [{shard, t0, documents, bytes, options, indexes} ...]}. */
    private BsonArray donors;
    /** What owners said in block: {@code [{shard, at} ...]}, and what their documents add up to. */
    private BsonArray blocked = new BsonArray();

    private DocumentSum documents = DocumentSum.NONE;
    /** What has arrived. */
    private DocumentSum arrived = DocumentSum.NONE;
    /** Why it was stopped, as a reply. */
    private BsonDocument error;

    /**
     * @param asked what the client asked for, to know it again
     * @param shards all shards of the cluster
     */
    public ReshardCollection(BsonDocument asked, ReshardPlan plan, List<ShardId> shards) {
        this(new BsonDocument("state", new BsonString(State.NEW.name()))
                .append("asked", asked)
                .append("plan", plan.toBson())
                .append("shards", ShardNames.toBson(shards))
                .append("attempt", new BsonInt32(0))
                .append("donors", new BsonArray())
                .append("error", new BsonDocument()));
    }

    private ReshardCollection(BsonDocument stored) {
        asked = stored.getDocument("asked");
        plan = ReshardPlan.of(stored.getDocument("plan"));
        shards = ShardNames.of(stored.getArray("shards"));
        state = State.valueOf(stored.getString("state").getValue());
        attempt = stored.getInt32("attempt").getValue();
        donors = stored.getArray("donors");
        error = stored.getDocument("error");
    }

    /** Reads {@link #toBson}. */
    public static ReshardCollection of(BsonDocument stored) {
        return new ReshardCollection(stored);
    }

    @Override
    public BsonDocument toBson() {
        return stored(state);
    }

    private BsonDocument stored(State state) {
        return new BsonDocument("_id", id())
                .append("state", new BsonString(state.name()))
                .append("asked", asked)
                .append("plan", plan.toBson())
                .append("shards", ShardNames.toBson(shards))
                .append("attempt", new BsonInt32(attempt))
                .append("donors", donors)
                .append("error", error);
    }

    @Override
    public Optional<BsonDocument> shown() {
        return Optional.of(ReshardingRow.of(plan, shownState(state), donors, error));
    }

    /** Counts it, now and when it has ended. */
    void count(CopyCounters counters, CompletableFuture<BsonDocument> result) {
        counters.started(plan.purpose());
        var unused = result.whenComplete((_, error) -> {
            if (error == null) {
                counters.succeeded(plan.purpose());
            } else {
                counters.failed(
                        plan.purpose(),
                        error instanceof CommandException why && why.code() == RESHARD_COLLECTION_ABORTED);
            }
        });
    }

    /** The state of a stored one in the words clients know. */
    public static String shownState(BsonDocument stored) {
        return shownState(State.valueOf(stored.getString("state").getValue()));
    }

    private static String shownState(State state) {
        return switch (state) {
            case NEW, BEGIN, SETTLE -> "initializing";
            case DONATE -> "preparing-to-donate";
            case CLONE -> "cloning";
            case UNBLOCK -> "applying";
            case BLOCK, DRAIN, DECIDE -> "blocking-writes";
            case COMMIT, RELEASE, FORGET -> "committing";
            case END, ABORT -> "aborting";
            case DONE -> "done";
        };
    }

    @Override
    public BsonDocument id() {
        return Coordinator.id(TYPE, plan.namespace().toString());
    }

    @Override
    public boolean isToBeStored() {
        return switch (state) {
            case DRAIN, DECIDE, COMMIT, RELEASE -> false;
            default -> true;
        };
    }

    /** No collection: changes of it end a resharding first, and the catalog sees to the rest. */
    @Override
    public List<String> holds() {
        return List.of("resharding " + plan.namespace());
    }

    @Override
    public BsonDocument request() {
        return asked;
    }

    @Override
    public boolean isDone() {
        return state == State.DONE;
    }

    @Override
    public BsonDocument result() {
        if (!error.isEmpty()) {
            throw CommandException.fromReply(error);
        }
        return new BsonDocument();
    }

    @Override
    public List<Effect> on(Event event) {
        return switch (event) {
            case Event.Started _ when state == State.NEW -> become(State.BEGIN);
            case Event.Resumed _ ->
                switch (state) {
                    case BLOCK -> become(State.UNBLOCK);
                    default -> effects();
                };
            case Event.Committed(var step) when isOf(step) -> become(afterCommit());
            case Event.Replied(var step, var replies) when isOf(step) -> replied(replies);
            case Event.Watched(var step, var replies, var ask) when isOf(step) -> watched(replies, ask);
            case Event.Refused(var step, var why) when isOf(step) -> refused(why);
            // Late or repeated news is normal: effects may run twice.
            case Event.Started _, Event.Committed _, Event.Replied _, Event.Watched _, Event.Refused _ -> List.of();
        };
    }

    private boolean isOf(String step) {
        return step.equals(step());
    }

    private String step() {
        return state.name() + " " + attempt;
    }

    private List<Effect> become(State next) {
        state = next;
        return effects();
    }

    private State afterCommit() {
        return switch (state) {
            case BEGIN -> State.SETTLE;
            case SETTLE -> State.DONATE;
            case COMMIT -> State.RELEASE;
            case END -> State.ABORT;
            default -> throw new IllegalStateException(state + " changes nothing in the catalog");
        };
    }

    private List<Effect> replied(Map<ShardId, BsonDocument> replies) {
        return switch (state) {
            case DONATE -> {
                donors = new BsonArray();
                replies.entrySet().stream()
                        .filter(reply -> reply.getValue().getBoolean("donor").getValue())
                        .sorted(Map.Entry.comparingByKey())
                        .forEach(reply -> donors.add(reply.getValue()
                                .append("shard", new BsonString(reply.getKey().name()))));
                yield donors.isEmpty()
                        ? give(NAMESPACE_NOT_FOUND.because("'%s' does not exist on any shard", plan.namespace()))
                        : become(State.CLONE);
            }
            case BLOCK -> {
                blocked = new BsonArray();
                documents = DocumentSum.NONE;
                replies.forEach((shard, reply) -> {
                    documents = documents.plus(DocumentSum.in(reply));
                    blocked.add(new BsonDocument("shard", new BsonString(shard.name())).append("at", reply.get("at")));
                });
                yield become(State.DRAIN);
            }
            case DRAIN -> {
                arrived = replies.values().stream().map(DocumentSum::in).reduce(DocumentSum.NONE, DocumentSum::plus);
                yield become(State.DECIDE);
            }
            case DECIDE ->
                arrived.equals(documents)
                        ? become(State.COMMIT)
                        : give(OPERATION_FAILED.because(
                                "Resharding of '%s' failed checksum verification: the copy has %d documents and %d bytes,"
                                        + " the original %d and %d. The collection is unchanged.",
                                plan.namespace(),
                                arrived.documents(),
                                arrived.bytes(),
                                documents.documents(),
                                documents.bytes()));
            case RELEASE -> become(State.FORGET);
            case UNBLOCK ->
                attempt < ATTEMPTS
                        ? become(State.CLONE)
                        : give(RESHARDING_CRITICAL_SECTION_TIMEOUT.because(
                                "Resharding of '%s' timed out in the critical section %d times. Retry when fewer long "
                                        + "writes and transactions are running.",
                                plan.namespace(), attempt));
            case FORGET, ABORT -> become(State.DONE);
            default -> throw new IllegalStateException(state + " asks no shard");
        };
    }

    private List<Effect> watched(Map<ShardId, BsonDocument> replies, Reshardings.Ask ask) {
        if (ask == Reshardings.Ask.ABORT) {
            return give(RESHARD_COLLECTION_ABORTED.because(
                    "The %s of '%s' was aborted", plan.purpose().word(), plan.namespace()));
        }
        boolean caughtUp = replies.values().stream()
                .allMatch(reply -> reply.getBoolean("caughtUp").getValue());
        if (!caughtUp) {
            return effects();
        }
        attempt++;
        return become(State.BLOCK);
    }

    private List<Effect> refused(CommandException why) {
        if (why.code() == SHARD_NOT_FOUND) {
            // All others have done it, and who is not in the cluster any more has nothing to learn or to forget.
            switch (state) {
                case RELEASE -> {
                    return become(State.FORGET);
                }
                case FORGET, ABORT -> {
                    return become(State.DONE);
                }
                default -> {
                    // It is needed: the resharding ends.
                }
            }
        }
        return switch (state) {
            case BLOCK, DRAIN, DECIDE ->
                why.code() == RESHARDING_CRITICAL_SECTION_TIMEOUT ? become(State.UNBLOCK) : give(why);
            case BEGIN, SETTLE, DONATE, CLONE, COMMIT -> give(why);
            case FORGET -> {
                // Some shard has not learnt of its end: it is told again.
                state = State.RELEASE;
                yield List.of();
            }
            // Only forward: it is asked for again until it is done.
            case NEW, RELEASE, UNBLOCK, END, ABORT, DONE -> List.of();
        };
    }

    private List<Effect> give(CommandException why) {
        error = why.toReply();
        return become(State.END);
    }

    private List<ShardId> donorIds() {
        return donors.stream()
                .map(donor -> new ShardId(donor.asDocument().getString("shard").getValue()))
                .toList();
    }

    private List<Effect> effects() {
        return switch (state) {
            case NEW, DONE -> List.of();
            case BEGIN -> List.of(new Effect.BeginResharding(step(), plan));
            case SETTLE -> List.of(new Effect.SettleMoves(step(), plan.namespace()));
            case DONATE -> toAll(shards, new ReshardDonateRequest(plan).toBson());
            case CLONE -> List.of(new Effect.WatchResharding(step(), plan, toRecipients()));
            case BLOCK -> toAll(donorIds(), new ReshardBlockRequest(plan.id(), attempt, millis()).toBson());
            case DRAIN ->
                toAll(
                        plan.recipients(),
                        new ReshardDrainRequest(
                                        plan.id(),
                                        attempt,
                                        blocked.stream()
                                                .map(BlockedDonor::parse)
                                                .toList(),
                                        millis())
                                .toBson());
            case DECIDE -> toAll(donorIds(), new ReshardDecideRequest(plan.id(), attempt).toBson());
            case COMMIT ->
                List.of(new Effect.CommitResharding(
                        step(),
                        plan,
                        donorIds(),
                        InitialChunks.rows(plan.newUuid(), plan.newGeneration(), plan.key(), plan.parts()),
                        stored(State.RELEASE)));
            case RELEASE -> toAll(affected(), new RefreshPlacementRequest(plan.namespace(), false).toBson());
            case UNBLOCK -> toAll(donorIds(), new ReshardUnblockRequest(plan.id(), attempt).toBson());
            case END ->
                List.of(new Effect.EndResharding(
                        step(),
                        plan,
                        error.getString("errmsg", new BsonString("")).getValue()));
            case FORGET, ABORT -> toAll(shards, new ReshardForgetRequest(plan, state == State.FORGET).toBson());
        };
    }

    private long millis() {
        return Math.min(LAST_BLOCK_MILLIS, FIRST_BLOCK_MILLIS << Math.clamp(attempt - 1L, 0, ATTEMPTS));
    }

    private List<ShardId> affected() {
        return Stream.concat(donorIds().stream(), plan.recipients().stream())
                .distinct()
                .sorted()
                .toList();
    }

    private List<Effect> toAll(List<ShardId> those, BsonDocument command) {
        return List.of(Effect.Call.toAll(step(), those, command));
    }

    /** What all donors held when they began. */
    private long total(String what) {
        return donors.stream()
                .mapToLong(donor -> donor.asDocument().getInt64(what).getValue())
                .sum();
    }

    private Map<ShardId, BsonDocument> toRecipients() {
        List<Donor> from = donors.stream().map(Donor::parse).toList();
        Map<ShardId, BsonDocument> commands = new HashMap<>();
        for (ShardId recipient : plan.recipients()) {
            long mine = plan.parts().stream()
                    .filter(part -> part.shard().equals(recipient))
                    .count();

            BsonDocument first = donors.getFirst().asDocument();
            commands.put(
                    recipient,
                    new ReshardReceiveRequest(
                                    plan,
                                    from,
                                    total("documents") * mine / plan.parts().size(),
                                    total("bytes") * mine / plan.parts().size(),
                                    first.getDocument("options"),
                                    first.getArray("indexes"))
                            .toBson());
        }
        return commands;
    }
}
