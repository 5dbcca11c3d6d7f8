package io.ostraka.replicaset;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.file.CheckedFile;
import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.storage.directory.DataFolder;
import io.ostraka.storage.directory.FolderRefused;
import io.ostraka.storage.directory.Stamp;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.transport.HostAddresses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a member whose files do not open start empty, if its replica set has a working leader to resync it from. The damaged
 * files are kept until that has succeeded, and {@link DivergedFiles} for longer. Not thread-safe.
 */
@NullMarked
public final class DamagedMember {
    private static final Logger LOG = LoggerFactory.getLogger(DamagedMember.class);

    /** This process's address, its configured one, then the other members'. It is readable when the store is not. */
    private static final String HOSTS = "ostraka.hosts";

    private static final String KEPT = "ostraka.damaged";
    private static final String MOVING = "ostraka.damaged.tmp";
    private static final String REPLICATED_FILES =
            "db(\\.previous|\\.next)?|raft|ostraka\\.(applied|created|hosts|checkpoints|entry-.*)";
    private static final long ELECTION_WAIT_MILLIS = 15_000;

    /** Errors of the host, which a resync would not cure. */
    private static final Pattern NOT_DAMAGE = Pattern.compile(
            "No space left|quota exceeded|Permission denied|AccessDenied|Read-only file|Too many open files|OutOfMemory|in use by another");

    private final Path directory;
    private final Supplier<String> address;
    private String remembered = "";
    private @Nullable StoredConfig rememberedConfig;

    public DamagedMember(Path directory, Supplier<String> address) {
        this.directory = directory;
        this.address = address;
    }

    /** Records the configured hosts, and deletes the damaged files of a member that has been resynced. */
    @SuppressWarnings("ReferenceEquality") // The configuration is parsed again only when it has changed.
    void remember(StoredConfig known, String configured, MemberState state) {
        if (known == rememberedConfig && remembered.startsWith(address.get() + "\n" + configured + "\n")) {
            return;
        }
        String hosts = address.get() + "\n"
                + Stream.concat(
                                Stream.of(configured),
                                known.config().members().stream().map(ReplicaSetConfig.Member::host))
                        .distinct()
                        .collect(Collectors.joining("\n"));
        if (!hosts.equals(remembered)
                && known.ids().size() > 1
                && (state == MemberState.SECONDARY || state == MemberState.PRIMARY)) {
            try {
                CheckedFile.replace(directory.resolve(HOSTS), hosts);
                Directories.delete(directory.resolve(KEPT));
                remembered = hosts;
                rememberedConfig = known;
            } catch (IOException e) {
                LOG.debug("Cannot write {} yet", HOSTS, e);
            }
        }
    }

    /** Whether a crash interrupted {@link #setAside}, which must then be repeated. */
    public boolean isHalfMoved() {
        return Files.exists(directory.resolve(MOVING));
    }

    /** Whether an error of opening this member is damage, and a leader that has all acknowledged writes can resync it. */
    public boolean canResync(RuntimeException error, String setName, ClusterClient client, Clock clock) {
        for (Throwable cause = error; cause != null; cause = cause.getCause()) {
            if (NOT_DAMAGE.matcher(cause.toString()).find()) {
                return false;
            }
        }
        // Only an operator removes the whole log, perhaps to get at the data.
        if (Files.exists(directory.resolve("db")) && !Files.exists(RaftFolder.of(directory))) {
            return false;
        }
        try {
            List<String> hosts = CheckedFile.read(directory.resolve(HOSTS))
                    .orElse("")
                    .lines()
                    .toList();
            // At another address, this is a copy that an operator is working with.
            return isAtItsAddress(hosts)
                    && !MajorityLossRecovery.isUnderWay(directory)
                    && !Files.exists(directory.resolve(KEPT))
                    && hasLeader(
                            hosts,
                            setName,
                            Stamp.read(directory).memberId(),
                            new MemberCalls(() -> client, clock),
                            clock);
        } catch (IOException | FolderRefused | CommandException e) {
            LOG.debug("Cannot resync automatically", e);
            return false;
        }
    }

    /** A recreated container has a new host name, but its configured address still leads to it. */
    private boolean isAtItsAddress(List<String> hosts) {
        return hosts.size() > 1
                && (hosts.getFirst().equals(address.get()) || HostAddresses.areAliases(hosts.get(1), address.get()));
    }

    private boolean hasLeader(List<String> hosts, String setName, UUID self, MemberCalls calls, Clock clock) {
        Operation operation = Operation.ofProcess("startup", "admin", Deadline.never(clock));
        Deadline election = Deadline.in(clock, ELECTION_WAIT_MILLIS);
        while (true) {
            boolean lastRound = election.hasPassed();
            int reached = 0;
            boolean interimLeader = false;
            // In parallel, because each silent member takes until its timeout.
            List<CompletableFuture<Optional<MemberProbe>>> probes = hosts.stream()
                    .skip(2)
                    .map(host -> Async.supply(
                            "member-status", () -> MemberProbe.of(calls, setName, host, operation, _ -> {})))
                    .toList();
            for (var probe : probes) {
                Optional<MemberProbe> other = operation.await(probe).filter(found -> found.hasMember(self));
                if (other.isPresent()
                        && other.get().state() == MemberState.PRIMARY
                        && !other.get().isOutdated()) {
                    // Proves that it has a majority without this member.
                    calls.noop(other.get().host(), ReplicaSet.bounded(operation, ELECTION_WAIT_MILLIS));
                    return true;
                }
                reached += other.isPresent() ? 1 : 0;
                interimLeader |= other.filter(MemberProbe::isInterimLeader).isPresent();
            }
            if (reached < 2) {
                return false;
            }
            if (interimLeader || lastRound) {
                return interimLeader;
            }
            operation.sleep(Duration.ofNanos(ReplicaSet.LOOK_AGAIN_NANOS));
        }
    }

    /** Moves the replicated data away, and gives the directory a new member ID. */
    public void setAside(Stamp fresh, String reason) {
        try (DataFolder locked = DataFolder.open(directory, fresh.program(), () -> fresh)) {
            Path moving = Files.createDirectories(directory.resolve(MOVING));
            Durable.sync(directory);
            for (Path file : Directories.list(directory, REPLICATED_FILES)) {
                Files.move(file, moving.resolve(file.getFileName()));
            }
            if (!Stamp.isIn(moving)) {
                locked.stamp().write(moving);
            }
            fresh.write(directory);
            boolean diverged = DivergedFiles.hasDiverged(moving);
            Path kept = directory.resolve(
                    diverged ? DivergedFiles.nameFor(Stamp.read(moving).memberId()) : KEPT);
            Files.move(moving, kept);
            Durable.sync(directory);
            LogEvent.log(
                    LOG.atError(),
                    20_001_004,
                    "This member will be resynced. Its files stay in {directory} until {end}: {reason}",
                    kept,
                    diverged ? "an operator deletes them" : "then",
                    reason);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
