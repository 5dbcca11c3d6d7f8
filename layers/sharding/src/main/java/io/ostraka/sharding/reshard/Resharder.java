package io.ostraka.sharding.reshard;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.mover.MoverParts;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardBlockRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardDecideRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardDonateRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardDrainRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardEstimateRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardForgetRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardPageRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardProgressRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardReceiveRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardRowsRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardSampleRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardSessionsRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardUnblockRequest;
import io.ostraka.sharding.shard.ShardIdentity;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.BsonDocument;

/**
 * The reshardings of one shard, out of it and to it, and the commands they need.
 *
 * <pre>
 * { _shardsvrReshardDonate: "db.coll", plan: {} }                       →  { donor, t0, documents, bytes, options, indexes }
 * { _shardsvrReshardReceive: "db.coll", plan: {}, donors: [{shard, t0} ...], options, indexes, documents, bytes }
 *                                                                      →  { caughtUp, documents, bytes }
 * { _shardsvrReshardBlock: uuid, attempt, millis }                      →  { at, documents, bytes, hashes }
 * { _shardsvrReshardDrain: uuid, at: [{shard, at} ...], millis }      →  { documents, bytes, hashes }
 * { _shardsvrReshardDecide: uuid, attempt }                             →  { }
 * { _shardsvrReshardUnblock: uuid, attempt }                            →  { }
 * { _shardsvrReshardForget: "db.coll", plan: {}, committed: bool }      →  { }
 * { _shardsvrReshardSessions: uuid, to: shard, after: BinData? }        →  see ReshardFeed   (recipient → donor)
 * { _shardsvrReshardPage: uuid, to: shard, after: BinData? }            →  see ReshardFeed   (recipient → donor)
 * { _shardsvrReshardRows: uuid, to: shard, after: time }                →  see ReshardFeed   (recipient → donor)
 * { _shardsvrReshardProgress: uuid }                                   →  { remainingOperationTimeEstimatedSecs ... }
 * { _shardsvrReshardSample: "db.coll", key, count }                     →  see KeySample
 * </pre>
 */
public final class Resharder implements AutoCloseable {
    private final MoverParts parts;
    private final ReshardDonor donor;
    private final KeySample sample;
    private final ReshardRecipient recipient;

    public Resharder(MoverParts parts, Supplier<Optional<ShardIdentity>> identity) {
        this.parts = parts;
        donor = new ReshardDonor(parts);
        sample = new KeySample(
                parts.views(), parts.writes().indexer(), parts.writes().ids(), parts.disk());
        recipient = new ReshardRecipient(parts, identity);
    }

    /** Begins to lead. */
    public void start() {
        Thread unused = Thread.ofVirtual().name("resharding").start(donor::start);
    }

    public List<Command<?>> commands() {
        return List.of(
                step(
                        ReshardDonateRequest.NAME,
                        ReshardDonateRequest::parse,
                        (request, operation) -> donor.donate(request.plan(), operation)),
                step(ReshardReceiveRequest.NAME, ReshardReceiveRequest::parse, recipient::receive),
                step(
                        ReshardBlockRequest.NAME,
                        ReshardBlockRequest::parse,
                        (request, operation) ->
                                donor.block(request.plan(), request.attempt(), request.millis(), operation)),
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
                step(ReshardForgetRequest.NAME, ReshardForgetRequest::parse, this::forget),
                step(
                        ReshardProgressRequest.NAME,
                        ReshardProgressRequest::parse,
                        (request, _) -> recipient.progress(request.plan())),
                step(ReshardSampleRequest.NAME, ReshardSampleRequest::parse, (request, _) -> sample.keys(request)),
                step(
                        ReshardEstimateRequest.NAME,
                        ReshardEstimateRequest::parse,
                        (request, _) -> sample.sizes(request).toBson()),
                CommandSpec.internal(
                                ReshardSessionsRequest.NAME,
                                CommandRequirements.Kind.CONTROL,
                                ReshardSessionsRequest::parse)
                        .handleRaw((request, _) ->
                                reader(request.plan(), request.to()).sessions(request.afterRecord())),
                CommandSpec.internal(
                                ReshardPageRequest.NAME, CommandRequirements.Kind.CONTROL, ReshardPageRequest::parse)
                        .handleRaw((request, _) ->
                                reader(request.plan(), request.to()).page(request.afterRecord())),
                CommandSpec.internal(
                                ReshardRowsRequest.NAME, CommandRequirements.Kind.CONTROL, ReshardRowsRequest::parse)
                        .handleRaw((request, operation) ->
                                reader(request.plan(), request.to()).rows(request.after(), request.skip(), operation)));
    }

    private static <R> Command<R> step(
            String name, Function<Fields, R> grammar, BiFunction<R, Operation, BsonDocument> rule) {
        return CommandSpec.internal(name, CommandRequirements.Kind.CONTROL, grammar)
                .handle(rule);
    }

    /** Reshardings under way, for {@code $currentOp}. */
    public List<BsonDocument> shown() {
        List<BsonDocument> rows = new ArrayList<>(donor.shown());
        rows.addAll(recipient.shown());
        return rows;
    }

    private ReshardFeed reader(UUID plan, ShardId to) {
        return new ReshardFeed(parts, donor.donated(plan), to);
    }

    private BsonDocument forget(ReshardForgetRequest request, Operation operation) {
        recipient.forget(request.plan(), request.committed(), operation);
        donor.forget(request.plan(), operation);
        return new BsonDocument();
    }

    @Override
    public void close() {
        donor.close();
        recipient.close();
    }
}
