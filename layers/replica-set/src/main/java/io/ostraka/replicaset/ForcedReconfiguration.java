package io.ostraka.replicaset;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Timeouts;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.replication.raft.RaftMember;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs {@code replSetReconfig} with {@code force}. If a majority is running, at old or new addresses, its primary makes the
 * change and nothing is lost. Otherwise the survivor with the longest log starts a new Raft group; see decision 53. Single-use.
 */
@NullMarked
final class ForcedReconfiguration {
    private static final Logger LOG = LoggerFactory.getLogger(ForcedReconfiguration.class);
    private static final String UNCHECKED = "unchecked";
    private static final long ELECTION_WAIT_MILLIS = 30_000;

    /** Under a longer election timeout, which can be hours, the command starts the election itself. */
    private static final long MAX_AWAITED_TIMEOUT_MILLIS = 10_000;

    /** Makes drivers and config servers prefer the new term and version to any that the lost members have reached. */
    private static final int STEP = 10_000;

    /** The router has just waited for the lost members, so this second check can be short. */
    private static final long LOST_MEMBER_TIMEOUT_MILLIS = 1_000;

    private final ReplicaSet set;
    private final RaftGroup raft;
    private final StoredConfig present;
    private final ReplicaSetConfig wanted;

    /** Empty if an operator has given the configuration. */
    private final Optional<PlannedRecovery> plan;

    private final Operation operation;
    private final Map<String, MemberProbe> byHost = new LinkedHashMap<>();
    private final Map<String, String> failures = new ConcurrentHashMap<>();

    /** The running members of the current group. */
    private final Map<UUID, MemberProbe> running = new LinkedHashMap<>();

    ForcedReconfiguration(
            ReplicaSet set, ReplicaSetConfig wanted, Optional<PlannedRecovery> plan, Operation operation) {
        this.set = set;
        this.plan = plan;
        this.operation = operation;
        raft = set.raft().orElseThrow(ReplicaSet::notInitialized);
        present = set.known().orElseThrow(ReplicaSet::notInitialized);
        this.wanted = Reconfiguration.checked(present.config(), wanted, true);
    }

    /** Starts the new group if a crash prevented that. Without it, the term stays low and nothing stops the lost members. */
    static void resume(ReplicaSet set, Operation operation) {
        if (set.group().isAlone() && !set.superseded().all().isEmpty()) {
            set.known().ifPresent(known -> set.changes().grow(known.config().term(), operation));
        }
    }

    BsonDocument run() {
        if (plan.isPresent()) {
            probe();
            // A plan replaces a working majority only to end a dispute.
            if (canElect() && !set.history().isDisputed()) {
                throw PlannedRecovery.outdated(set, "a majority of its voters replies to " + set.configuredAddress());
            }
            return recover();
        }
        if (!voters().equals(List.of(set.parts().self()))
                || set.group().leadership().isEmpty()) {
            probe();
            if (!canElect()) {
                return recover();
            }
            announceAddresses();
            MemberProbe primary = awaitPrimary();
            try {
                return runOn(primary);
            } catch (CommandException e) {
                if (e.code().kind() != ErrorCode.Kind.FAILOVER) {
                    throw e;
                }
                // A primary that could not reach the moved members may have been about to step down.
                return runOn(awaitPrimary());
            }
        }
        return runHere();
    }

    private List<UUID> voters() {
        return raft.membership().members().stream()
                .filter(RaftMember::votes)
                .map(RaftMember::id)
                .toList();
    }

    private boolean canElect() {
        List<UUID> voters = voters();
        return 2 * voters.stream().filter(running::containsKey).count() > voters.size()
                && running.values().stream().anyMatch(this::canBePrimary);
    }

    private BsonDocument runOn(MemberProbe primary) {
        checkKeepsPrimary(primary);
        return isSelf(primary) ? runHere() : forward(primary);
    }

    private void checkKeepsPrimary(MemberProbe primary) {
        if (!isWanted(primary)) {
            throw ErrorCode.NODE_NOT_FOUND.because(
                    "Cannot force the configuration: it omits the primary, %s. Run rs.stepDown() there or stop it first.",
                    primary.host());
        }
    }

    private BsonDocument runHere() {
        set.changes().reconfigureOnPrimary(wanted, true, operation);
        return new BsonDocument();
    }

    /** A majority whose members all have priority 0, or are all outdated, never elects a primary. */
    private boolean canBePrimary(MemberProbe member) {
        return member.state() == MemberState.PRIMARY
                || (!member.isOutdated()
                        && present.member(member.id())
                                .map(ReplicaSetConfig.Member::isElectable)
                                .orElse(true));
    }

    private boolean isSelf(MemberProbe member) {
        return member.process().equals(set.identity().process().getValue());
    }

    private void probe() {
        Map<String, CompletableFuture<Optional<MemberProbe>>> probes = new LinkedHashMap<>();
        for (ReplicaSetConfig config : List.of(wanted, present.config())) {
            for (ReplicaSetConfig.Member member : config.members()) {
                probes.computeIfAbsent(member.host(), host -> Async.supply("force-probe", () -> probe(host)));
            }
        }
        probes.forEach((host, probe) -> operation
                .await(probe)
                .filter(found -> isWanted(found) || !isDispensable(found))
                .ifPresent(found -> byHost.put(host, found)));
        if (byHost.values().stream().noneMatch(found -> isSelf(found) && isWanted(found))) {
            throw ErrorCode.NODE_NOT_FOUND.because(
                    "No host described in new configuration with replica set name %s maps to this node%s",
                    set.name(), failureAt(set.parts().address().get()));
        }
        for (MemberProbe found : byHost.values()) {
            MemberProbe first = found.isInGroupOf(set) ? running.putIfAbsent(found.id(), found) : null;
            if (first != null && !first.process().equals(found.process())) {
                throw rejected(String.format(
                        Locale.ROOT,
                        "%s and %s are copies of one member. Stop one of them.",
                        first.host(),
                        found.host()));
            }
        }
    }

    private Optional<MemberProbe> probe(String host) {
        boolean lost = plan.isPresent() && wanted.member(host).isEmpty();
        return MemberProbe.of(
                set.calls(),
                set.name(),
                host,
                lost ? LOST_MEMBER_TIMEOUT_MILLIS : Timeouts.MEMBER_STATUS.millis(),
                operation,
                error -> failures.put(host, String.valueOf(error.getMessage())));
    }

    /**
     * An outdated copy serves nothing, and its host sets it aside once the new group has a primary. A member that only lags
     * behind the lost ones counts as outdated too, but it may have acknowledged writes that this member lacks.
     */
    private boolean isDispensable(MemberProbe member) {
        return member.isOutdated()
                && (member.isDisputed()
                        || !member.isInGroupOf(set)
                        || raft.hasEnded()
                        || !member.isAheadOf(raft.log().end()));
    }

    /** A running member can be unreachable too, for example if its certificate names its former host. */
    private String failureAt(String host) {
        return failures.containsKey(host) ? " (" + failures.get(host) + ")" : "";
    }

    private boolean isWanted(MemberProbe member) {
        return wanted.member(member.host()).isPresent();
    }

    private static CommandException rejected(String reason) {
        return ErrorCode.NEW_REPLICA_SET_CONFIGURATION_INCOMPATIBLE.because(
                "Cannot force the configuration: %s", reason);
    }

    private void announceAddresses() {
        Map<UUID, String> addresses = new HashMap<>();
        running.forEach((id, member) -> addresses.put(id, member.host()));
        if (!present.addresses().entrySet().containsAll(addresses.entrySet())) {
            checkBeforeAnnouncing();
            running.values()
                    .forEach(member ->
                            tell(member, new MemberRequests.ForceRequest(raft.incarnation(), addresses, false)));
        }
    }

    /** The primary stores announced addresses even if it then rejects the configuration. */
    private void checkBeforeAnnouncing() {
        running.values().stream()
                .filter(member -> member.state() == MemberState.PRIMARY)
                .forEach(this::checkKeepsPrimary);
        Map<Integer, UUID> ids = new HashMap<>();
        for (ReplicaSetConfig.Member member : wanted.members()) {
            MemberProbe found = byHost.get(member.host());
            UUID id = present.ids().get(member.id());
            if (found != null && found.isInGroupOf(set)) {
                ids.put(member.id(), found.id());
            } else if (id != null
                    && !running.containsKey(id)
                    && (found == null
                            || member.host().equals(present.addresses().get(id)))) {
                ids.put(member.id(), id); // This member can start later.
            }
        }
        var _ = set.changes().identify(wanted, ids, operation);
    }

    private void tell(MemberProbe member, MemberRequests.ForceRequest request) {
        var _ = set.calls().ask(member.host(), request.toBson(), ReplicaSet.bounded(operation, ELECTION_WAIT_MILLIS));
    }

    private MemberProbe awaitPrimary() {
        Deadline deadline = Deadline.in(set.parts().clock(), ELECTION_WAIT_MILLIS + MAX_AWAITED_TIMEOUT_MILLIS);
        while (!deadline.hasPassed()) {
            for (MemberProbe member : running.values()) {
                if (set.monitor()
                        .probeHost(member.host(), operation)
                        .filter(now -> now.state() == MemberState.PRIMARY)
                        .isPresent()) {
                    return member;
                }
            }
            if (raft.elections().timeoutMillis() > MAX_AWAITED_TIMEOUT_MILLIS) {
                for (MemberProbe member : running.values()) {
                    if (stepUp(member)) {
                        return member;
                    }
                }
            }
            operation.sleep(Duration.ofNanos(ReplicaSet.LOOK_AGAIN_NANOS));
        }
        throw ErrorCode.NOT_WRITABLE_PRIMARY.because(
                "Cannot force the configuration: a majority is running, but has elected no primary. Start or unfreeze an electable member.");
    }

    private boolean stepUp(MemberProbe member) {
        try {
            var _ = set.calls()
                    .ask(
                            member.host(),
                            new BsonDocument("replSetStepUp", BsonBoolean.TRUE),
                            ReplicaSet.bounded(operation, ELECTION_WAIT_MILLIS));
            return true;
        } catch (CommandException e) {
            operation.checkAlive();
            LOG.debug("{} did not step up", member.host(), e);
            return false;
        }
    }

    private BsonDocument forward(MemberProbe member) {
        BsonDocument config = wanted.toBson().append("settings", wanted.settings());
        BsonDocument reply = set.calls()
                .ask(
                        member.host(),
                        new BsonDocument("replSetReconfig", config).append("force", BsonBoolean.TRUE),
                        operation);
        reply.keySet().retainAll(Set.of("lostMembers", "recoveredThrough", "warning", UNCHECKED));
        return reply;
    }

    private BsonDocument recover() {
        StoredConfig next = identify();
        for (MemberProbe member : running.values()) {
            if (member.isLocked()) {
                throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                        "Cannot force a configuration while %s is locked by fsyncLock. Run db.fsyncUnlock() there first.",
                        member.host());
            }
        }
        MemberProbe newest = running.values().stream()
                .max(((Comparator<MemberProbe>) MemberProbe::compareLog)
                        .thenComparing(member -> plan.isPresent() && isSelf(member))
                        .thenComparing(this::isElectable)
                        .thenComparing(MemberProbe::id))
                .orElseThrow();
        if (plan.isPresent() && !isSelf(newest)) {
            throw PlannedRecovery.outdated(set, newest.host() + " has later writes than the planned survivor");
        }
        if (!isElectable(newest)) {
            throw rejected(String.format(
                    Locale.ROOT, "%s has the latest writes, so it needs a priority above 0.", newest.host()));
        }
        if (!isSelf(newest)) {
            return forward(newest);
        }
        set.parts().engine().files().checkNotFrozen("force a configuration");
        if (plan.isPresent()) {
            // The primary adds the other survivors by itself, which takes as long as their resync.
            set.changes().change(() -> {
                var _ = replaceGroup(next);
            });
            return new BsonDocument();
        }
        BsonDocument reply = checkPlacement();
        set.changes().change(() -> reply.putAll(replaceGroup(next)));
        try {
            set.changes().membership.follow(operation);
        } catch (CommandException e) {
            LOG.debug("The primary will add the remaining members when they are reachable", e);
        }
        return reply;
    }

    /** Throws if this member has missed a migration. Returns the field that says so if that could not be checked. */
    private BsonDocument checkPlacement() {
        try {
            set.checkRecovery(operation);
            return new BsonDocument();
        } catch (CommandException e) {
            operation.checkAlive();
            if (e.code() == ErrorCode.ILLEGAL_OPERATION) {
                throw e;
            }
            return new BsonDocument(
                    UNCHECKED,
                    new BsonString(
                            "The check for missed migrations did not run, because no config server primary replied."
                                    + " A forced configuration of the config servers makes it."));
        }
    }

    private boolean isElectable(MemberProbe member) {
        return wanted.member(member.host())
                .filter(ReplicaSetConfig.Member::isElectable)
                .isPresent();
    }

    private StoredConfig identify() {
        for (MemberProbe found : byHost.values()) {
            if (!found.isFree()
                    && !(found.isInGroupOf(set) && isWanted(Objects.requireNonNull(running.get(found.id()))))) {
                throw rejected(
                        found.isInGroupOf(set)
                                ? String.format(
                                        Locale.ROOT,
                                        "%s is still running. Stop it, or keep it in the configuration.",
                                        found.host())
                                : String.format(
                                        Locale.ROOT,
                                        "%s has left this member's replica set or was recovered separately. Check its rs.status().",
                                        found.host()));
            }
        }
        Map<Integer, UUID> ids = new HashMap<>();
        for (ReplicaSetConfig.Member member : wanted.members()) {
            MemberProbe found = byHost.get(member.host());
            if (found == null && member.votes()) {
                throw ErrorCode.NODE_NOT_FOUND.because(
                        "Cannot force the configuration: %s is unreachable%s. Start it, or remove it from the configuration.",
                        member.host(), failureAt(member.host()));
            }
            if (found != null) {
                set.format().checkJoining(found.host(), found.status());
            }
            ids.put(member.id(), found == null ? set.parts().ids().uuid() : found.id());
        }
        if (Set.copyOf(ids.values()).size() < ids.size()) {
            throw ErrorCode.INVALID_REPLICA_SET_CONFIG.because(
                    "two of the hosts are the same member. %s", DuplicateMember.REMEDY);
        }
        ReplicaSetConfig config = wanted.with(
                Math.clamp((long) wanted.version() + STEP, 1, Integer.MAX_VALUE),
                raft.elections().term() + STEP);
        return new StoredConfig(present.config().setId().map(config::withSetId).orElse(config), ids);
    }

    /** A crash before the old log is deleted continues as a {@link MajorityLossRecovery}. */
    private BsonDocument replaceGroup(StoredConfig next) {
        if (!set.raft().equals(Optional.of(raft))) {
            throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "Another forced reconfiguration has just finished. Check rs.conf().");
        }
        // The caller's disconnect must not stop this halfway.
        Operation own = Operation.ofProcess(
                "replSetReconfig", "admin", Deadline.never(set.parts().clock()));
        UUID self = set.parts().self();
        StoredConfig alone = StoredConfig.alone(
                next.config()
                        .withMembers(List.of(next.member(self).orElseThrow()))
                        .with(next.config().version() - 1, next.config().term()),
                self);
        Optional<MajorityLossRecovery.Intent> intent = plan.map(planned ->
                new MajorityLossRecovery.Intent(raft.incarnation(), alone, planned.lost(), planned.mayLoseWrites()));
        set.leaveGroup();
        MajorityLossRecovery.start(set, intent);
        BsonDocument loss = reportLoss();
        List<BsonDocument> decision = intent.isPresent()
                ? intent.get()
                        .decision(
                                set,
                                set.parts().data().time(),
                                plan.orElseThrow().inspection().get())
                : set.history().superseding();
        set.startAlone();
        set.superseded().record(raft.incarnation(), alone, decision, own);
        MajorityLossRecovery.end(set, own);
        set.changes().grow(next.config().term(), own);
        set.changes().store(next, own);
        running.values().stream()
                .filter(member -> !isSelf(member))
                .forEach(member -> tell(member, new MemberRequests.ForceRequest(raft.incarnation(), Map.of(), true)));
        return loss;
    }

    private List<String> lostMembers() {
        return present.addresses().entrySet().stream()
                .filter(member -> !running.containsKey(member.getKey()))
                .map(Map.Entry::getValue)
                .sorted()
                .toList();
    }

    private BsonDocument reportLoss() {
        BsonTimestamp time = new BsonTimestamp(set.parts().data().time());
        List<String> lost = plan.map(PlannedRecovery::lost).orElseGet(this::lostMembers);
        String warning = String.format(
                Locale.ROOT,
                "Writes after %s that reached only %s are lost, even if acknowledged. Keep those members stopped, and keep their files. See docs/runbooks/lost-majority.md.",
                Instant.ofEpochSecond(Integer.toUnsignedLong(time.getTime())),
                String.join(" and ", lost));
        LogEvent.log(LOG.atWarn(), 20_001_002, "Recovering from the loss of a majority: {warning}", warning);
        return new BsonDocument(
                        "lostMembers",
                        new BsonArray(lost.stream().map(BsonString::new).toList()))
                .append("recoveredThrough", time)
                .append("warning", new BsonString(warning));
    }
}
