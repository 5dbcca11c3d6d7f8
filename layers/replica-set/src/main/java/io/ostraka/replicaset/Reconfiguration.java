package io.ostraka.replicaset;

import static io.ostraka.core.error.ErrorCode.ALREADY_INITIALIZED;
import static io.ostraka.core.error.ErrorCode.CANNOT_INITIALIZE_NODE_WITH_DATA;
import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.INVALID_REPLICA_SET_CONFIG;
import static io.ostraka.core.error.ErrorCode.NEW_REPLICA_SET_CONFIGURATION_INCOMPATIBLE;
import static io.ostraka.core.error.ErrorCode.NODE_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.NOT_WRITABLE_PRIMARY;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.replication.raft.RaftMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.bson.BsonDocument;
import org.bson.types.ObjectId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** How a set is made and its members come and go. One change at a time; safe for many threads. */
public final class Reconfiguration {
    private static final Logger LOG = LoggerFactory.getLogger(Reconfiguration.class);

    private final ReplicaSet set;
    private final ReentrantLock changing = new ReentrantLock();
    final RaftMembership membership;
    private final InitiationPledge promise;

    Reconfiguration(ReplicaSet set) {
        this.set = set;
        membership = new RaftMembership(set);
        promise = new InitiationPledge(set.parts().clock());
    }

    /**
     * Makes a set of members that have no data, but for this one.
     *
     * @param given the configuration; this member alone if there is none
     * @throws CommandException 23 AlreadyInitialized, 74 NodeNotFound, 93 InvalidReplicaSetConfig, 110
     */
    public void initiate(Optional<ReplicaSetConfig> given, Operation operation) {
        initiate(given, DataFormat.LATEST, operation);
    }

    /** Initiates a replica set whose data format is at most {@code maxFormat}, as that of a new shard must be. */
    public void initiate(Optional<ReplicaSetConfig> given, int maxFormat, Operation operation) {
        change(() -> {
            if (set.isUnconfiguredPrimary()) {
                initiateWithData(given, operation);
                return;
            }
            boolean begun = hasBegun(operation);
            if (!begun && !set.isFree()) {
                throw ALREADY_INITIALIZED.because("already initialized");
            }
            ReplicaSetConfig config = given.orElseGet(() -> ReplicaSetConfig.alone(
                    set.parts().name(), set.parts().address().get(), 0));
            checkNew(config, given.isPresent());
            StoredConfig wanted = identify(config, Map.of(), operation);
            ReplicaSetConfig.Member self = wanted.member(set.parts().self())
                    .orElseThrow(() -> INVALID_REPLICA_SET_CONFIG.because(
                            "No host described in new configuration with replica set name %s maps to this node",
                            set.parts().name()));
            if (!self.isElectable()) {
                throw INVALID_REPLICA_SET_CONFIG.because(
                        "This node, %s, is not electable under the new configuration. Run replSetInitiate on a member with a priority above 0.",
                        self.host());
            }
            int format = set.format()
                    .common(
                            config.members().stream()
                                    .map(ReplicaSetConfig.Member::host)
                                    .filter(host -> !host.equals(self.host()))
                                    .toList(),
                            operation);
            askForPromises(wanted.addresses(), operation);
            if (!begun && config.members().size() == 1) {
                set.startAloneAs(self.host());
            } else if (!begun) {
                set.group()
                        .become(RaftGroup.create(
                                ReplicaSet.settings(set.parts(), set.calls()),
                                set.parts().ids().uuid(),
                                List.of(RaftMembership.raftMember(set.parts().self(), self))));
            }
            awaitLeadership(operation);
            // A crash after the configuration would leave a replica set that nothing gives its format.
            set.format().enable(Math.min(format, maxFormat), operation);
            ReplicaSetConfig made = config.with(config.version(), set.term()).withSetId(newSetId());
            store(new StoredConfig(made, wanted.ids()), operation);
            membership.follow(operation);
        });
    }

    /** Makes the first configuration of a member that has run alone. */
    private void initiateWithData(Optional<ReplicaSetConfig> given, Operation operation) {
        ReplicaSetConfig present = set.config().orElseThrow(ReplicaSet::notInitialized);
        ReplicaSetConfig config = given.orElse(present);
        checkNew(config, given.isPresent());
        awaitLeadership(operation);
        promise.check(set.parts().self());
        Map<Integer, MemberProbe> prepared = set.prepared.find(config, operation);
        Map<Integer, UUID> ids = new HashMap<>();
        if (!prepared.isEmpty()) {
            Map<UUID, String> hosts = new HashMap<>(
                    Map.of(set.parts().self(), set.parts().address().get()));
            prepared.forEach((number, member) -> {
                ids.put(number, member.id());
                hosts.put(member.id(), member.host());
            });
            askForPromises(hosts, operation);
            set.prepared.record(ids.values(), operation);
        }
        // Drivers may know a prepared member as a primary, and ignore one with an earlier term.
        long minTerm =
                prepared.values().stream().mapToLong(MemberProbe::term).max().orElse(0);
        replace(present, config, false, ids, minTerm, operation);
    }

    /** Whether this member began to make a set and died before it was configured: nobody else can be in that one. */
    private boolean hasBegun(Operation operation) {
        boolean alone = set.raft().map(raft -> raft.membership().members()).orElse(List.of()).stream()
                .map(RaftMember::id)
                .toList()
                .equals(List.of(set.parts().self()));
        if (!alone || set.known().isPresent()) {
            return false;
        }
        awaitLeadership(operation); // then all there is in the log is known
        return set.known().isEmpty();
    }

    /** Asks everybody in the order of their ids, so that of members that ask at once the first to get one gets all. */
    private void askForPromises(Map<UUID, String> hosts, Operation operation) {
        UUID self = set.parts().self();
        List<UUID> asked = new ArrayList<>();
        try {
            for (UUID id : hosts.keySet().stream().sorted().toList()) {
                if (id.equals(self)) {
                    promise.give(self);
                } else {
                    set.calls()
                            .promise(Objects.requireNonNull(hosts.get(id)), self, true, ReplicaSet.bounded(operation));
                }
                asked.add(id);
            }
        } catch (CommandException refused) {
            for (UUID id : asked) {
                withdraw(hosts, id, operation);
            }
            throw refused;
        }
    }

    private void withdraw(Map<UUID, String> hosts, UUID id, Operation operation) {
        UUID self = set.parts().self();
        if (id.equals(self)) {
            promise.withdraw(self);
            return;
        }
        try {
            set.calls().promise(Objects.requireNonNull(hosts.get(id)), self, false, ReplicaSet.bounded(operation));
        } catch (CommandException unreachable) {
            LOG.debug("a promise ends by itself", unreachable);
        }
    }

    /**
     * Promises another member to follow it, or is told that it need not.
     *
     * @throws CommandException 23 if this member is in a set or one counts on it, 117 if it has promised somebody else
     */
    public void promise(UUID maker, boolean give) {
        if (!give) {
            promise.withdraw(maker);
        } else if (set.isFree() || set.prepared.includesSelf()) {
            promise.give(maker);
        } else {
            throw ALREADY_INITIALIZED.because(
                    "This member of %s is already initialized", set.parts().name());
        }
    }

    /** A set's leader asks this member, which is in none, for something: it has its address from somewhere. */
    void countedByASet() {
        promise.counted();
    }

    private void checkNew(ReplicaSetConfig config, boolean given) {
        if (!config.name().equals(set.parts().name())) {
            throw INVALID_REPLICA_SET_CONFIG.because(
                    "Attempting to initiate a replica set with name %s, but command line reports %s; rejecting",
                    config.name(), set.parts().name());
        }
        LoopbackCheck.checkInitial(config);
        if (given && config.setId().isPresent()) {
            throw INVALID_REPLICA_SET_CONFIG.because(
                    "Omit settings.replicaSetId from replSetInitiate; it is generated automatically");
        }
    }

    /** Finds out who the members of a configuration are; those not known yet must be free. */
    StoredConfig identify(ReplicaSetConfig config, Map<Integer, UUID> before, Operation operation) {
        Map<Integer, UUID> ids = new HashMap<>();
        for (ReplicaSetConfig.Member member : config.members()) {
            UUID id = before.get(member.id());
            ids.put(member.id(), id != null ? id : identify(member, operation));
        }
        if (ids.values().stream().distinct().count() < ids.size()) {
            throw INVALID_REPLICA_SET_CONFIG.because(
                    "two of the hosts are the same member. %s", DuplicateMember.REMEDY);
        }
        return new StoredConfig(config, ids);
    }

    private UUID identify(ReplicaSetConfig.Member member, Operation operation) {
        if (member.host().equals(set.parts().address().get())) {
            return set.parts().self();
        }
        BsonDocument about;
        try {
            about = set.calls().status(member.host(), Optional.empty(), ReplicaSet.bounded(operation));
        } catch (CommandException failed) {
            operation.checkAlive();
            throw NODE_NOT_FOUND.because(
                    "replica set quorum check failed because not all proposed set members responded affirmatively: %s"
                            + " failed with %s",
                    member.host(), failed.getMessage());
        }
        UUID id = UUID.fromString(about.getString("id").getValue());
        if (id.equals(set.parts().self())) {
            return id;
        }
        if (!about.getString("set").getValue().equals(set.parts().name())) {
            throw INVALID_REPLICA_SET_CONFIG.because(
                    "%s belongs to replica set %s, not %s",
                    member.host(),
                    about.getString("set").getValue(),
                    set.parts().name());
        }
        set.format().checkJoining(member.host(), about);
        boolean ours = set.raft()
                .map(raft -> raft.incarnation().toString())
                .filter(about.getString("incarnation").getValue()::equals)
                .isPresent();
        if (new MemberProbe(member.host(), about).isPrepared()) {
            throw CANNOT_INITIALIZE_NODE_WITH_DATA.because(
                    "'%s' has run alone, so it can join %s only through replSetInitiate on a server that has run alone too and has the newest data format. Otherwise, start it on a new directory, and keep its data, which may be the only copy.",
                    member.host(), set.parts().name());
        }
        if (!ours && !about.getBoolean("free").getValue()) {
            throw CANNOT_INITIALIZE_NODE_WITH_DATA.because(
                    set.isFree()
                            ? "This member is empty, but '%s' has data of replica set %s. Keep that data, which may be the only copy. A primary will resync this member; if there is none, see docs/runbooks/lost-majority.md."
                            : "'%s' has data already or belongs to a replica set. Only an empty member can join %s. Start it on a new directory, and keep that data, which may be the only copy.",
                    member.host(),
                    set.parts().name());
        }
        return id;
    }

    /** Changes the configuration, and returns the reply's fields once the group has followed. */
    public BsonDocument reconfigure(ReplicaSetConfig wanted, boolean force, Operation operation) {
        if (force && set.raft().isPresent() && set.known().isPresent()) {
            return new ForcedReconfiguration(set, wanted, Optional.empty(), operation).run();
        }
        reconfigureOnPrimary(wanted, force, operation);
        return new BsonDocument();
    }

    void reconfigureOnPrimary(ReplicaSetConfig wanted, boolean force, Operation operation) {
        change(() -> {
            if (set.group().leadership().isEmpty()) {
                throw NOT_WRITABLE_PRIMARY.because("New config can only be accepted by the primary");
            }
            awaitPendingChange(operation);
            readdress(operation);
            ReplicaSetConfig present = set.config().orElseThrow(ReplicaSet::notInitialized);
            ReplicaSetConfig next = checked(present, wanted, force);
            if (force && set.history().isDisputed()) {
                set.parts().data().update(set.history()::superseding, operation);
            }
            replace(present, next, force, force ? Map.of() : notRunning(present, next, operation), 0, operation);
        });
        set.leadershipPolicy().stepDownIfUnelectable(operation);
    }

    /** Returns the configuration to store, or throws NewReplicaSetConfigurationIncompatible. */
    static ReplicaSetConfig checked(ReplicaSetConfig present, ReplicaSetConfig wanted, boolean force) {
        ReplicaSetConfig next =
                force ? wanted.with(Math.max(wanted.version(), present.version() + 1), wanted.term()) : wanted;
        check(present, next, force);
        LoopbackCheck.checkChange(present, next);
        return present.electionTimeoutMillis() == 0 ? next.withoutShownElectionTimeout() : next;
    }

    /**
     * Gives each new member that cannot be reached an ID that no data directory has. It joins as a {@link MemberReplacement}
     * when it starts, and is not in the Raft group until then.
     */
    private Map<Integer, UUID> notRunning(ReplicaSetConfig present, ReplicaSetConfig wanted, Operation operation) {
        Map<Integer, UUID> absent = new HashMap<>();
        for (ReplicaSetConfig.Member member : wanted.members()) {
            if (present.member(member.id()).isEmpty()
                    && present.member(member.host()).isEmpty()) {
                try {
                    var _ = set.calls().status(member.host(), Optional.empty(), ReplicaSet.bounded(operation));
                } catch (CommandException e) {
                    operation.checkAlive();
                    if (e.code().kind() == ErrorCode.Kind.FAILOVER || e.code() == ErrorCode.MAX_TIME_MS_EXPIRED) {
                        absent.put(
                                member.id(),
                                StoredConfig.placeholder(set.parts().ids().uuid()));
                    }
                }
            }
        }
        return absent;
    }

    /**
     * Stores a configuration and follows it.
     *
     * @param identified the IDs of the new members that need not be running and empty
     * @param minTerm the term that a new Raft group must exceed
     */
    private void replace(
            ReplicaSetConfig present,
            ReplicaSetConfig wanted,
            boolean force,
            Map<Integer, UUID> identified,
            long minTerm,
            Operation operation) {
        StoredConfig previous = set.known()
                .orElseGet(() -> StoredConfig.alone(present, set.parts().self()));
        Map<Integer, UUID> before = new HashMap<>(previous.ids());
        before.keySet()
                .removeIf(id ->
                        !sameHost(present, wanted, id) && !(force && startsLater(present, wanted, id, operation)));
        before.putAll(identified);
        StoredConfig next = identify(wanted, before, operation);
        if (next.member(set.parts().self()).isEmpty()) {
            throw NODE_NOT_FOUND.because(
                    "No host described in new configuration with replica set name %s maps to this node. To "
                            + "remove the primary, run rs.stepDown() first, then remove it on the new primary.",
                    set.parts().name());
        }
        if (!force) {
            QuorumCheck.run(set, previous, next, operation);
        }
        if (set.identity().isMisplaced(operation)
                && (before.containsValue(set.parts().self()) || set.identity().isDuplicate(operation))) {
            // This is a copy, not a member whose new address is being configured.
            set.identity().detach(StoredConfig.alone(present, set.parts().self()), present, operation);
        }
        if (set.group().isAlone() && wanted.members().size() > 1) {
            if (set.known().isEmpty()) {
                // Before there is a log of several: a member that dies in between knows then that it is in a set.
                store(StoredConfig.alone(present, set.parts().self()), operation);
            }
            grow(minTerm, operation);
        }
        membership.storeAddressesOfRemoved(previous, next, operation);
        ReplicaSetConfig changed = wanted.with(wanted.version(), set.term())
                .withSetId(set.config().flatMap(ReplicaSetConfig::setId).orElseGet(this::newSetId));
        store(new StoredConfig(changed, next.ids()), operation);
        membership.followChange(previous, next, operation);
    }

    private ObjectId newSetId() {
        return set.parts().ids().objectId();
    }

    /** Whether a member keeps its address, and no other member has moved there. */
    private boolean sameHost(ReplicaSetConfig present, ReplicaSetConfig wanted, int id) {
        return wanted.member(id)
                .filter(member -> present.members().stream()
                        .filter(other -> set.addressOf(other).equals(member.host()))
                        .map(ReplicaSetConfig.Member::id)
                        .toList()
                        .equals(List.of(id)))
                .isPresent();
    }

    /** Whether another member runs at neither its old nor its new address. It then moves with its ID. */
    private boolean startsLater(ReplicaSetConfig present, ReplicaSetConfig wanted, int id, Operation operation) {
        return set.self().filter(self -> self.id() != id).isPresent()
                && wanted.member(id)
                        .filter(member -> set.monitor()
                                .probeHost(member.host(), operation)
                                .isEmpty())
                        .isPresent()
                && present.member(id)
                        .flatMap(member -> set.monitor().probe(member, operation))
                        .isEmpty();
    }

    private static void check(ReplicaSetConfig present, ReplicaSetConfig wanted, boolean force) {
        if (!wanted.name().equals(present.name())) {
            throw NEW_REPLICA_SET_CONFIGURATION_INCOMPATIBLE.because(
                    "Cannot change the replica set name from %s to %s", present.name(), wanted.name());
        }
        if (wanted.version() <= present.version()) {
            throw NEW_REPLICA_SET_CONFIGURATION_INCOMPATIBLE.because(
                    "New replica set configuration version must be greater than old, but %d is not greater than %d",
                    wanted.version(), present.version());
        }
        if (wanted.setId().isPresent() && !wanted.setId().equals(present.setId())) {
            throw NEW_REPLICA_SET_CONFIGURATION_INCOMPATIBLE.because(
                    "settings.replicaSetId cannot change from %s to %s; omit it to keep the current value",
                    present.setId().map(ObjectId::toHexString).orElse("none"),
                    wanted.setId().get().toHexString());
        }
        // New members do not count: the Raft group adds them one at a time, each after its initial sync.
        long added = voters(wanted).stream()
                .filter(id ->
                        !voters(present).contains(id) && present.member(id).isPresent())
                .count();
        long removed = voters(present).stream()
                .filter(id -> !voters(wanted).contains(id))
                .count();
        if (!force && added + removed > 1) {
            throw NEW_REPLICA_SET_CONFIGURATION_INCOMPATIBLE.because(
                    "Non force replica set reconfig can only add or remove at most 1 voting member.");
        }
    }

    private static List<Integer> voters(ReplicaSetConfig config) {
        return config.members().stream()
                .filter(ReplicaSetConfig.Member::votes)
                .map(ReplicaSetConfig.Member::id)
                .toList();
    }

    /** Makes a group on Raft of a set of one: its state is what the new log begins after. */
    void grow(Operation operation) {
        grow(0, operation);
    }

    void grow(long minTerm, Operation operation) {
        set.parts().engine().files().checkNotFrozen("start replication");
        ReplicaSetConfig.Member self = set.self().orElseThrow(ReplicaSet::notInitialized);
        UUID incarnation = set.parts().ids().uuid();
        set.group().current().close();
        long term = Math.max(minTerm, set.term());
        set.parts().data().withRaftLog().moveTo(RaftGroup.firstPosition(incarnation));

        set.group()
                .become(RaftGroup.createAfter(
                        term,
                        ReplicaSet.settings(set.parts(), set.calls()),
                        incarnation,
                        RaftMembership.raftMember(set.parts().self(), self)));
        awaitLeadership(operation);
    }

    /**
     * Takes part in a group whose leader is about to add this member.
     *
     * @throws CommandException 23 if it is in another set, 117 if it has promised somebody else
     */
    public void join(MemberRequests.JoinSetRequest request, Operation operation) {
        String name = request.set();
        UUID incarnation = request.incarnation();
        UUID leader = request.leader();
        List<RaftMember> members = request.members().map(RaftMembers::of).orElse(List.of());
        RaftMembership.awaitTurn(changing, operation);
        try {
            boolean there = set.raft()
                    .map(raft -> raft.incarnation().equals(incarnation))
                    .orElse(false);
            if (there) {
                if (set.hasEnded()) {
                    set.parts().engine().files().checkNotFrozen("rejoin the replica set");
                    set.group().current().close();
                    set.joinGroup(RaftGroup.reopen(ReplicaSet.settings(set.parts(), set.calls()), incarnation));
                }
                return;
            }
            if (request.replacesUsers() && name.equals(set.parts().name()) && set.prepared.includesSelf()) {
                promise.check(leader);
                set.parts().engine().files().checkNotFrozen("join the replica set");
                set.prepared.resign();
            }
            if (!(set.group().current() instanceof NoGroup)
                    || !name.equals(set.parts().name())) {
                throw ALREADY_INITIALIZED.because(
                        "This member of replica set '%s' cannot join '%s'. Only an empty member with that --replSet name can.",
                        set.parts().name(), name);
            }
            promise.check(leader);
            set.parts().engine().files().checkNotFrozen("rejoin the replica set");
            set.superseded().discardLog();
            set.joinGroup(RaftGroup.create(ReplicaSet.settings(set.parts(), set.calls()), incarnation, members));
            set.superseded().clear();
            promise.withdraw(leader);
        } finally {
            changing.unlock();
        }
    }

    /** Continues an unfinished change, and resyncs members that have lost their data. Runs on the primary. */
    public void followAgain(Operation operation) {
        Optional<StoredConfig> known = set.known();
        Optional<StoredConfig> replaced = known.flatMap(present -> MemberReplacement.find(set, present, operation));
        if (known.isEmpty() || !changing.tryLock()) {
            return;
        }
        try {
            replaced.ifPresent(next -> {
                set.prepared.recordReplacements(known.get(), next, operation);
                storeIfUnchanged(known.get(), next, operation);
                set.group().tell(); // This primary's own ID may be among them.
            });
            readdress(operation);
        } finally {
            changing.unlock();
        }
        membership.follow(operation);
    }

    /** A change whose caller timed out may still commit. It holds the collection's lock until then. */
    private void awaitPendingChange(Operation operation) {
        set.parts().data().write(List.of(), List.of(), operation);
    }

    private void storeIfUnchanged(StoredConfig expected, StoredConfig next, Operation operation) {
        awaitPendingChange(operation);
        if (set.known().equals(Optional.of(expected))) {
            store(next, operation);
        }
    }

    void store(StoredConfig next, Operation operation) {
        var _ = StoredConfig.of(next.toBson()); // No member could start with an invalid one.
        set.parts().data().write(List.of(next.toBson()), List.of(), operation);
        LogEvent.log(
                LOG.atInfo(),
                20_000_009,
                "Replica set {replicaSet} has configuration version {version}",
                set.parts().name(),
                next.config().version());
        set.calls().lookUp();
    }

    void awaitLeadership(Operation operation) {
        while (set.group().leadership().isEmpty()) {
            operation.sleep(Duration.ofNanos(ReplicaSet.LOOK_AGAIN_NANOS));
        }
    }

    /** Stores the new addresses of members that have moved. Runs on the primary. */
    private void readdress(Operation operation) {
        Optional<StoredConfig> known = set.known();

        if (known.isEmpty()) {
            return;
        }
        set.announced.discardOutdated(operation);
        ReplicaSetConfig config = known.get().config();
        List<ReplicaSetConfig.Member> members = config.members().stream()
                .map(member -> new ReplicaSetConfig.Member(
                        member.id(),
                        set.calls().address(known.get().ids().get(member.id()), member.host()),
                        member.priority(),
                        member.votes(),
                        member.hidden(),
                        member.tags(),
                        member.horizons()))
                .toList();
        // One member can have taken the address of another, whose new one only a reconfiguration can supply.
        boolean distinct =
                members.stream().map(ReplicaSetConfig.Member::host).distinct().count() == members.size();
        if (distinct && !members.equals(config.members())) {
            ReplicaSetConfig moved = config.withMembers(members).with(config.version() + 1, set.term());
            storeIfUnchanged(known.get(), new StoredConfig(moved, known.get().ids()), operation);
        }
    }

    /** Waits a while for a change that is under way, such as a step of {@link #followAgain}. */
    void change(Runnable change) {
        if (!lock()) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "A replica set reconfiguration is already in progress. Retry when it finishes.");
        }
        try {
            change.run();
        } finally {
            changing.unlock();
        }
    }

    private boolean lock() {
        try {
            return changing.tryLock(ReplicaSet.ASKS_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
