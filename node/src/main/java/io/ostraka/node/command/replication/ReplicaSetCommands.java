package io.ostraka.node.command.replication;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.NODE_NOT_FOUND;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.ReplicationSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.member.Member;
import io.ostraka.node.set.RaftMembers;
import io.ostraka.node.set.ReplicaSet;
import io.ostraka.node.set.SetConfig;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;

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
    private static final long CATCH_UP_SECONDS = 10;

    /** As in MongoDB: less than a gigabyte, to a petabyte. */
    private static final int OPLOG_MEGABYTES_MIN = 990;

    private static final int OPLOG_MEGABYTES_MAX = 1 << 30;

    private record Reconfig(SetConfig config, boolean force) {}

    private record StepDown(long seconds, long catchUpSeconds, boolean force) {}

    private record Join(String set, UUID incarnation, UUID leader, Optional<RawDocument> members) {}

    private record Promise(UUID maker, boolean give) {}

    private final Member member;
    private final ReplicaSet set;
    private final SnapshotOpener reading;
    private final ReplicaSetStatus status;

    public ReplicaSetCommands(Member member) {
        this.member = member;
        set = member.set();
        reading = new SnapshotOpener(member);
        status = new ReplicaSetStatus(member);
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
                CommandSpec.internal("_ostrakaRaft", CommandRequirements.Kind.CONTROL, ReplicaSetCommands::body)
                        .handle(this::raft),
                CommandSpec.internal("_ostrakaJoin", CommandRequirements.Kind.CONTROL, ReplicaSetCommands::join)
                        .handle(this::join),
                CommandSpec.internal("_ostrakaPromise", CommandRequirements.Kind.CONTROL, ReplicaSetCommands::promise)
                        .handle(this::promise),
                CommandSpec.internal("_ostrakaNoop", CommandRequirements.Kind.CONTROL, _ -> 1)
                        .handle((_, operation) -> noop(operation)),
                CommandSpec.internal("_ostrakaKeep", CommandRequirements.Kind.CONTROL, ReplicaSetCommands::time)
                        .handle(this::keep),
                CommandSpec.internal("_ostrakaReach", CommandRequirements.Kind.CONTROL, ReplicaSetCommands::time)
                        .handle(this::reach),
                CommandSpec.internal(
                                "_ostrakaMember",
                                CommandRequirements.Kind.CONTROL,
                                fields -> fields.string("expected").map(UUID::fromString))
                        .handle((expected, _) -> set.about(expected)));
    }

    private Optional<SetConfig> initiate(Fields fields) {
        fields.ignoreUnknown();
        return fields.own() instanceof BsonDocument given && !given.isEmpty()
                ? Optional.of(SetConfig.given(given))
                : Optional.empty();
    }

    private BsonDocument initiate(Optional<SetConfig> config, Operation operation) {
        set.changes().initiate(config, operation);
        return new BsonDocument();
    }

    private static int statusFields(Fields fields) {
        fields.raw("initialSync");
        return 1;
    }

    private static int configFields(Fields fields) {
        fields.raw("commitmentStatus");
        return 1;
    }

    private BsonDocument config() {
        SetConfig config = set.config().orElseThrow(ReplicaSet::notInitialized);
        return new BsonDocument("config", config.toBson());
    }

    /** Accepts only the primary as a sync source. */
    private BsonDocument syncFrom(String host) {
        SetConfig config = set.config().orElseThrow(ReplicaSet::notInitialized);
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
        return new Reconfig(SetConfig.given(fields.requiredOwnDocument().toBson()), fields.bool("force", false));
    }

    private BsonDocument reconfig(Reconfig request, Operation operation) {
        set.changes().reconfigure(request.config(), request.force(), operation);
        return new BsonDocument();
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
        OplogTruncator.Limits now = member.oplogBounds().get();
        long bytes = asked.megabytes.isPresent() ? (long) (asked.megabytes.getAsDouble() * (1 << 20)) : now.bytes();
        OplogTruncator.Limits next = OplogTruncator.Limits.of(bytes, now.retentionMillis());
        member.oplogBounds().set(asked.hours.isPresent() ? next.retaining(asked.hours.getAsDouble()) : next, operation);
        return new BsonDocument();
    }

    private BsonDocument self() {
        return new BsonDocument("id", new BsonString(member.stamp().memberId().toString()));
    }

    private static byte[] body(Fields fields) {
        return fields.requiredValue("body") instanceof BsonBinary body ? body.getData() : new byte[0];
    }

    private BsonDocument raft(byte[] request, Operation operation) {
        return new BsonDocument("ok", new BsonInt32(1)).append("body", new BsonBinary(set.answer(request)));
    }

    private static BsonTimestamp time(Fields fields) {
        return fields.own().asTimestamp();
    }

    /** Retains a snapshot for a router's snapshot read. */
    private BsonDocument keep(BsonTimestamp time, Operation operation) {
        reading.at(time, operation).close();
        return new BsonDocument();
    }

    /** Advances to a time, so that a router's change stream knows that no earlier event will follow. */
    private BsonDocument reach(BsonTimestamp time, Operation operation) {
        reading.reach(time, "_ostrakaReach", operation);
        return new BsonDocument();
    }

    private BsonDocument noop(Operation operation) {
        member.noop(operation);
        return new BsonDocument();
    }

    private static Join join(Fields fields) {
        return new Join(
                fields.ownString(),
                UUID.fromString(fields.requiredString("incarnation")),
                UUID.fromString(fields.requiredString("leader")),
                fields.document("members"));
    }

    private BsonDocument join(Join request, Operation operation) {
        set.changes()
                .join(
                        request.set(),
                        request.incarnation(),
                        request.leader(),
                        request.members().map(members -> RaftMembers.of(members.toBson())),
                        operation);
        return new BsonDocument();
    }

    private static Promise promise(Fields fields) {
        return new Promise(UUID.fromString(fields.ownString()), fields.bool("give", true));
    }

    private BsonDocument promise(Promise request, Operation operation) {
        operation.checkAlive();
        set.changes().promise(request.maker(), request.give());
        return new BsonDocument();
    }
}
