package io.ostraka.sharding.reshard;

import static io.ostraka.sharding.state.StateCollection.RESHARD_DONORS;
import static io.ostraka.sharding.state.StateCollection.RESHARD_RECIPIENTS;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.mover.CopyJobs;
import io.ostraka.sharding.mover.CopyPeers;
import io.ostraka.sharding.protocol.Replies.ReshardingIsOpenReply;
import io.ostraka.sharding.protocol.ReshardingReplies.DonateReply;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardBlockRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardDecideRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardDonateRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardDrainRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardEstimateRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardForgetRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardPageRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardPollRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardProgressRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardReceiveRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardRowsRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardSampleRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardSessionsRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardUnblockRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardingIsOpenRequest;
import io.ostraka.sharding.protocol.TrialRequests.DescribeRequest;
import io.ostraka.sharding.protocol.TrialRequests.TrialBatchRequest;
import io.ostraka.sharding.protocol.TrialRequests.TrialRequest;
import io.ostraka.sharding.protocol.VerificationRequests.Digest;
import io.ostraka.sharding.protocol.VerificationRequests.DigestRequest;
import io.ostraka.sharding.protocol.VerificationRequests.PinRequest;
import io.ostraka.sharding.protocol.VerificationRequests.VerifyRequest;
import io.ostraka.sharding.shard.RangeDeleter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.BsonDocument;

/** A shard's resharding commands, as donor and as recipient. */
public final class Resharder implements AutoCloseable {
    private final CopyJobs jobs;
    private final CopyPeers peers;
    private final Snapshots snapshots;
    private final RangeDeleter deleter;
    private final ReshardDonor donor;
    private final KeySample sample;
    private final ReentrantLock lifecycle = new ReentrantLock();
    private final Map<UUID, CopyVerifier> verifiers = new ConcurrentHashMap<>();
    private final ReshardRecipient recipient;

    public Resharder(
            CopyJobs jobs,
            CopyPeers peers,
            Snapshots snapshots,
            RangeDeleter deleter,
            ReshardDonor donor,
            ReshardRecipient recipient,
            KeySample sample) {
        this.jobs = jobs;
        this.peers = peers;
        this.snapshots = snapshots;
        this.deleter = deleter;
        this.donor = donor;
        this.recipient = recipient;
        this.sample = sample;
    }

    /** Starts the recovery of a new primary. */
    public void start() {
        jobs.term().task("resharding-recovery").once(_ -> donor.start());
        recipient.dropTrials();
    }

    public List<Command<?>> commands() {
        return List.of(
                step(
                        ReshardDonateRequest.NAME,
                        ReshardDonateRequest::parse,
                        (request, operation) -> exclusively(operation, () -> donate(request.plan(), operation))),
                step(
                        VerifyRequest.NAME,
                        VerifyRequest::parse,
                        (request, operation) ->
                                verifier(request.plan()).verify(operation).toBson()),
                step(
                        PinRequest.NAME,
                        PinRequest::parse,
                        (request, _) -> verifier(request.plan()).pin()),
                step(
                        DigestRequest.NAME,
                        DigestRequest::parse,
                        (request, operation) -> Digest.toReply(Optional.ofNullable(verifiers.get(request.plan()))
                                .orElseThrow(CopyVerifier::snapshotLost)
                                .digest(request, operation))),
                step(DescribeRequest.NAME, DescribeRequest::parse, (request, _) -> {
                    try (Snapshot snapshot = snapshots.open()) {
                        return reply(ReshardDonor.describe(
                                request.plan(), request.convertsIndexes(), recipient.self(), snapshot));
                    }
                }),
                step(
                        TrialRequest.NAME,
                        TrialRequest::parse,
                        (request, operation) ->
                                recipient.trial(request.receive(), operation).toBson()),
                CommandSpec.internal(TrialBatchRequest.NAME, CommandRequirements.Kind.CONTROL, TrialBatchRequest::parse)
                        .handleRaw(
                                (request, operation) -> donor.trialFeed(request.plan(), request.to(), recipient.self())
                                        .documents(request.after(), operation)
                                        .toRaw()),
                step(ReshardReceiveRequest.NAME, ReshardReceiveRequest::parse, (request, operation) -> {
                    expectSwitchIfVerified(request.plan().id());
                    return recipient.receive(request, operation).toBson();
                }),
                step(ReshardPollRequest.NAME, ReshardPollRequest::parse, (request, operation) -> {
                    expectSwitchIfVerified(request.plan());
                    return recipient.poll(request.plan(), operation).toBson();
                }),
                step(
                        ReshardBlockRequest.NAME,
                        ReshardBlockRequest::parse,
                        (request, operation) -> donor.block(
                                        request.plan(), request.attempt(), request.millis(), operation)
                                .toBson()),
                step(
                        ReshardDrainRequest.NAME,
                        ReshardDrainRequest::parse,
                        (request, operation) ->
                                recipient.drain(request.plan(), request.timesByDonor(), request.millis(), operation)),
                step(ReshardDecideRequest.NAME, ReshardDecideRequest::parse, (request, operation) -> {
                    donor.decide(request.plan(), request.attempt(), operation);
                    return new BsonDocument();
                }),
                step(ReshardUnblockRequest.NAME, ReshardUnblockRequest::parse, (request, operation) -> {
                    donor.unblock(request.plan(), request.attempt(), operation);
                    return new BsonDocument();
                }),
                step(
                        ReshardForgetRequest.NAME,
                        ReshardForgetRequest::parse,
                        (request, operation) -> exclusively(operation, () -> forget(request, operation))),
                step(
                        ReshardProgressRequest.NAME,
                        ReshardProgressRequest::parse,
                        (request, _) -> recipient.progress(request.plan(), verified(request.plan()))),
                step(ReshardSampleRequest.NAME, ReshardSampleRequest::parse, (request, _) -> sample.keys(request)),
                step(
                        ReshardEstimateRequest.NAME,
                        ReshardEstimateRequest::parse,
                        (request, _) -> sample.sizes(request).toBson()),
                CommandSpec.internal(
                                ReshardSessionsRequest.NAME,
                                CommandRequirements.Kind.CONTROL,
                                ReshardSessionsRequest::parse)
                        .handleRaw((request, _) -> reader(request.plan(), request.to())
                                .sessions(request.afterRecord())
                                .toRaw()),
                CommandSpec.internal(
                                ReshardPageRequest.NAME, CommandRequirements.Kind.CONTROL, ReshardPageRequest::parse)
                        .handleRaw((request, operation) -> reader(request.plan(), request.to())
                                .documents(request.after(), operation)
                                .toRaw()),
                CommandSpec.internal(
                                ReshardRowsRequest.NAME, CommandRequirements.Kind.CONTROL, ReshardRowsRequest::parse)
                        .handleRaw((request, operation) -> {
                            donor.acknowledge(request.plan(), request.to(), request.stored());
                            return reader(request.plan(), request.to())
                                    .changes(request, operation)
                                    .toRaw();
                        }));
    }

    /** The coordinator polls again after the verification, and then blocks writes. */
    private void expectSwitchIfVerified(UUID plan) {
        if (verifiers.containsKey(plan)) {
            recipient.expectSwitch(plan);
        }
    }

    private static <R> Command<R> step(
            String name, Function<Fields, R> grammar, BiFunction<R, Operation, BsonDocument> rule) {
        return CommandSpec.internal(name, CommandRequirements.Kind.CONTROL, grammar)
                .handle(rule);
    }

    /** Reshardings under way, for {@code $currentOp}. */
    public List<BsonDocument> shown() {
        List<BsonDocument> rows = new ArrayList<>(donor.shown());
        rows.addAll(recipient.shown(this::verified));
        return rows;
    }

    /** A request that arrives after the abort must not pin the oplog again. */
    private BsonDocument donate(ReshardPlan plan, Operation operation) {
        if (!ReshardingIsOpenReply.parse(peers.callConfig(new ReshardingIsOpenRequest(plan).toBson()))
                .open()) {
            throw ErrorCode.RESHARD_COLLECTION_ABORTED.because("The resharding of '%s' has ended", plan.namespace());
        }
        closeVerifier(plan); // After a failed revert, the next one must verify again.
        recipient.expectNoSwitch(plan.id());
        return reply(donor.donate(plan, recipient.self(), operation));
    }

    private BsonDocument exclusively(Operation operation, Supplier<BsonDocument> step) {
        operation.awaitLock(
                lifecycle, TimeUnit.MILLISECONDS.toNanos(jobs.limits().callMillis()));
        try {
            return step.get();
        } finally {
            lifecycle.unlock();
        }
    }

    private static BsonDocument reply(Optional<DonateReply> donor) {
        return donor.map(DonateReply::toBson).orElseGet(DonateReply::none);
    }

    /** A late request must not open a snapshot that nothing would close. */
    private CopyVerifier verifier(ReshardPlan plan) {
        jobs.term().operation().checkAlive();
        return verifiers.computeIfAbsent(plan.id(), id -> {
            try (Snapshot snapshot = snapshots.open()) {
                if (RESHARD_DONORS.find(snapshot, id).isEmpty()
                        && RESHARD_RECIPIENTS.find(snapshot, id).isEmpty()) {
                    throw ErrorCode.RESHARD_COLLECTION_ABORTED.because(
                            "The resharding of '%s' has ended", plan.namespace());
                }
            }
            return new CopyVerifier(jobs, snapshots, deleter, plan);
        });
    }

    private Optional<StepMeter> verified(UUID plan) {
        return Optional.ofNullable(verifiers.get(plan)).map(CopyVerifier::scanned);
    }

    private void closeVerifier(ReshardPlan plan) {
        Optional.ofNullable(verifiers.remove(plan.id())).ifPresent(CopyVerifier::close);
    }

    private ReshardFeed reader(UUID plan, ShardId to) {
        return donor.feed(plan, to, recipient.self());
    }

    private BsonDocument forget(ReshardForgetRequest request, Operation operation) {
        recipient.forget(request.plan(), request.committed(), operation);
        if (request.committed()) {
            donor.dropReplaced(request.plan(), operation);
        }
        donor.forget(request.plan(), operation);
        closeVerifier(request.plan());
        return new BsonDocument();
    }

    @Override
    public void close() {
        verifiers.values().forEach(CopyVerifier::close);

        recipient.close();
    }
}
