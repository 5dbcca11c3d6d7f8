package io.ostraka.sharding.hosts;

import io.ostraka.command.admin.HostPlacement;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.sharding.hosts.HostRow.State;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Derives the documents of {@code config.hosts} from the options in a report. It throws IllegalOperation for options that the
 * cluster cannot follow.
 *
 * @param hosts the stored hosts
 */
@NullMarked
public record HostAdmission(String cluster, List<HostRow> hosts, HostReport report) {
    /**
     * Returns the sender's document. An emptied host takes the place and the options of its former self, also in a removal that
     * has not completed. A replacement takes the options that it omits from the host that it replaces.
     */
    public HostRow row() {
        HostRow former = former().orElse(null);
        if (former == null) {
            HostProfile inherited = replaced().map(HostProfile::of).orElse(null);
            return HostRow.of(report.address(), report.hostId(), cluster, report.profile(inherited), State.ACTIVE);
        }
        HostProfile stored = HostProfile.of(former);
        Optional<String> conflict = report.requested().conflictWith(stored);
        if (conflict.isPresent()) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "The cluster rejects the options of host %s. %s", report.address(), conflict.get());
        }
        HostProfile profile = report.profile(stored).replacing(former.replaces());
        return HostRow.of(report.address(), report.hostId(), cluster, profile, former.state())
                .withReplacement(former.replacedBy());
    }

    /** Returns the new document of the host that the sender replaces, if this report starts that replacement. */
    public Optional<HostRow> startedRemoval(HostPlacement placement) {
        HostRow old = former().isPresent() ? null : replaced().orElse(null);
        if (old == null) {
            return Optional.empty();
        }
        if (placement.voters() == 4 && old.isVoting() && !row().locality().equals(old.locality())) {
            throw rejection("With four voters, a replacement must keep the locality. Give it --locality \""
                    + old.locality() + "\".");
        }
        return Optional.of(old.with(State.DRAINING).withReplacement(report.address()));
    }

    private Optional<HostRow> former() {
        return host(report.address())
                .filter(host -> host.hostId().equals(report.hostId()) || host.state() != State.REMOVED);
    }

    private Optional<HostRow> host(String address) {
        return hosts.stream().filter(host -> host.address().equals(address)).findFirst();
    }

    private Optional<HostRow> replaced() {
        HostProfile requested = report.requested();
        String address = requested.replacedHost().orElse(null);
        if (address == null) {
            return Optional.empty();
        }
        HostRow old = host(address).orElse(null);
        if (old == null) {
            List<String> known = hosts.stream()
                    .filter(host -> host.state() != State.REMOVED)
                    .map(HostRow::address)
                    .toList();
            throw rejection("The cluster has no such host. Its hosts are " + String.join(", ", known) + ".");
        }
        if (old.state() == State.REMOVED) {
            throw rejection("That host has been removed already.");
        }
        for (HostRow other : hosts) {
            if (old.isReplacedBy(other)) {
                throw rejection(other.address()
                        + " is replacing it already. If that one is lost, run removeHost for it first.");
            }
        }
        if (requested.over(HostProfile.of(old)).isVoting() != old.isVoting()) {
            throw rejection("Only one of them has --votes 0. Give this one --votes " + (old.isVoting() ? 1 : 0) + ".");
        }
        if (!old.isVoting() && requested.shards() != null && requested.shardsOrDefault() > 0) {
            throw rejection("A host with --votes 0 asks for no shard. Give this one --shards 0.");
        }
        return Optional.of(old);
    }

    private CommandException rejection(String reason) {
        return ErrorCode.ILLEGAL_OPERATION.because(
                "Host %s cannot replace %s. %s To join without replacing a host, restart it with --replace \"\".",
                report.address(), report.requested().replacedHost().orElseThrow(), reason);
    }
}
