package io.ostraka.server.host;

import io.ostraka.command.admin.HostPlacement;
import io.ostraka.core.bson.Records;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.file.CheckedFile;
import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.replicaset.DivergedFiles;
import io.ostraka.replicaset.History;
import io.ostraka.replicaset.PrimaryView;
import io.ostraka.replicaset.RaftFolder;
import io.ostraka.replication.raft.LastProposal;
import io.ostraka.replication.raft.RaftFailure;
import io.ostraka.sharding.hosts.HostOrders;
import io.ostraka.sharding.hosts.HostReport;
import io.ostraka.storage.directory.FolderRefused;
import io.ostraka.storage.directory.Stamp;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The directories of a host's former members, under {@code kept/SET/}. Only its own task calls {@link #deleteRedundant}. */
@NullMarked
final class KeptData {
    private static final Logger LOG = LoggerFactory.getLogger("CONTROL");

    /** Marks a directory whose deletion was confirmed, because a partly deleted one no longer shows its Raft group. */
    private static final String DELETING = ".deleting";

    /** The file with the last write in a directory. It is written there, so that it never describes a member that has run since. */
    private static final String LAST_WRITE = "ostraka.lastwrite";

    /** Matches all files of a member except its search indexes and its ballast. */
    private static final String NOT_DERIVED = "(?!search$|.*ballast).*";

    /** {@code reason} is empty if the deletion may only be a matter of time. */
    private record Finding(boolean redundant, String reason) {
        static final Finding REDUNDANT = new Finding(true, "");
        static final Finding WAITING = new Finding(false, "");

        static Finding kept(String reason) {
            return new Finding(false, reason);
        }
    }

    private final Path hostDirectory;
    private final Path root;
    private final Peers peers;
    private volatile List<HostReport.Kept> listed = List.of();

    KeptData(Path hostDirectory, Peers peers) {
        this.hostDirectory = hostDirectory;
        root = hostDirectory.resolve("kept").toAbsolutePath();
        this.peers = peers;
    }

    List<HostReport.Kept> list() {
        return listed;
    }

    /** Moves the directory of a stopped member here. {@code applied} is its last write, unless it could not be opened. */
    void take(String set, Path folder, String name, Optional<History.Write> applied) throws IOException {
        Optional<History.Write> last = applied.flatMap(write -> lastWrite(folder, write));
        Path target = move(set, folder, name);
        if (last.isPresent()) {
            CheckedFile.replace(
                    target.resolve(LAST_WRITE), Records.encode(last.get()).toJson());
        }
    }

    /** Copies the directory of a stopped member that will continue. Table files never change, so the copy shares them. */
    void copy(String set, Path folder, String name) throws IOException {
        Path draft = HostDirectory.own(hostDirectory).resolve("copy-" + set);
        Directories.delete(draft);
        copyTree(folder, draft);
        Path target = Durable.createDirectories(root.resolve(set)).resolve(name);
        Durable.syncParent(Files.move(draft, target, StandardCopyOption.ATOMIC_MOVE));
    }

    private static void copyTree(Path from, Path to) throws IOException {
        if (from.toString().endsWith(".sst")) {
            Files.createLink(to, from);
            return;
        }
        Files.copy(from, to, StandardCopyOption.COPY_ATTRIBUTES);
        if (Files.isDirectory(from)) {
            for (Path child : Directories.list(from, NOT_DERIVED)) {
                copyTree(child, to.resolve(String.valueOf(child.getFileName())));
            }
        }
        Durable.sync(to);
    }

    /** Deletes the directory of a stopped member that has applied nothing. */
    void discard(String set, Path folder, String name) throws IOException {
        var _ = move(set, folder, name + DELETING);
    }

    private Path move(String set, Path folder, String name) throws IOException {
        Path target = Durable.createDirectories(root.resolve(set)).resolve(name);
        Files.move(folder, target, StandardCopyOption.ATOMIC_MOVE);
        Durable.syncParent(target);
        Durable.syncParent(folder);
        LogEvent.log(
                LOG.atInfo(),
                20_012_502,
                "This host no longer has a member of {replicaSet}. Its files are in {directory}",
                set,
                target);
        return target;
    }

    /** A write can be acknowledged before a secondary learns of its commit, so the end of the log counts too. */
    private static Optional<History.Write> lastWrite(Path folder, History.Write applied) {
        try {
            Optional<UUID> group = RaftFolder.group(folder);
            LastProposal logged = group.isEmpty()
                    ? null
                    : LastProposal.read(
                                    RaftFolder.of(folder).resolve(group.get().toString()))
                            .orElse(null);
            return Optional.of(
                    logged == null || logged.index() < applied.index()
                            ? applied
                            : new History.Write(logged.epoch(), logged.index()));
        } catch (IOException | RaftFailure unreadable) {
            return Optional.empty();
        }
    }

    /** Deletes each directory whose writes are proven to have three other copies, and lists the rest. */
    void deleteRedundant(Optional<HostOrders> orders, Operation operation) throws IOException {
        List<HostReport.Kept> remaining = new ArrayList<>();
        for (Path parent : Directories.list(root, ".*")) {
            String set = String.valueOf(parent.getFileName());
            for (Path folder : Directories.list(parent, ".*")) {
                Finding finding = folder.toString().endsWith(DELETING)
                        ? Finding.REDUNDANT
                        : examine(folder, orders.flatMap(found -> found.of(set)), operation);
                if (finding.redundant()) {
                    delete(folder);
                } else {
                    remaining.add(new HostReport.Kept(set, folder.toString(), finding.reason()));
                }
            }
        }
        listed = List.copyOf(remaining);
    }

    private Finding examine(Path folder, Optional<HostOrders.Order> order, Operation operation) throws IOException {
        if (new DivergedFiles(folder).warning().isPresent() || DivergedFiles.hasDiverged(folder)) {
            return Finding.kept("The member had diverged, so it may hold writes that its replica set has lost.");
        }
        if (order.filter(HostOrders.Order::retired).isPresent()) {
            return Finding.kept("That replica set is not a shard of the cluster.");
        }
        String address = order.map(HostOrders.Order::primary).orElse(null);
        if (address == null) {
            return Finding.WAITING;
        }
        if (!Stamp.isIn(folder)) {
            return Finding.kept("It is not the directory of a member.");
        }
        try {
            Peers.Primary primary = peers.confirmedPrimary(order.orElseThrow().set(), address, operation);
            PrimaryView view = primary.view();
            if (!RaftFolder.group(folder).map(UUID::toString).orElse("none").equals(view.group())) {
                return Finding.kept(
                        "It is not from the current Raft group, as after a forced reconfiguration or from an older copy of the host, so it may hold writes that the replica set has lost.");
            }
            if (!isHeld(folder, primary.history())) {
                return Finding.kept("Nothing proves that the replica set has all of its writes.");
            }
            boolean replaced = view.caughtUp() >= HostPlacement.MIN_VOTERS
                    && !view.ids().contains(Stamp.read(folder).memberId().toString());
            return replaced ? Finding.REDUNDANT : Finding.WAITING;
        } catch (CommandException e) {
            operation.checkAlive();
            return Finding.WAITING;
        } catch (FolderRefused e) {
            return Finding.kept(String.valueOf(e.getMessage()));
        }
    }

    private static boolean isHeld(Path folder, @Nullable History primary) throws IOException {
        Path file = folder.resolve(LAST_WRITE);
        String last = Files.exists(file) ? CheckedFile.read(file).orElse(null) : null;
        return primary != null
                && last != null
                && primary.holds(Records.decode(History.Write.class, BsonDocument.parse(last)));
    }

    private static void delete(Path folder) throws IOException {
        Path marked = folder.toString().endsWith(DELETING) ? folder : Files.move(folder, Path.of(folder + DELETING));
        Directories.delete(marked);
        LogEvent.log(LOG.atInfo(), 20_012_503, "Deleted the files of a former member, {directory}", folder);
    }
}
