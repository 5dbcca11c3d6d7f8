package io.ostraka.sharding.hosts;

import io.ostraka.command.admin.HostPlacement;
import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.PrimaryView;
import io.ostraka.sharding.hosts.HostsState.Host;
import io.ostraka.sharding.hosts.ManagedSet.State;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Describes the hosts, their replica sets and their problems for {@code listHosts} and {@code removeHost}. */
@NullMarked
public final class HostListing {
    private static final String ADD_HOST =
            "// On another machine: ostraka start --data DIR --join HOSTS --keyFile FILE";
    private static final String LIST = "db.adminCommand({listHosts: 1})";

    private final HostsState state;
    private final Map<String, String> rejections;
    private final HostLoads loads;
    private final Localities localities;
    private final List<ManagedSet> sets;
    private final List<Document> problems = new ArrayList<>();

    /** {@code rejections} holds the last error of {@code addShard} for each replica set that waits for it. */
    public HostListing(HostsState state, Map<String, String> rejections) {
        this.state = state;
        this.rejections = rejections;
        sets = Stream.concat(state.sets().stream(), state.unrecorded().stream())
                .filter(ManagedSet::isLive)
                .sorted(Comparator.comparing(ManagedSet::name))
                .toList();
        loads = new HostLoads(state, sets);
        localities = new Localities(state);
    }

    /** Returns the reply of {@code listHosts}. */
    public Document list() {
        List<Document> hosts = state.hosts().stream()
                .filter(host -> !host.isRemoved())
                .map(this::describe)
                .toList();
        List<Document> described = sets.stream().map(this::describe).toList();
        reportMissingCopies();
        reportZonesWithoutHosts();
        boolean settled = !sets.isEmpty() && sets.stream().allMatch(this::isSettled);
        reportPlacement(settled);
        Document reply = new Document("hosts", hosts).append("replicaSets", hosts.isEmpty() ? List.of() : described);
        return hosts.isEmpty()
                ? reply
                : reply.append(
                                "survivesHostLoss",
                                !sets.isEmpty() && sets.stream().allMatch(this::survivesHostLoss))
                        .append("settled", settled)
                        .append("placement", describePlacement())
                        .append(
                                "localities",
                                LocalityLoss.of(state).stream()
                                        .map(LocalityLoss::describe)
                                        .toList())
                        .append("externalShards", externalShards())
                        .append("boundZones", List.copyOf(state.boundZones()))
                        .append("problems", problems);
    }

    private Document describePlacement() {
        Document placement = new Document("voters", state.placement().voters())
                .append("preferredLocality", state.placement().preferredLocality());
        for (ManagedSet set : sets) {
            String majority = localities.majority(state.voters(set)).orElse("");
            if (set.config() && !majority.isEmpty()) {
                placement.append("majorityLocality", majority);
            }
        }
        return placement;
    }

    /** Reports what no move can correct. Zones outrank localities, so the shards in a bound zone are not expected to comply. */
    private void reportPlacement(boolean settled) {
        HostPlacement placement = state.placement();
        String preferred = placement.preferredLocality();
        if (placement.hasPreferredLocality()
                && state.hosts().stream()
                        .noneMatch(host -> !host.isRemoved()
                                && host.isVoting()
                                && placement.prefers(host.row().locality()))) {
            problem(
                    "preferredLocalityWithoutHosts",
                    "No host has the preferred locality " + preferred,
                    "Start hosts with --locality " + preferred + ", or change the preference. The command clears it.",
                    "db.adminCommand({setClusterParameter: {placement: {preferredLocality: \"\"}}})");
            return;
        }
        Map<String, List<String>> majorities = new TreeMap<>();
        for (ManagedSet set : sets) {
            // A replica set with fewer than three voters has a problem of its own.
            if (state.voters(set).size() >= HostPlacement.MIN_VOTERS
                    && Collections.disjoint(set.zones(), state.boundZones())) {
                localities
                        .majority(state.voters(set))
                        .ifPresent(locality -> majorities
                                .computeIfAbsent(locality, _ -> new ArrayList<>())
                                .add(set.name()));
            }
        }
        boolean outsidePreferred =
                placement.hasPreferredLocality() && !Set.of(preferred).containsAll(majorities.keySet());
        if (settled && (majorities.size() > 1 || outsidePreferred)) {
            problem(
                    "majorityMisplaced",
                    outsidePreferred
                            ? "Some majorities are outside the preferred locality " + preferred
                            : "The majorities are in different localities",
                    "The majorities by locality are " + majorities
                            + ". The loss of any of these localities stops replica sets. Too few running hosts have room for members in "
                            + (outsidePreferred ? preferred : "the locality of the config servers") + ".",
                    ADD_HOST + " --locality NAME");
        } else if (settled && placement.voters() == 4 && majorities.size() == 1 && spansLocalities()) {
            problem(
                    "unevenVoters",
                    "One locality holds a majority, although there are to be four voters",
                    "The majorities by locality are " + majorities
                            + ", so its loss can lose writes. The other localities need two running hosts with room.",
                    ADD_HOST + " --locality NAME");
        }
    }

    private boolean spansLocalities() {
        return state.hosts().stream()
                        .filter(host -> !host.isRemoved() && host.isVoting())
                        .map(host -> host.row().locality())
                        .distinct()
                        .count()
                > 1;
    }

    /** Returns the hosts that may take over a host's member of a replica set. */
    private List<Host> replacements(ManagedSet set, HostRow host) {
        String leaving = set.members().stream()
                .filter(member -> state.isOn(member, host))
                .findFirst()
                .orElse(null);
        return localities.replacements(set, loads.candidates(set), leaving);
    }

    private List<Document> externalShards() {
        return state.externalShards().stream()
                .map(shard -> new Document("name", shard.name())
                        .append("members", shard.members())
                        .append("zones", shard.zones()))
                .toList();
    }

    private boolean survivesHostLoss(ManagedSet set) {
        return state.view(set)
                .filter(view -> view.members().stream().allMatch(member -> view.keepsMajorityWithout(member.address())))
                .isPresent();
    }

    private boolean isSettled(ManagedSet set) {
        return set.state() == State.ACTIVE
                && set.step() == null
                && state.view(set)
                        .filter(view -> view.caughtUp() == view.voters()
                                && new SetPlanner(state, loads, localities, set, view).isPlaced())
                        .isPresent()
                && new NonVoterPlanner(state, loads, set).isPlaced();
    }

    private Document describe(Host host) {
        HostRow row = host.row();
        HostReport report = host.report();
        List<ManagedSet> held = state.setsOn(row);
        if (!host.isUp() && host.isActive()) {
            reportAway(row, held);
        }
        if (!host.isActive() && !blockers(row).isEmpty()) {
            problem(
                    "hostRemovalBlocked",
                    "The removal of " + row.address() + " is blocked",
                    String.join(" ", blockers(row))
                            + " The removal continues once nothing blocks it. The command cancels it.",
                    "db.adminCommand("
                            + new Document("removeHost", row.address())
                                    .append("cancel", true)
                                    .toJson() + ")");
        }
        if (host.isUp() && !host.hasRoomFor(0)) {
            problem(
                    "hostDiskFull",
                    "The disk of " + row.address() + " is full",
                    "It gets no new members. See docs/runbooks/full-disk.md.",
                    LIST);
        }
        if (host.isUp() && host.isActive() && !host.isVoting()) {
            reportMissingNonVoters(host, held);
            reportVoters(row, held);
        }
        for (HostReport.Local member : host.members()) {
            if (host.isUp() && member.error() != null) {
                problem(
                        "memberStopped",
                        "The member of " + member.set() + " on " + row.address() + " has stopped",
                        member.error(),
                        LIST);
            }
        }
        host.kept().forEach(kept -> reportKept(row, kept));
        Document described = new Document("host", row.address());
        state.replacementOf(host).ifPresent(replacement -> described.append("replacedBy", replacement.address()));
        return described
                .append("state", !host.isActive() ? "draining" : host.isUp() ? "up" : "away")
                .append("silentSeconds", host.silenceMillis() / 1_000)
                .append("version", report == null ? "" : report.version())
                .append("locality", row.locality())
                .append("zones", row.zones())
                .append("shards", row.shards())
                .append("votes", row.isVoting() ? 1 : 0)
                .append(
                        "members",
                        held.stream()
                                .flatMap(set -> set.assigned().stream()
                                        .filter(member -> state.isOn(member, row))
                                        .map(member -> new Document("replicaSet", set.name())
                                                .append("address", member)
                                                .append(
                                                        "state",
                                                        state.local(set, member)
                                                                .filter(_ -> host.isUp())
                                                                .map(HostReport.Local::state)
                                                                .orElse(MemberState.DOWN)
                                                                .name())))
                                .toList())
                .append("formerMembers", formerMembers(host, held))
                .append(
                        "keptData",
                        host.kept().stream().map(HostReport.Kept::directory).toList());
    }

    private void reportVoters(HostRow nonVoting, List<ManagedSet> held) {
        for (ManagedSet set : held) {
            if (set.step() == null
                    && state.hasVoterOn(set, nonVoting)
                    && replacements(set, nonVoting).isEmpty()) {
                problem(
                        "nonVotingHostVotes",
                        "The member of " + set.name() + " on " + nonVoting.address() + " has a vote",
                        "A recovery or a reconfiguration has given it one, so writes can wait for it. It loses the vote once another host can take a voter.",
                        ADD_HOST);
            }
        }
    }

    private void reportMissingNonVoters(Host host, List<ManagedSet> held) {
        List<String> missing = new ArrayList<>();
        for (ManagedSet set : sets) {
            if (!set.config()
                    && set.state() == State.ACTIVE
                    && !held.contains(set)
                    && state.isInZone(set, host)
                    && !loads.hasRoom(host, set)) {
                missing.add(set.name());
            }
        }
        if (!missing.isEmpty()) {
            problem(
                    "nonVotingHostIncomplete",
                    host.address() + " has no room for a member of " + String.join(", ", missing),
                    loads.hasFreePort(host)
                            ? "Its disk has too little free space for a copy."
                            : "All of its " + HostRow.MAX_MEMBERS + " ports for members are in use.",
                    LIST);
        }
    }

    /** Returns the replica sets that have replaced a member of this host, which has not set its files aside yet. */
    private static List<String> formerMembers(Host host, List<ManagedSet> held) {
        List<String> former = new ArrayList<>();
        for (HostReport.Local member : host.members()) {
            if (held.stream()
                    .noneMatch(set ->
                            set.name().equals(member.set()) && set.assigned().contains(member.address()))) {
                former.add(member.set());
            }
        }
        return former;
    }

    /** Offers a removal only if that can complete. */
    private void reportAway(HostRow host, List<ManagedSet> held) {
        String title = "Host " + host.address() + " is away";
        if (host.isVoting()
                && held.stream()
                        .anyMatch(set ->
                                set.step() == null && replacements(set, host).isEmpty())) {
            problem(
                    "hostAway",
                    title,
                    "Start it, or a replacement, because no other host can take all of its members. A replacement is"
                            + " 'ostraka start --replace " + host.address()
                            + "' with an empty directory and a running host in --join.",
                    LIST);
            return;
        }
        String detail;
        if (held.isEmpty()) {
            detail = "It has no members any more. Start it, or remove it.";
        } else if (!host.isVoting()) {
            detail = "Its members do not vote, so no write depends on it. Start it, or remove it if it is lost.";
        } else if (state.isMassOutage()) {
            detail =
                    "No member is rebuilt while over a third of the hosts are away. Start them, or remove those that are lost.";
        } else {
            detail = "Its members are rebuilt on other hosts after " + state.replaceAfterMillis() / 1_000
                    + " seconds. Start it, or remove it if it is lost.";
        }
        List<String> blockers = blockers(host);
        problem(
                "hostAway",
                title,
                blockers.isEmpty() ? detail : detail + " A removal would have to wait: " + String.join(" ", blockers),
                blockers.isEmpty()
                        ? "db.adminCommand(" + new Document("removeHost", host.address()).toJson() + ")"
                        : LIST);
    }

    /** A copy without a reason is deleted once its replica set has three voters, so it is a problem only if that cannot happen. */
    private void reportKept(HostRow host, HostReport.Kept kept) {
        String title = host.address() + " keeps data of a former member of " + kept.set();
        if (!kept.reason().isEmpty()) {
            problem(
                    "keptData",
                    title,
                    kept.reason() + " Delete " + kept.directory() + " once you no longer need it.",
                    LIST);
        } else if (sets.stream()
                .anyMatch(set -> set.name().equals(kept.set()) && lacksHosts(set, HostPlacement.MIN_VOTERS))) {
            problem(
                    "keptData",
                    title,
                    kept.directory() + " stays until " + kept.set() + " has three voters, which needs more hosts.",
                    ADD_HOST);
        }
    }

    private Document describe(ManagedSet set) {
        Optional<PrimaryView> view = state.view(set);
        Document described = new Document("name", set.name())
                .append("state", set.state() == State.ACTIVE ? "active" : "starting")
                .append("members", set.members())
                .append("zones", set.zones())
                .append("caughtUpVoters", view.map(PrimaryView::caughtUp).orElse(0));
        Optional.ofNullable(set.home()).ifPresent(home -> described.append("home", home));
        view.ifPresent(found -> described.append("primary", found.primary()));
        if (view.isEmpty()
                && set.state() == State.ACTIVE
                && set.members().stream()
                        .allMatch(member ->
                                state.hostOf(member).filter(Host::isUp).isPresent()
                                        && state.local(set, member).isEmpty())) {
            problem(
                    "replicaSetLost",
                    "No host has the data of " + set.name(),
                    "The cluster does not recreate it. Start its hosts on their original directories, or restore a backup. See docs/runbooks/rejoin.md.",
                    LIST);
        }
        if (view.isEmpty() && state.unrecorded().contains(set)) {
            problem("shardNotStarted", "No host runs " + set.name(), whyNotStarted(set), LIST);
        }
        Optional<String> blocker = state.leading(set).map(HostReport.Leading::blocker);
        ManagedSet.Step step = set.step();
        if (step != null) {
            Document move = new Document("reason", step.reason().label());
            Optional.ofNullable(step.change().remove()).ifPresent(from -> move.append("from", from));
            set.joining().ifPresent(to -> move.append("to", to));
            blocker.ifPresent(reason -> move.append("blockedBy", reason));
            described.append("move", move);
            if (state.leading(set)
                    .filter(primary -> primary.blockedMillis() > 2 * HostsState.AWAY_MILLIS)
                    .isPresent()) {
                problem("memberMoveBlocked", "A move in " + set.name() + " is blocked", blocker.orElse(""), LIST);
            }
        }
        Optional.ofNullable(rejections.get(set.name()))
                .filter(_ -> set.state() == State.READY)
                .ifPresent(reason -> problem("shardNotAdded", set.name() + " cannot become a shard yet", reason, LIST));
        List<String> outside = state.voters(set).stream()
                .filter(member -> state.hostOf(member)
                        .filter(host -> !state.isInZone(set, host))
                        .isPresent())
                .toList();
        if (!outside.isEmpty() && step == null && loads.candidates(set).isEmpty()) {
            problem(
                    "memberOutsideZone",
                    set.name() + " has members outside its zone",
                    String.join(", ", outside) + " cannot move, because no other host names the zones " + set.zones()
                            + ".",
                    ADD_HOST + " --zones ZONES");
        }
        return described;
    }

    private static String whyNotStarted(ManagedSet set) {
        return set.name() + " has not started at " + String.join(", ", set.members())
                + ", which may have its only copy. Start that host on its data directory, with that port free.";
    }

    private void reportZonesWithoutHosts() {
        for (String zone : state.boundZones()) {
            if (state.hostsNaming(zone).isEmpty()
                    && sets.stream().anyMatch(set -> set.zones().contains(zone))) {
                problem(
                        "zoneWithoutHosts",
                        "No host names the zone " + zone,
                        "The zone stays bound to hosts, so its shards get no new members. Start a host with --zones "
                                + zone + ", or unbind the zone to allow its data on every host.",
                        "db.adminCommand(" + new Document("unbindZone", zone).toJson() + ")");
            }
        }
    }

    /** Whether a replica set has fewer voters than a given number, and cannot grow. */
    private boolean lacksHosts(ManagedSet set, int voters) {
        return set.state() == State.ACTIVE
                && set.step() == null
                && state.voters(set).size() < voters
                && state.view(set)
                        .filter(view -> !new SetPlanner(state, loads, localities, set, view).canGrow())
                        .isPresent();
    }

    private void reportMissingCopies() {
        List<String> names = sets.stream()
                .filter(set -> lacksHosts(set, HostPlacement.MIN_VOTERS))
                .map(ManagedSet::name)
                .toList();
        if (!names.isEmpty()) {
            problem(
                    "tooFewCopies",
                    "Fewer than three copies of " + String.join(", ", names),
                    "The loss of a host can lose this data. A replica set gets three voters once three hosts, in its zones if it has any, can hold it.",
                    ADD_HOST);
        }
        int voters = state.placement().voters();
        List<String> incomplete = sets.stream()
                .filter(set -> lacksHosts(set, voters) && !names.contains(set.name()))
                .map(ManagedSet::name)
                .toList();
        if (!incomplete.isEmpty()) {
            problem(
                    "tooFewVoters",
                    "Fewer than " + voters + " voters in " + String.join(", ", incomplete),
                    "Each voter needs its own host, in the zones of the replica set if it has any. Add hosts, or lower voters in the cluster parameter placement.",
                    ADD_HOST);
        }
    }

    /** Returns why members cannot leave a host at present. */
    public List<String> blockers(HostRow host) {
        return state.setsOn(host).stream()
                .flatMap(set -> blocker(set, host).stream())
                .toList();
    }

    private Optional<String> blocker(ManagedSet set, HostRow host) {
        HostReport.Leading primary = state.leading(set).orElse(null);
        if (primary == null && state.unrecorded().contains(set)) {
            return Optional.of(whyNotStarted(set));
        }
        if (primary == null) {
            return Optional.of(set.name() + " has no primary; see docs/runbooks/lost-majority.md if that lasts.");
        }
        if (set.step() != null) {
            return Optional.ofNullable(primary.blocker()).map(reason -> set.name() + ": " + reason + ".");
        }
        if (state.awaitsReplacement(state.host(host.address()))) {
            return Optional.of(set.name() + " waits for the replacement " + host.replacedBy() + ", which is away.");
        }
        if (!host.isVoting() && !state.hasVoterOn(set, host)) {
            return Optional.empty();
        }
        if (loads.candidates(set).isEmpty()) {
            return Optional.of(set.name() + " needs another running host"
                    + (set.zones().isEmpty() ? "" : " in the zones " + set.zones()) + " with room for a member.");
        }
        if (replacements(set, host).isEmpty()) {
            return Optional.of(
                    set.name() + " needs another running host in the locality '" + host.locality()
                            + "', so that no locality has three of its four voters. To give that up, set voters to 3 in the cluster parameter placement.");
        }
        return state.voters(set).stream()
                .filter(member -> !state.isOn(member, host)
                        && state.hostOf(member).isPresent()
                        && !primary.view().isCaughtUp(member))
                .findFirst()
                .map(member -> set.name() + " waits for " + member + " to catch up or to be rebuilt.");
    }

    private void problem(String code, String title, String detail, String command) {
        problems.add(new Document("code", code)
                .append("title", title)
                .append("detail", detail)
                .append("command", command));
    }
}
