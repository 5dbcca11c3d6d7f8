package io.ostraka.server.host;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.replicaset.DivergedFiles;
import io.ostraka.replicaset.PrimaryView;
import io.ostraka.replicaset.RaftFolder;
import io.ostraka.sharding.hosts.HostOrders;
import io.ostraka.sharding.hosts.HostReport;
import io.ostraka.sharding.hosts.ManagedSet;
import io.ostraka.storage.directory.FolderRefused;
import io.ostraka.storage.directory.Stamp;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The directories of a host's former members, under {@code kept/SET/}. Only its own task calls {@link #deleteRedundant}. */
@NullMarked
final class KeptData {
    private static final Logger LOG = LoggerFactory.getLogger("CONTROL");

    /** Marks a directory whose deletion was confirmed, because a partly deleted one no longer shows its Raft group. */
    private static final String DELETING = ".deleting";

    private final Path root;
    private final Peers peers;
    private volatile List<HostReport.Kept> listed = List.of();

    KeptData(Path hostDirectory, Peers peers) {
        root = hostDirectory.resolve("kept").toAbsolutePath();
        this.peers = peers;
    }

    List<HostReport.Kept> list() {
        return listed;
    }

    /** Moves the directory of a stopped member here. With {@code empty}, it is deleted without asking a primary. */
    void take(String set, Path folder, String name, boolean empty) throws IOException {
        Path target = Durable.createDirectories(root.resolve(set)).resolve(empty ? name + DELETING : name);
        Files.move(folder, target, StandardCopyOption.ATOMIC_MOVE);
        Durable.syncParent(target);
        Durable.syncParent(folder);
        LogEvent.log(
                LOG.atInfo(),
                20_012_502,
                "This host no longer has a member of {replicaSet}. Its files are in {directory}",
                set,
                target);
    }

    /** Deletes each directory whose replica set is known to have three other copies, and lists the rest. */
    void deleteRedundant(Optional<HostOrders> orders, Operation operation) throws IOException {
        List<HostReport.Kept> remaining = new ArrayList<>();
        for (Path parent : Directories.list(root, ".*")) {
            String set = String.valueOf(parent.getFileName());
            for (Path folder : Directories.list(parent, ".*")) {
                Optional<String> reason = folder.toString().endsWith(DELETING)
                        ? Optional.empty()
                        : whyKept(folder, orders.flatMap(found -> found.of(set)), operation);
                if (reason.isPresent()) {
                    remaining.add(new HostReport.Kept(set, folder.toString(), reason.get()));
                } else {
                    delete(folder);
                }
            }
        }
        listed = List.copyOf(remaining);
    }

    /** Returns empty if the directory can be deleted, and an empty text if that may only be a matter of time. */
    private Optional<String> whyKept(Path folder, Optional<HostOrders.Order> order, Operation operation)
            throws IOException {
        if (new DivergedFiles(folder).warning().isPresent() || DivergedFiles.hasDiverged(folder)) {
            return Optional.of("The member had diverged, so it may hold writes that its replica set has lost.");
        }
        if (order.filter(HostOrders.Order::retired).isPresent()) {
            return Optional.of("That replica set is not a shard of the cluster.");
        }
        String primary = order.map(HostOrders.Order::primary).orElse(null);
        if (primary == null || !Stamp.isIn(folder)) {
            return Optional.of(primary == null ? "" : "It is not the directory of a member.");
        }
        try {
            PrimaryView view = peers.confirmedView(order.orElseThrow().set(), primary, operation);
            if (RaftFolder.group(folder)
                    .filter(group -> group.toString().equals(view.group()))
                    .isEmpty()) {
                return Optional.of(
                        "It is not from the current Raft group, as after a forced reconfiguration or a restore, so it may hold writes that the replica set has lost.");
            }
            return view.caughtUp() >= ManagedSet.VOTERS
                            && !view.ids()
                                    .contains(Stamp.read(folder).memberId().toString())
                    ? Optional.empty()
                    : Optional.of("");
        } catch (CommandException e) {
            operation.checkAlive();
            return Optional.of("");
        } catch (FolderRefused e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private static void delete(Path folder) throws IOException {
        Path marked = folder.toString().endsWith(DELETING) ? folder : Files.move(folder, Path.of(folder + DELETING));
        Directories.delete(marked);
        LogEvent.log(LOG.atInfo(), 20_012_503, "Deleted the files of a former member, {directory}", folder);
    }
}
