package io.ostraka.server.host;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.Trigger;
import io.ostraka.core.time.Clock;
import io.ostraka.sharding.hosts.HostOrders;
import io.ostraka.sharding.hosts.HostProfile;
import io.ostraka.sharding.hosts.HostReport;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.sharding.hosts.HostsState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the host's cluster, reports to its config servers, and stores their orders. It runs as one task. */
@NullMarked
final class HostReporter implements Task.Step {
    private static final Logger LOG = LoggerFactory.getLogger("CONTROL");
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration BUSY_INTERVAL = Duration.ofMillis(150);
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(300);

    /** Limits the requests of a hundred hosts that have all lost their config servers. */
    private static final int MAX_ASKED = 8;

    private static final String WAITING =
            "No host in --join belongs to a cluster yet. To create one, run 'ostraka init' once.";

    private record Received(HostOrders orders, Deadline valid) {}

    private final Host host;
    private final HostChecks checks;
    private final HostDirectory directory;
    private final Clock clock;
    private volatile @Nullable Received received;
    private volatile boolean removed;
    private volatile boolean otherCluster;
    private String obstacle = "";
    private @Nullable String configServers;
    private int asked;
    private boolean recalled;

    HostReporter(Host host, HostChecks checks) {
        this.host = host;
        this.checks = checks;
        directory = host.directory();
        clock = host.settings().clock();
    }

    /** Returns the latest orders, unless they are too old to act on. */
    Optional<HostOrders> orders() {
        return Optional.ofNullable(received)
                .filter(latest -> !latest.valid().hasPassed())
                .map(Received::orders);
    }

    boolean hasMetOtherCluster() {
        return otherCluster;
    }

    boolean isRemoved() {
        return removed;
    }

    @Override
    public Trigger run(Operation operation) {
        if (!host.allowsMembers()) {
            return Trigger.after(BUSY_INTERVAL);
        }
        if (host.init().isUnfinished() && !host.init().abandonForOtherCluster(operation)) {
            return Trigger.poll(INTERVAL);
        }
        try {
            String servers = Optional.ofNullable(configServers)
                    .or(() -> Optional.ofNullable(directory.file().configServers()))
                    .orElseGet(() -> findCluster(operation));
            recallOptions(servers, operation);
            Deadline valid = Deadline.in(clock, HostsState.AWAY_MILLIS);
            HostReport report = host.report();
            HostOrders orders = host.peers().report(report, servers, operation);
            host.obey(orders);
            checks.noteReply(report, orders);
            received = new Received(orders, valid);
            removed = orders.removed();
            otherCluster = false;
            configServers = null;
            obstacle = "";
            return Trigger.poll(orders.changing() ? BUSY_INTERVAL : INTERVAL);
        } catch (CommandException e) {
            operation.checkAlive();
            String reason = String.valueOf(e.getMessage());
            otherCluster |= e.code() == ErrorCode.SHARDING_STATE_NOT_INITIALIZED;
            if (!reason.equals(obstacle)) {
                boolean rejected = otherCluster || e.code() == ErrorCode.ILLEGAL_OPERATION;
                LogEvent.log(
                        rejected ? LOG.atError() : LOG.atInfo(),
                        20_012_505,
                        "This host cannot report to its cluster: {reason}",
                        reason);
            }
            obstacle = reason;
            if (directory.file().cluster() != null) {
                askForConfigServers(operation);
            }
            return Trigger.after(RETRY_INTERVAL);
        }
    }

    /**
     * Takes the options that this host has not stored from its document on the config servers. Before
     * {@link DataFormat#HOST_HISTORIES}, hosts may have stored none, and a primary may take a reported default for a change.
     */
    private void recallOptions(String servers, Operation operation) {
        HostProfile known = HostProfile.OMITTED.over(directory.file().profile());
        if (!recalled && (known.locality() == null || known.zones() == null || known.shards() == null)) {
            host.peers()
                    .storedRow(directory.file().address(), servers, operation)
                    .filter(row -> row.state() != HostRow.State.REMOVED)
                    .filter(row -> directory.file().cluster() == null
                            || row.cluster().equals(directory.file().cluster()))
                    .ifPresent(row -> directory.update(file -> file.recalling(HostProfile.of(row))));
        }
        recalled = true;
    }

    private String findCluster(Operation operation) {
        List<Peers.Answer> answers = host.peers().identify(host.hints(), operation);
        Map<String, Peers.Answer> clusters = new TreeMap<>();
        for (Peers.Answer answer : answers) {
            HostReport.Identity identity = answer.identity();
            if (identity != null && identity.cluster() != null && identity.configServers() != null) {
                clusters.put(identity.cluster(), answer);
            }
        }
        if (clusters.size() > 1) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "--join names hosts of different clusters: %s. List the hosts of one.",
                    clusters.values().stream().map(Peers.Answer::address).toList());
        }
        List<String> known = answers.stream()
                .map(Peers.Answer::identity)
                .filter(Objects::nonNull)
                .map(HostReport.Identity::configServers)
                .filter(Objects::nonNull)
                .toList();
        if (known.isEmpty()) {
            throw ErrorCode.NOT_YET_INITIALIZED.because("%s%s", WAITING, describeErrors(answers));
        }
        // One of the hosts may have been away while the config servers moved.
        return known.get(Math.floorMod(asked++, known.size()));
    }

    private static String describeErrors(List<Peers.Answer> answers) {
        String errors = answers.stream()
                .flatMap(answer -> Stream.ofNullable(answer.error())
                        .map(error -> " " + answer.address() + ": " + error.getMessage() + "."))
                .collect(Collectors.joining());
        return errors.isEmpty()
                ? ""
                : errors
                        + " A cluster can grow only if its hosts were started with the same --keyFile and a reachable --advertise address.";
    }

    /** The config servers may have moved while this host was away. Only hosts of its own cluster are believed. */
    private void askForConfigServers(Operation operation) {
        if (configServers != null) {
            configServers = null; // The stored addresses get every other attempt.
            return;
        }
        HostFile file = directory.file();
        Set<String> known = new LinkedHashSet<>(file.hosts());
        known.addAll(host.hints());
        // An older copy of a host may know none of the current ones, except as the voters of what it has seen.
        host.witness().all().forEach(seen -> known.addAll(seen.voters()));
        known.remove(file.address());
        List<String> others = new ArrayList<>(known);
        Collections.rotate(others, asked++);
        List<String> candidates = new ArrayList<>();
        for (Peers.Answer answer :
                host.peers().identify(others.stream().limit(MAX_ASKED).toList(), operation)) {
            HostReport.Identity identity = answer.identity();
            if (identity != null
                    && Objects.equals(identity.cluster(), file.cluster())
                    && identity.configServers() != null) {
                candidates.add(identity.configServers());
            }
        }
        // A single voter can move between two reports, so that no host has stored its new address.
        for (HostFile.Member member : file.members()) {
            if (member.config()) {
                host.member(member.set())
                        .flatMap(HostedMember::connectionString)
                        .ifPresent(candidates::add);
            }
        }
        candidates.removeIf(candidate -> candidate.equals(file.configServers()));
        if (!candidates.isEmpty()) {
            configServers =
                    candidates.get(Math.floorMod(host.settings().process().ids().random(), candidates.size()));
        }
    }
}
