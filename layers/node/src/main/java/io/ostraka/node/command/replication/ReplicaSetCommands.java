package io.ostraka.node.command.replication;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.NODE_NOT_FOUND;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.request.cluster.ClusterTimeRequests.AdvanceTimeRequest;
import io.ostraka.command.spec.ReplicationSpecs;
import io.ostraka.core.bson.Counts;
import io.ostraka.core.bson.Records;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.member.OplogBounds;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.replicaset.MemberRequests.ForceRequest;
import io.ostraka.replicaset.MemberRequests.HandOverRequest;
import io.ostraka.replicaset.MemberRequests.JoinSetRequest;
import io.ostraka.replicaset.MemberRequests.MemberStatusRequest;
import io.ostraka.replicaset.MemberRequests.NoopRequest;
import io.ostraka.replicaset.MemberRequests.PromiseRequest;
import io.ostraka.replicaset.PrimaryView;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.replicaset.ReplicaSetConfig;
import io.ostraka.storage.directory.Stamp;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@code replSet} commands, and the internal commands between members.
 *
 * <pre>
 * { replSetInitiate: config? }
 * { replSetGetStatus: 1 }  →  see {@link ReplicaSetStatus}
 * { replSetGetConfig: 1 }  →  { config: { _id, version, term, members: [ … ], settings } }
 * { replSetReconfig: config, force: b?, maxTimeMS: n? }
 * { replSetStepDown: seconds, secondaryCatchUpPeriodSecs: n?, force: b? }
 * { replSetSyncFrom: "host:port" }  →  { syncFromRequested, prevSyncTarget }
 * { replSetFreeze: seconds }
 * { replSetMaintenance: b }
 * { replSetResizeOplog: 1, size: megabytes?, minRetentionHours: hours? }
 * { appendOplogNote: 1, data: { … } }
 * { replSetGetRBID: 1 }  →  { rbid }
 * { _isSelf: 1 }  →  { id }
 * </pre>
 */
public final class ReplicaSetCommands {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaSetCommands.class);
    private static final long CATCH_UP_SECONDS = 10;

    /** As in MongoDB: less than a gigabyte, to a petabyte. */
    private static final int OPLOG_MEGABYTES_MIN = 990;

    private static final int OPLOG_MEGABYTES_MAX = 1 << 30;

    private record Reconfig(ConfigValidator config, boolean force) {}

    private record StepDown(long seconds, long catchUpSeconds, boolean force) {}

    private final AtomicWrite atomicWrite;
    private final OplogBounds oplogBounds;
    private final Stamp stamp;
    private final ReplicaSet set;
    private final SnapshotOpener reading;
    private final ReplicaSetStatus status;

    public ReplicaSetCommands(
            SnapshotOpener reading,
            ReplicaSetStatus status,
            AtomicWrite atomicWrite,
            ReplicaSet set,
            OplogBounds oplogBounds,
            Stamp stamp) {
        this.reading = reading;
        this.status = status;
        this.atomicWrite = atomicWrite;
        this.set = set;
        this.oplogBounds = oplogBounds;
        this.stamp = stamp;
    }

    public List<Command<?>> all() {
        return List.of(
                ReplicationSpecs.REPL_SET_INITIATE.withParser(this::initiate).handle(this::initiate),
                ReplicationSpecs.REPL_SET_GET_STATUS
                        .withParser(ReplicaSetCommands::statusFields)
                        .handle((_, operation) -> status.of(operation)),
                ReplicationSpecs.REPL_SET_GET_CONFIG
                        .withParser(ReplicaSetCommands::configFields)
                        .handle((_, _) -> config()),
                ReplicationSpecs.REPL_SET_RECONFIG.withParser(this::reconfig).handle(this::reconfig),
                ReplicationSpecs.REPL_SET_STEP_DOWN
                        .withParser(ReplicaSetCommands::stepDown)
                        .handle(this::stepDown),
                ReplicationSpecs.REPL_SET_STEP_UP
                        .withParser(fields -> {
                            IgnoredOptions.accept(fields, "skipDryRun");
                            return 1;
                        })
                        .handle((_, operation) -> {
                            set.standalone().checkInitiated();
                            set.handOver().stepUp(operation);
                            return new BsonDocument();
                        }),
                CommandSpec.internal(HandOverRequest.NAME, CommandRequirements.Kind.CONTROL, HandOverRequest::parse)
                        .handle((request, operation) -> {
                            set.handOver().to(request.successor(), operation);
                            return new BsonDocument();
                        }),
                ReplicationSpecs.REPL_SET_SYNC_FROM
                        .withParser(Fields::ownString)
                        .handle((from, _) -> syncFrom(from)),
                ReplicationSpecs.REPL_SET_FREEZE
                        .withParser(ReplicaSetCommands::seconds)
                        .handle(this::freeze),
                ReplicationSpecs.REPL_SET_MAINTENANCE
                        .withParser(fields -> isTrue(fields.own()))
                        .handle((out, _) -> maintain(out)),
                ReplicationSpecs.REPL_SET_RESIZE_OPLOG
                        .withParser(ReplicaSetCommands::resize)
                        .handle(this::resizeOplog),
                ReplicationSpecs.REPL_SET_GET_RBID
                        .withParser(_ -> 1)
                        .handle((_, _) -> new BsonDocument("rbid", new BsonInt32(MemberSections.ROLLBACKS))),
                ReplicationSpecs.IS_SELF.withParser(_ -> 1).handle((_, _) -> self()),
                CommandSpec.internal(JoinSetRequest.NAME, CommandRequirements.Kind.CONTROL, JoinSetRequest::parse)
                        .handle(this::join),
                CommandSpec.internal(ForceRequest.NAME, CommandRequirements.Kind.CONTROL, ForceRequest::parse)
                        .handle((request, _) -> {
                            set.force(request);
                            return new BsonDocument();
                        }),
                CommandSpec.internal(PromiseRequest.NAME, CommandRequirements.Kind.CONTROL, PromiseRequest::parse)
                        .handle(this::promise),
                CommandSpec.internal(NoopRequest.NAME, CommandRequirements.Kind.CONTROL, NoopRequest::parse)
                        .handle((_, operation) -> noop(operation)),
                CommandSpec.internal(
                                AdvanceTimeRequest.NAME, CommandRequirements.Kind.CONTROL, AdvanceTimeRequest::parse)
                        .handle(this::reach),
                CommandSpec.internal(
                                MemberStatusRequest.NAME, CommandRequirements.Kind.CONTROL, MemberStatusRequest::parse)
                        .handle((request, _) -> set.about(request.expected())),
                CommandSpec.internal(PrimaryView.COMMAND, CommandRequirements.Kind.CONTROL, Fields::own)
                        .handle((_, operation) -> Records.encode(PrimaryView.read(set, operation))
                                .append(PrimaryView.LINEAGE, Records.encode(PrimaryView.Lineage.read(set)))));
    }

    private Optional<ConfigValidator> initiate(Fields fields) {
        fields.ignoreUnknown();
        return fields.own() instanceof BsonDocument given && !given.isEmpty()
                ? Optional.of(new ConfigValidator(given, set.isOfConfigServers()))
                : Optional.empty();
    }

    private BsonDocument initiate(Optional<ConfigValidator> config, Operation operation) {
        set.standalone().checkReplicated();
        set.changes().initiate(config.map(given -> given.checkedAgainst(set.config())), operation);
        set.group().tell();
        return warn(config.map(ConfigValidator::warnings).orElse(List.of()), new BsonDocument());
    }

    private static BsonDocument warn(List<String> warnings, BsonDocument reply) {
        warnings.forEach(warning -> LogEvent.log(LOG.atWarn(), 20_001_005, "{warning}", warning));
        return warnings.isEmpty()
                ? reply
                : reply.append(
                        "warnings",
                        new BsonArray(warnings.stream().map(BsonString::new).toList()));
    }

    private static int statusFields(Fields fields) {
        IgnoredOptions.accept(fields, "initialSync");
        return 1;
    }

    private static int configFields(Fields fields) {
        IgnoredOptions.accept(fields, "commitmentStatus");
        return 1;
    }

    private BsonDocument config() {
        set.standalone().checkInitiated();
        ReplicaSetConfig config = set.config().orElseThrow(ReplicaSet::notInitialized);
        // The stored form has other number types than MongoDB's reply.
        BsonDocument shown = config.toBson().append("term", Counts.of(config.term()));
        for (BsonValue member : shown.getArray("members")) {
            member.asDocument()
                    .computeIfPresent(
                            "priority",
                            (_, priority) -> new BsonDouble(priority.asNumber().doubleValue()));
        }
        return new BsonDocument(
                "config", set.isOfConfigServers() ? shown.append("configsvr", BsonBoolean.TRUE) : shown);
    }

    /** Accepts only the primary as a sync source. */
    private BsonDocument syncFrom(String host) {
        ReplicaSetConfig config = set.config().orElseThrow(ReplicaSet::notInitialized);
        if (config.member(host).isEmpty()) {
            throw NODE_NOT_FOUND.because("Could not find member \"%s\" in replica set", host);
        }
        if (set.self().filter(self -> self.host().equals(host)).isPresent()) {
            throw INVALID_OPTIONS.because("I cannot sync from myself");
        }
        String primary = set.primary().orElse("");
        if (!host.equals(primary)) {
            throw ILLEGAL_OPERATION.because(
                    "Secondaries always sync from the primary, which is %s. To sync from %s, make it the primary.",
                    primary.isEmpty() ? "currently unknown" : primary, host);
        }
        return new BsonDocument("syncFromRequested", new BsonString(host))
                .append("prevSyncTarget", new BsonString(primary));
    }

    private Reconfig reconfig(Fields fields) {
        return new Reconfig(
                new ConfigValidator(fields.requiredOwnDocument().toBson(), set.isOfConfigServers()),
                fields.bool("force", false));
    }

    private BsonDocument reconfig(Reconfig request, Operation operation) {
        set.standalone().checkInitiated();
        return warn(
                request.config().warnings(),
                set.changes().reconfigure(request.config().checkedAgainst(set.config()), request.force(), operation));
    }

    private static StepDown stepDown(Fields fields) {
        long seconds = seconds(fields);
        boolean force = fields.bool("force", false);
        long catchUp =
                fields.wholeNumber("secondaryCatchUpPeriodSecs", force ? 0 : Math.min(CATCH_UP_SECONDS, seconds));
        if (catchUp < 0) {
            throw BAD_VALUE.because("secondaryCatchUpPeriodSecs period must be a positive or absent");
        }
        if (seconds < catchUp) {
            throw BAD_VALUE.because("stepdown period must be longer than secondaryCatchUpPeriodSecs");
        }
        return new StepDown(seconds, catchUp, force);
    }

    private static long seconds(Fields fields) {
        long seconds = fields.own().isNumber() ? fields.own().asNumber().longValue() : 0;
        if (seconds < 0) {
            throw BAD_VALUE.because("the number of seconds must be 0 or more, found %d", seconds);
        }
        return seconds;
    }

    private BsonDocument stepDown(StepDown request, Operation operation) {
        set.handOver().stepDown(request.catchUpSeconds() * 1000, request.seconds() * 1000, request.force(), operation);
        return new BsonDocument();
    }

    private BsonDocument freeze(long seconds, Operation operation) {
        set.handOver().freeze(seconds * 1000, operation);
        return new BsonDocument();
    }

    private static boolean isTrue(BsonValue value) {
        return value.isNumber() ? value.asNumber().doubleValue() != 0 : value.equals(org.bson.BsonBoolean.TRUE);
    }

    private BsonDocument maintain(boolean out) {
        set.maintain(out);
        return new BsonDocument();
    }

    private record Resize(OptionalDouble megabytes, OptionalDouble hours) {}

    private static Resize resize(Fields fields) {
        Resize asked = new Resize(fields.number("size"), fields.number("minRetentionHours"));
        if (asked.megabytes.isEmpty() && asked.hours.isEmpty()) {
            throw INVALID_OPTIONS.because("replSetResizeOplog needs 'size' or 'minRetentionHours'");
        }
        asked.megabytes.ifPresent(megabytes -> {
            if (!(megabytes >= OPLOG_MEGABYTES_MIN && megabytes <= OPLOG_MEGABYTES_MAX)) {
                throw BAD_VALUE.because(
                        "BSON field 'size' value must be from %d to %d megabytes, actual value '%s'",
                        OPLOG_MEGABYTES_MIN, OPLOG_MEGABYTES_MAX, megabytes);
            }
        });
        asked.hours.ifPresent(hours -> {
            if (!(hours >= 0 && hours <= OplogTruncator.Limits.RETENTION_HOURS_MAX)) {
                throw BAD_VALUE.because("BSON field 'minRetentionHours' value must be >= 0, actual value '%s'", hours);
            }
        });
        return asked;
    }

    /** The size applies whenever this member is primary, because truncation is replicated. */
    private BsonDocument resizeOplog(Resize asked, Operation operation) {
        OplogTruncator.Limits now = oplogBounds.get();
        long bytes = asked.megabytes.isPresent() ? (long) (asked.megabytes.getAsDouble() * (1 << 20)) : now.bytes();
        OplogTruncator.Limits next = OplogTruncator.Limits.of(bytes, now.retentionMillis());
        oplogBounds.set(asked.hours.isPresent() ? next.retaining(asked.hours.getAsDouble()) : next, operation);
        return new BsonDocument();
    }

    private BsonDocument self() {
        return new BsonDocument("id", new BsonString(stamp.memberId().toString()));
    }

    /** Advances to a time, so that a router's change stream knows that no earlier event will follow. */
    private BsonDocument reach(AdvanceTimeRequest request, Operation operation) {
        reading.reach(request.time(), AdvanceTimeRequest.NAME, operation);
        return new BsonDocument();
    }

    private BsonDocument noop(Operation operation) {
        atomicWrite.noop(operation);
        return new BsonDocument();
    }

    private BsonDocument join(JoinSetRequest request, Operation operation) {
        set.changes().join(request, operation);
        return new BsonDocument();
    }

    private BsonDocument promise(PromiseRequest request, Operation operation) {
        operation.checkAlive();
        set.changes().promise(request.initiator(), request.give());
        return new BsonDocument();
    }
}
