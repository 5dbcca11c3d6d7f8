package io.ostraka.sharding.reshard;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.command.InternalCommand;
import io.ostraka.sharding.command.RawCommand;
import io.ostraka.sharding.mover.MoverParts;
import io.ostraka.sharding.shard.ShardIdentity;
import io.ostraka.wire.command.Command;
import io.ostraka.wire.command.Fields;
import io.ostraka.wire.command.Needs;
import io.ostraka.wire.command.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonValue;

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
    private final ReshardRecipient recipient;

    public Resharder(MoverParts parts, Supplier<Optional<ShardIdentity>> identity) {
        this.parts = parts;
        donor = new ReshardDonor(parts);
        recipient = new ReshardRecipient(parts, identity);
    }

    /** Begins to lead. */
    public void start() {
        Thread unused = Thread.ofVirtual().name("resharding").start(donor::start);
    }

    private record FeedRequest(UUID plan, ShardId to, Optional<BsonValue> after) {
        static FeedRequest of(Fields fields) {
            return new FeedRequest(
                    fields.own().asBinary().asUuid(), new ShardId(fields.requiredString("to")), fields.value("after"));
        }

        Optional<RecordId> afterRecord() {
            return after.map(place -> RecordId.of(place.asBinary().getData()));
        }
    }

    private record StepRequest(UUID plan, int attempt, Map<ShardId, Long> at, long millis) {
        static StepRequest of(Fields fields) {
            Map<ShardId, Long> at = new HashMap<>();
            for (BsonValue donor : fields.array("at")) {
                BsonDocument each = donor.asDocument();
                at.put(
                        new ShardId(each.getString("shard").getValue()),
                        each.getInt64("at").getValue());
            }
            return new StepRequest(
                    fields.own().asBinary().asUuid(),
                    (int) fields.wholeNumber("attempt", 0),
                    at,
                    fields.wholeNumber("millis", 0));
        }
    }

    private record ForgetRequest(ReshardPlan plan, boolean committed) {}

    public List<Command<?>> commands() {
        return List.of(
                step("_shardsvrReshardDonate", Resharder::plan, donor::donate),
                step("_shardsvrReshardReceive", Resharder::receive, recipient::receive),
                step(
                        "_shardsvrReshardBlock",
                        StepRequest::of,
                        (request, operation) -> donor.block(request.plan, request.attempt, request.millis, operation)),
                step(
                        "_shardsvrReshardDrain",
                        StepRequest::of,
                        (request, operation) -> recipient.drain(request.plan, request.at, request.millis, operation)),
                step("_shardsvrReshardDecide", StepRequest::of, (request, operation) -> {
                    donor.decide(request.plan, request.attempt, operation);
                    return new BsonDocument();
                }),
                step("_shardsvrReshardUnblock", StepRequest::of, (request, operation) -> {
                    donor.unblock(request.plan, request.attempt, operation);
                    return new BsonDocument();
                }),
                step(
                        "_shardsvrReshardForget",
                        fields -> new ForgetRequest(plan(fields), fields.bool("committed", false)),
                        this::forget),
                step(
                        "_shardsvrReshardProgress",
                        fields -> fields.own().asBinary().asUuid(),
                        (plan, _) -> recipient.progress(plan)),
                step("_shardsvrReshardSample", KeySample.Request::of, (request, _) -> KeySample.of(parts, request)),
                feed("_shardsvrReshardSessions", (request, _) -> reader(request).sessions(request.afterRecord())),
                feed("_shardsvrReshardPage", (request, _) -> reader(request).page(request.afterRecord())),
                feed(
                        "_shardsvrReshardRows",
                        (request, operation) -> reader(request)
                                .rows(request.after.orElseThrow().asInt64().getValue(), operation)));
    }

    private static <R> Command<R> step(
            String name, Function<Fields, R> grammar, BiFunction<R, Operation, BsonDocument> rule) {
        return InternalCommand.of(name, Needs.Kind.CONTROL, grammar, rule);
    }

    private static Command<FeedRequest> feed(String name, BiFunction<FeedRequest, Operation, RawDocument> rule) {
        return new RawCommand<>(name, FeedRequest::of, rule);
    }

    private static ReshardPlan plan(Fields fields) {
        return ReshardPlan.of(fields.requiredDocument("plan").toBson());
    }

    private static ReshardReceipt.Request receive(Fields fields) {
        List<ReshardReceipt.Donor> donors = new ArrayList<>();
        for (BsonValue donor : fields.array("donors")) {
            BsonDocument each = donor.asDocument();
            donors.add(new ReshardReceipt.Donor(
                    new ShardId(each.getString("shard").getValue()),
                    each.getInt64("t0").getValue()));
        }
        List<IndexDefinition> indexes = new ArrayList<>();
        for (BsonValue index : fields.array("indexes")) {
            indexes.add(IndexDefinition.parse(RawDocument.of(index.asDocument()))
                    .assignHash(plan(fields).key()));
        }
        return new ReshardReceipt.Request(
                plan(fields),
                donors,
                fields.requiredDocument("options").toBson(),
                indexes,
                fields.wholeNumber("documents", 0),
                fields.wholeNumber("bytes", 0));
    }

    /** Reshardings under way, for {@code $currentOp}. */
    public List<BsonDocument> shown() {
        List<BsonDocument> rows = new ArrayList<>(donor.shown());
        rows.addAll(recipient.shown());
        return rows;
    }

    private ReshardFeed reader(FeedRequest request) {
        return new ReshardFeed(parts, donor.donated(request.plan), request.to);
    }

    private BsonDocument forget(ForgetRequest request, Operation operation) {
        recipient.forget(request.plan, request.committed, operation);
        donor.forget(request.plan, operation);
        return new BsonDocument();
    }

    @Override
    public void close() {
        donor.close();
        recipient.close();
    }
}
