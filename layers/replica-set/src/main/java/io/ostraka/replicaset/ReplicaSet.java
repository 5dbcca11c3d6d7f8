package io.ostraka.replicaset;

import static io.ostraka.core.error.ErrorCode.NOT_SECONDARY;
import static io.ostraka.core.error.ErrorCode.NOT_WRITABLE_PRIMARY;
import static io.ostraka.core.error.ErrorCode.NOT_YET_INITIALIZED;
import static io.ostraka.core.error.ErrorCode.OPERATION_FAILED;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.core.time.Timeouts;
import io.ostraka.replication.ReplicaGroup;
import io.ostraka.replication.ReplicationLimits;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.replication.raft.patch.RatisInternals;
import io.ostraka.storage.Engine;
import io.ostraka.storage.StorageFailure;
import io.ostraka.storage.directory.DiskAdmission;
import io.ostraka.storage.directory.FolderRefused;
import io.ostraka.wire.client.ClusterClient;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;

/** The set of one member: its group, its configuration, and what it knows of the others. Safe for many threads. */
public final class ReplicaSet {
    /** For whoever meets a member that waits to be told its set. */
    public static final String HOW_TO_BEGIN =
            "this member is not in a replica set yet; run rs.initiate(), or rs.add() on an existing primary";

    static final long LOOK_AGAIN_NANOS = 50_000_000;
    static final long ASKS_MILLIS = 5_000;

    /** What it is made of. */
    public record Parts(
            String name,
            UUID self,
            Path folder,
            Supplier<String> address,
            Engine engine,
            MemberData data,

            DiskAdmission disk,
            BackgroundScheduler background,

            Clock clock,
            Ids ids,
            ReplicationLimits limits,
            SetOpening opening) {}

    private final Parts parts;
    private final MemberCalls calls;
    private final SwitchingGroup group;
    private final Reconfiguration changes;
    private final SetIdentity identity;
    private final MemberHistory history;
    private final boolean hadData;
    private final StandaloneMode standalone;
    private final MemberMonitor monitor;
    private final CatchUpCheck catchUp = new CatchUpCheck(this);
    final DuplicateMember duplicate = new DuplicateMember(this);
    final AnnouncedAddresses announced = new AnnouncedAddresses(this);
    final PreparedMembers prepared = new PreparedMembers(this);
    final VoterPoll voters = new VoterPoll(this);
    private final SupersededGroups superseded;
    private final DamagedMember damaged;
    private volatile Consumer<Operation> recoveryCheck = _ -> {};
    private volatile boolean ofConfigServers;
    private final FormatVersion format = new FormatVersion(this);
    private final HandOver handOver = new HandOver(this);
    private final LeadershipPolicy leadershipPolicy = new LeadershipPolicy(this);
    private final AtomicInteger maintained = new AtomicInteger();
    private final long openedNanos;
    private volatile Optional<String> initiatedHost = Optional.empty();
    private volatile long electedAt;
    private final ConfigReader configReader;

    private ReplicaSet(Parts parts, MemberCalls calls, ReplicaGroup first, boolean maintenance) {
        configReader = new ConfigReader(parts.data());
        standalone = new StandaloneMode(this, maintenance);
        this.parts = parts;
        this.calls = calls;
        monitor = new MemberMonitor(this, calls);
        group = new SwitchingGroup(first);
        changes = new Reconfiguration(this);
        identity = new SetIdentity(this);
        history = new MemberHistory(this);
        calls.respect(history);
        superseded = new SupersededGroups(this);
        calls.onSuperseded(superseded::received);
        damaged = new DamagedMember(parts.folder(), parts.address());
        hadData = !(first instanceof NoGroup);
        openedNanos = parts.clock().nanos();
        calls.configuredBy(() -> known().map(StoredConfig::addresses).orElse(Map.of()));
        group.watch(this::noteElection);
    }

    /**
     * Opens the group this member is in, or none yet.
     *
     * @throws FolderRefused if its data are those of another set
     */
    public static ReplicaSet open(Parts parts) {
        if (parts.opening().waits()) {
            RatisInternals.bind(); // Fails now, not when the second member is added.
        }
        if (known(parts.data()).isEmpty()
                && !parts.opening().waits()
                && !MajorityLossRecovery.isUnderWay(parts.folder())) {
            // After a crash, only the log may have the configuration. Opening the group replays it.
            RaftFolder.group(parts.folder())
                    .ifPresent(group -> RaftGroup.reopen(
                                    settings(parts, new MemberCalls(ReplicaSet::disconnected, parts.clock())), group)
                            .close());
        }
        Optional<String> name = known(parts.data()).map(known -> known.config().name());
        boolean maintenance = name.isPresent() && !name.get().equals(parts.name());
        if (maintenance && (parts.opening().waits() || !parts.name().equals(StandaloneMode.DEFAULT_SET))) {
            throw new FolderRefused("The directory " + parts.folder() + " belongs to replica set " + name.get()
                    + ". Start it with --replSet " + name.get() + ".");
        }
        if (!maintenance) {
            DivergedFiles.checkMayJoin(parts.folder());
        }
        RestoredName.check(parts);
        MajorityLossRecovery.runIfRequested(parts.folder(), parts.data(), parts.engine());
        MemberCalls calls = new MemberCalls(
                maintenance ? ReplicaSet::disconnected : parts.opening().client(), parts.clock());
        Optional<UUID> incarnation = RaftFolder.group(parts.folder());
        boolean empty = parts.data().state().applied().index() == 0;

        ReplicaGroup first;
        if (SupersededGroups.isMarked(parts.folder()) && !maintenance) {
            first = new NoGroup();
        } else if (incarnation.isPresent()) {
            first = RaftGroup.reopen(settings(parts, calls), incarnation.get());
        } else if (parts.opening().waits() && empty) {
            first = new NoGroup();
        } else {
            known(parts.data())
                    .ifPresent(known -> MajorityLossRecovery.checkMayStartAlone(parts.folder(), known, parts.self()));
            first = openAlone(parts);
        }
        return new ReplicaSet(parts, calls, first, maintenance);
    }

    private static ClusterClient disconnected() {
        throw ErrorCode.HOST_UNREACHABLE.because("This member was started without --replSet");
    }

    public StandaloneMode standalone() {
        return standalone;
    }

    /** Makes an empty member the only one of its replica set. It needs no Raft log until another member is added. */
    void startAlone() {
        maintained.set(0); // A primary could not leave maintenance mode.
        group.become(openAlone(parts));
    }

    /** Starts alone and reports {@code host} even before the configuration is stored, because clients switch to the reported address. */
    void startAloneAs(String host) {
        initiatedHost = Optional.of(host);
        startAlone();
    }

    private static ReplicaGroup openAlone(Parts parts) {
        return parts.opening()
                .alone()
                .open(parts.name(), parts.data().withLocalLog(), parts.data().noOp(), parts.limits());
    }

    static RaftGroup.Settings settings(Parts parts, MemberCalls calls) {
        ConfigReader config = new ConfigReader(parts.data());
        return new RaftGroup.Settings(
                parts.name(),
                parts.self(),
                RaftFolder.of(parts.folder()),
                parts.data().withRaftLog(),
                parts.data()::noOp,
                calls,
                parts.limits(),
                parts.opening().times(),
                () -> config.read()
                        .map(known -> known.config().electionTimeoutMillis())
                        .orElse(0L),
                member -> config.read().map(known -> known.priority(member)).orElse(1.0),
                parts.opening().limits(),
                parts.background(),
                parts.clock(),
                parts.ids());
    }

    public CatchUpCheck catchUp() {
        return catchUp;
    }

    public MemberMonitor monitor() {
        return monitor;
    }

    /** Returns the progress of the checkpoint that this member is sending to another, given that member's status. */
    public Optional<BsonDocument> syncProgress(String host, BsonDocument status) {
        return raft().flatMap(raft -> raft.log().syncProgress(new MemberProbe(host, status).id()));
    }

    /** Finishes an interrupted recovery or forced reconfiguration. Call it first, as soon as the member's data can be written. */
    public void resumeRecovery() {
        Operation operation = Operation.ofProcess("recovery", "admin", Deadline.never(parts.clock()));
        MajorityLossRecovery.finish(this, operation);
        ForcedReconfiguration.resume(this, operation);
    }

    public SetIdentity identity() {
        return identity;
    }

    public MemberHistory history() {
        return history;
    }

    /** Whether this member may act for its shard or config servers. */
    public boolean mayServeCluster() {
        return identity.isAttached() && !history.isDisputed();
    }

    /** Whether this member was in a replica set when it opened. */
    boolean hadData() {
        return hadData;
    }

    public SwitchingGroup group() {
        return group;
    }

    /** How it changes. */
    public Reconfiguration changes() {
        return changes;
    }

    /** The data format that all members of this replica set support. */
    public FormatVersion format() {
        return format;
    }

    /** How its primary gives way. */
    public HandOver handOver() {
        return handOver;
    }

    public LeadershipPolicy leadershipPolicy() {
        return leadershipPolicy;
    }

    Parts parts() {
        return parts;
    }

    MemberCalls calls() {
        return calls;
    }

    public String name() {
        return parts.name();
    }

    /** Returns the Raft group, unless this member has no Raft log. */
    public Optional<RaftGroup> raft() {
        return group.current() instanceof RaftGroup raft ? Optional.of(raft) : Optional.empty();
    }

    Optional<StoredConfig> known() {
        try {
            return configReader.read();
        } catch (StorageFailure e) {
            // The member must stop: it could neither answer hello nor hand over, and its heartbeats prevent an
            // election.
            throw e.isDamage() ? parts.engine().fail("Cannot read the replica set configuration", e) : e;
        }
    }

    private static Optional<StoredConfig> known(MemberData data) {
        return new ConfigReader(data).read();
    }

    /** The configuration, as this member knows it; empty before it is in a set. */
    public Optional<ReplicaSetConfig> config() {
        Optional<ReplicaSetConfig> stored = known().map(StoredConfig::config);
        if (stored.isEmpty() && group.isAlone()) {
            return Optional.of(ReplicaSetConfig.alone(
                            parts.name(),
                            initiatedHost.orElseGet(parts.address()),
                            parts.data().term())
                    .withSetId(ReplicaSetConfig.setIdOf(parts.self())));
        }
        return stored;
    }

    /** This member in the configuration. */
    public Optional<ReplicaSetConfig.Member> self() {
        if (superseded.isSuperseded()) {
            return Optional.empty();
        }
        Optional<StoredConfig> known = known();
        return known.isPresent()
                ? known.get().member(parts.self())
                : config().map(config -> config.members().getFirst());
    }

    /** What this member is in its set. */
    public MemberState state() {
        if (parts.engine().failure().isPresent()) {
            return MemberState.RECOVERING;
        }
        if (group.leadership().isPresent()) {
            return MemberState.PRIMARY;
        }
        if (group.current() instanceof NoGroup) {
            return superseded.isSuperseded() ? MemberState.REMOVED : MemberState.STARTUP;
        }
        if (group.isAlone() || group.failure().isPresent()) {
            return MemberState.RECOVERING; // It has failed or diverged, or it is closing.
        }
        Optional<StoredConfig> known = known();
        // A survivor of a forced reconfiguration keeps the data of its former group until it is resynced.
        if (known.isEmpty()
                || raft().filter(raft -> !raft.incarnation()
                                .equals(parts.data().state().applied().incarnation()))
                        .isPresent()) {
            return MemberState.STARTUP2;
        }
        if (known.get().member(parts.self()).isPresent()) {
            if (voters.missedRemoval()) {
                return MemberState.REMOVED;
            }
            return maintained.get() > 0 || hasEnded() || duplicate.displacesMember()
                    ? MemberState.RECOVERING
                    : MemberState.SECONDARY;
        }
        if (raft().filter(raft -> raft.membership().isBeingAdded()).isPresent()) {
            return MemberState.STARTUP2; // It is replaying the log from before its addition.
        }
        // One that was removed is not sent the end of its membership: the log it has may say that it is in.
        boolean beingFilled = !hasEnded()
                && raft().map(raft -> raft.membership().members()).orElse(List.of()).stream()
                        .anyMatch(member -> member.id().equals(parts.self()));
        return beingFilled ? MemberState.STARTUP2 : MemberState.REMOVED;
    }

    /**
     * Takes this secondary out of service, as often as asked, or back: it follows its primary, serves nothing and does not stand
     * for election.
     *
     * @throws CommandException 95 NotSecondary, 96 if it is in service
     */
    public synchronized void maintain(boolean out) {
        if (state() == MemberState.PRIMARY) {
            throw NOT_SECONDARY.because("primaries can't modify maintenance mode");
        }
        RaftGroup raft = raft().orElseThrow(ReplicaSet::notInitialized);
        if (!out && maintained.get() == 0) {
            throw OPERATION_FAILED.because("already out of maintenance mode");
        }
        boolean is = maintained.addAndGet(out ? 1 : -1) > 0;
        raft.elections().setMaintenance(is);
        group.tell();
    }

    /** Whether it was removed and has no part in the set's log any more; adding it again gives it one. */
    public boolean hasEnded() {
        return raft().map(raft -> raft.hasEnded() || raft.membership().isLeaving())
                .orElse(false);
    }

    /** How often this member was taken out of service and not back. */
    public int maintained() {
        return maintained.get();
    }

    /** The cluster time at which this member came to lead; empty while it does not. */
    public Optional<BsonTimestamp> elected() {
        return group.leadership().isPresent() ? Optional.of(new BsonTimestamp(electedAt)) : Optional.empty();
    }

    private void noteElection() {
        if (group.leadership().isPresent()) {
            electedAt = parts.data().time();
        }
    }

    /** The primary's {@code host:port}, as far as this member knows. */
    public Optional<String> primary() {
        if (group.current() instanceof NoGroup) {
            return Optional.empty();
        }
        if (group.leadership().isPresent()) {
            return self().map(ReplicaSetConfig.Member::host);
        }
        Optional<UUID> leader = raft().filter(raft -> !raft.elections().followsInterimLeader())
                .flatMap(raft -> raft.elections().leader())
                .filter(id -> !id.equals(parts.self()));
        return leader.flatMap(id -> known().flatMap(known -> known.member(id)))
                .filter(ReplicaSetConfig.Member::isElectable)
                .map(ReplicaSetConfig.Member::host);
    }

    /** {@code set/host:port,host:port}: everybody who may be asked for the primary. */
    public String connectionString() {
        String hosts = config().map(config -> config.members().stream()
                        .filter(member -> !member.hidden())
                        .map(ReplicaSetConfig.Member::host)
                        .collect(java.util.stream.Collectors.joining(",")))
                .orElseGet(parts.address());
        return parts.name() + "/" + hosts;
    }

    /** Returns the address at which other processes reach this member. They may be unable to resolve its own host name. */
    public String configuredAddress() {
        return self().map(this::addressOf).orElseGet(parts.address());
    }

    /** The latest term this member knows. */
    public long term() {
        return raft().map(raft -> raft.elections().term())
                .orElseGet(() -> parts.data().term());
    }

    /** Answers a call of another member of the same group. */
    byte[] answer(byte[] request) {
        standalone.checkReplicated();
        RaftGroup raft = raft().orElse(null);
        if (raft == null) {
            changes.countedByASet();
            throw NOT_YET_INITIALIZED.because("This member is not part of a multi-member replica set");
        }
        return raft.answer(request);
    }

    /** Takes part in another member's forced reconfiguration. */
    public void force(MemberRequests.ForceRequest request) {
        if (request.superseded()) {
            superseded.stop(request.incarnation());
        } else if (raft().filter(raft -> raft.incarnation().equals(request.incarnation()))
                .isPresent()) {
            announced.add(request.addresses());
        }
    }

    SupersededGroups superseded() {
        return superseded;
    }

    /** Whether this member has no data, and waits to be initiated or added. */
    boolean isFree() {
        return group.current() instanceof NoGroup
                && parts.data().state().applied().index() == 0
                && !superseded.isSuperseded();
    }

    /** Whether this member has applied nothing, as before the end of its initial sync. */
    public boolean hasNoData() {
        return parts.data().state().applied().index() == 0;
    }

    /** Whether this member leads its own data, and was started for a replica set that has no configuration yet. */
    boolean isUnconfiguredPrimary() {
        return parts.opening().waits() && group.isAlone() && known().isEmpty();
    }

    /** Enters a group as a secondary, and keeps maintenance mode. */
    synchronized void joinGroup(RaftGroup raft) {
        raft.elections().setMaintenance(maintained.get() > 0);
        group.become(raft);
    }

    /** Closes the group. Nothing writes to its directory afterwards. */
    public void close() {
        superseded.close();
        group.close();
    }

    void leaveGroup() {
        ReplicaGroup left = group.current();
        group.become(new NoGroup());
        left.close();
        group.tell();
    }

    /** Makes this a config server. The check can reject its recovery from a lost majority. */
    public void serveConfig(Consumer<Operation> check) {
        ofConfigServers = true;
        checkRecoveryWith(check);
    }

    /** Sets a check that can reject this member's recovery from a lost majority. */
    public void checkRecoveryWith(Consumer<Operation> check) {
        recoveryCheck = check;
    }

    public boolean isOfConfigServers() {
        return ofConfigServers;
    }

    void checkRecovery(Operation operation) {
        recoveryCheck.accept(operation);
    }

    /** Updates the cached and the saved addresses from the configuration. Called about once a second, unless files are locked. */
    public void runMaintenance() {
        calls.lookUp();
        known().filter(_ -> !standalone.isMaintenance())
                .ifPresent(known -> damaged.remember(known, configuredAddress(), state()));
    }

    /**
     * What this member tells others about itself.
     *
     * @param expected who it is thought to be, by somebody who counts on it
     */
    public BsonDocument about(Optional<UUID> expected) {
        standalone.checkReplicated();
        if (expected.isPresent() && !expected.get().equals(parts.self())) {
            changes.countedByASet();
        }
        raft().ifPresent(RaftGroup::announceCommit); // The sender may be waiting for a commit.
        return MemberProbe.describe(this);
    }

    Optional<UUID> idOf(ReplicaSetConfig.Member member) {
        return known().map(known -> known.ids().get(member.id()));
    }

    String addressOf(ReplicaSetConfig.Member member) {
        return idOf(member).map(id -> calls.address(id, member.host())).orElse(member.host());
    }

    static Operation bounded(Operation operation) {
        return bounded(operation, Timeouts.MEMBER_STATUS.millis());
    }

    static Operation bounded(Operation operation, long millis) {
        return operation.client().equals(Client.INTERNAL)
                ? operation.task(operation.command(), operation.deadline().atMost(millis))
                : Operation.ofProcess(
                        operation.command(), "admin", operation.deadline().atMost(millis));
    }

    /** Asks the primary to send its commit index at once, and does not wait for the reply. */
    public void requestCommitNotice() {
        primary()
                .flatMap(host -> config().flatMap(config -> config.member(host)))
                .ifPresent(monitor::hurry);
    }

    /** Has the primary write something that changes nothing, so that this member comes to its present time. */
    public void askForNoop(Operation operation) {
        primary().ifPresent(host -> calls.noop(host, bounded(operation)));
    }

    /**
     * Tells where members are now, which were known elsewhere. The configuration of a set that moved says so once this
     * member leads it.
     */
    public void moved(Map<UUID, String> addresses) {
        addresses.forEach(calls::moved);
        duplicate.clear();
        group.tell();
    }

    /** Since this member was opened. */
    public long uptimeSeconds() {
        return (parts.clock().nanos() - openedNanos) / 1_000_000_000;
    }

    /** What a member answers about a set while it is in none. */
    public static CommandException notInitialized() {
        // Liveness probes compare the whole message.
        return NOT_YET_INITIALIZED
                .because("no replset config has been received")
                .with(new BsonDocument("info", new BsonString(HOW_TO_BEGIN)));
    }

    /** Why this member takes no writes now, and who does. */
    public CommandException notPrimary() {
        if (standalone.isMaintenance()) {
            return ErrorCode.OPERATION_FAILED.because(
                    "This member is read-only without --replSet, because it would diverge from the others. To write to a copy, see docs/runbooks/lost-majority.md.");
        }
        if (standalone.awaitsInitiate() || state() == MemberState.STARTUP) {
            return NOT_WRITABLE_PRIMARY.because("not primary: %s", HOW_TO_BEGIN);
        }
        if (state() == MemberState.REMOVED) {
            return NOT_WRITABLE_PRIMARY.because(
                    "not primary: this member is not in the configuration of replica set %s. Connect to a current member.",
                    name());
        }
        return primary()
                .map(host -> NOT_WRITABLE_PRIMARY.because(
                        "not primary: the primary is %s. Connect with replicaSet=%s to find it automatically.",
                        host, name()))
                .orElseGet(() -> NOT_WRITABLE_PRIMARY.because(
                        "not primary: replica set %s has no primary. An election needs a majority of its members.",
                        name()));
    }
}
