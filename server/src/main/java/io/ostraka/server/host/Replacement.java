package io.ostraka.server.host;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.replicaset.DivergedFiles;
import io.ostraka.replicaset.History;
import io.ostraka.replicaset.MemberHistory;
import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.PrimaryView;
import io.ostraka.replicaset.RaftFolder;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.replicaset.ReplicaSetConfig;
import io.ostraka.sharding.hosts.HostOrders;
import io.ostraka.storage.directory.FolderRefused;
import io.ostraka.storage.directory.Stamp;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * Finds out whether a replica set has gone on without the data of one of a host's members, which must then be set aside.
 *
 * @param opened the member, unless it cannot be opened
 */
@NullMarked
record Replacement(Host host, HostOrders.Order order, String address, Path folder, Optional<ReplicaSet> opened) {
    /** Whether a primary that this host believes has confirmed it. */
    boolean isCertain(Operation operation) {
        String primary = order.primary();
        if (primary == null || primary.equals(address) || follows()) {
            return false;
        }
        try {
            // The first request saves the primary a write while this member is only behind.
            return isShownBy(host.peers().primary(order.set(), primary, operation), operation)
                    && isShownBy(host.peers().confirmedPrimary(order.set(), primary, operation), operation);
        } catch (CommandException e) {
            operation.checkAlive();
            return false;
        }
    }

    private boolean isAssigned() {
        return address.equals(order.address());
    }

    private boolean follows() {
        return isAssigned()
                && opened.isPresent()
                && opened.get().catchUp().obstacle().isEmpty()
                && !opened.get().history().isDisputed();
    }

    private boolean isShownBy(Peers.Primary primary, Operation operation) {
        return isBelieved(primary)
                && (isRemoved(primary.view()) || hasLostItsLog(primary) || conflicts(primary, operation));
    }

    private boolean isBelieved(Peers.Primary primary) {
        History history = primary.history();
        if (history != null && !host.witness().accepts(order.set(), history)) {
            return false;
        }
        if (opened.isEmpty()
                || (history != null && !opened.get().history().current().isEmpty())) {
            return true;
        }
        // Before DataFormat.HOST_HISTORIES, one side can lack a history. An older configuration still shows an older
        // copy.
        return primary.view().version()
                >= opened.get().config().map(ReplicaSetConfig::version).orElse(0);
    }

    private boolean isRemoved(PrimaryView view) {
        if (!isAssigned()) {
            return view.member(address).isEmpty()
                    && !view.ids().contains(memberId().orElse(""));
        }
        // An empty member waits to be added.
        boolean mayHaveData =
                opened.isPresent() ? opened.get().state() != MemberState.STARTUP : RaftFolder.hasLog(folder);
        return mayHaveData && memberId().filter(id -> !view.ids().contains(id)).isPresent();
    }

    /** Whether the primary counts this member as a voter of a Raft group that it had not yet joined when its files were copied. */
    private boolean hasLostItsLog(Peers.Primary primary) {
        return opened.isPresent()
                && primary.voterIds().contains(memberId().orElse(""))
                && !RaftFolder.group(folder)
                        .map(UUID::toString)
                        .orElse("")
                        .equals(primary.view().group());
    }

    /** Whether this member has writes that the primary lacks, or is a second primary. */
    private boolean conflicts(Peers.Primary primary, Operation operation) {
        History history = primary.history();
        if (opened.isEmpty() || history == null) {
            return opened.isEmpty() && DivergedFiles.hasDiverged(folder);
        }
        MemberHistory own = opened.get().history();
        if (!own.conflictsWith(history)) {
            return false;
        }
        if (!own.current().hasDivergedFrom(history)) {
            // A primary that has just been replaced lacks the new writes too, but it cannot commit.
            host.peers().confirm(order.set(), address, operation);
        }
        return !own.continues(history);
    }

    private Optional<String> memberId() {
        try {
            return Stamp.isIn(folder)
                    ? Optional.of(Stamp.read(folder).memberId().toString())
                    : Optional.empty();
        } catch (FolderRefused | IOException unreadable) {
            return Optional.empty();
        }
    }
}
