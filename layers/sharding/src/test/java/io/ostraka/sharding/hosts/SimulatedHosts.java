package io.ostraka.sharding.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.command.admin.HostPlacement;
import io.ostraka.core.bson.Records;
import io.ostraka.replicaset.MemberChange;
import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.PrimaryView;
import io.ostraka.sharding.hosts.HostReport.Local;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.bson.Document;
import org.bson.types.ObjectId;

/**
 * A model of hosts and Raft groups around the real planner, orders and member changes. One tick is five seconds, and a copy takes
 * two. It checks the safety of each action as it happens.
 */
final class SimulatedHosts {
    static final int REPLACE_AFTER_TICKS = 12;
    static final long COPY_BYTES = 1_000;
    private static final long TICK_MILLIS = HostsState.AWAY_MILLIS;
    private static final String CLUSTER = "cluster";

    /** A host's process and disk. */
    final class Machine {
        HostRow row;
        boolean running = true;
        long spareBytes = Long.MAX_VALUE;
        List<String> taken = List.of();
        List<HostReport.Kept> kept = List.of();

        /** Cut off from the config servers only. */
        boolean muted;

        final Map<String, Copy> copies = new TreeMap<>();
        private HostReport report;
        private int reportedAt;

        void restart(HostProfile options) {
            row = admission(row.address(), row.hostId(), options).row();
        }

        void clearZones() {
            restart(new HostProfile(null, List.of(), null));
        }

        void wipe() {
            copies.clear();
            row = admission(row.address(), "id" + ids++, HostProfile.OMITTED).row();
        }
    }

    static final class Copy {
        private final String address;
        int ticksLeft = 2;
        boolean failedEntry;

        Copy(String address) {
            this.address = address;
        }
    }

    private static final class Group {
        /** The tick at which the primary last heard from each configured member. */
        final Map<String, Integer> heard = new TreeMap<>();

        final Set<String> voters = new TreeSet<>();

        /** The members that are configured without a vote, and whether each has finished its initial sync. */
        final Map<String, Boolean> nonVoters = new TreeMap<>();

        String preferred;
        int finishedStep;
        int version;
    }

    final Map<String, Machine> machines = new TreeMap<>();
    final Map<String, ManagedSet> sets = new TreeMap<>();
    final Map<String, List<String>> shards = new TreeMap<>();
    final List<HostsState.Shard> unplacedShards = new ArrayList<>();
    final Set<String> boundZones = new TreeSet<>();
    HostPlacement placement = HostPlacement.DEFAULT;

    int startedCopies;

    /** Runs after each tick, to check what must hold throughout. */
    Runnable invariant = () -> {};

    private final Map<String, Group> groups = new TreeMap<>();
    private final Map<String, Integer> caughtUpAtStep = new HashMap<>();
    private int now;
    private int newestJoinedAt;
    private int ids;

    Machine add(String locality, List<String> zones, int asked) {
        return add(new HostProfile(locality, zones, asked));
    }

    Machine addNonVoting(String locality, String... zones) {
        return add(new HostProfile(locality, List.of(zones), null, 0, null));
    }

    Machine replace(Machine old) {
        return add(HostProfile.OMITTED.replacing(old.row.address()));
    }

    /** Starts a new host, or throws what the config servers would. */
    Machine add(HostProfile options) {
        HostAdmission admission = admission("h" + ids + ":100", "id" + ids, options);
        Machine machine = new Machine();
        machine.row = admission.row();
        admission.startedRemoval(placement).ifPresent(old -> machines.get(old.address()).row = old);
        ids++;
        machines.put(machine.row.address(), machine);
        newestJoinedAt = now + 1;
        if (groups.isEmpty()) {
            initiate(
                    "config",
                    machine,
                    HostRow.memberAddresses(machine.row.address()).getFirst());
        }
        return machine;
    }

    private HostAdmission admission(String address, String hostId, HostProfile options) {
        HostReport first = new HostReport(
                address,
                hostId,
                null,
                "",
                options.localityOrDefault(),
                options.zonesOrDefault(),
                options.shardsOrDefault(),
                List.of(),
                List.of(),
                0,
                List.of(),
                new HostReport.Details(options, List.of()));
        return new HostAdmission(
                CLUSTER, machines.values().stream().map(machine -> machine.row).toList(), first);
    }

    private void initiate(String name, Machine machine, String address) {
        Group group = new Group();
        assertThat(groups.put(name, group))
                .as("an earlier replica set named %s", name)
                .isNull();
        group.heard.put(address, now);
        group.voters.add(address);
        machine.copies.computeIfAbsent(name, _ -> new Copy(address)).ticksLeft = 0;
    }

    Machine machineOf(String member) {
        return machines.get(member.substring(0, member.indexOf(':')) + ":100");
    }

    private Optional<Copy> running(String set, String member) {
        Machine machine = machineOf(member);
        return Optional.ofNullable(machine.copies.get(set))
                .filter(copy -> machine.running
                        && !machine.taken.contains(member)
                        && !copy.failedEntry
                        && copy.address.equals(member));
    }

    List<String> working(String set) {
        return groups.getOrDefault(set, new Group()).voters.stream()
                .filter(member ->
                        running(set, member).filter(copy -> copy.ticksLeft == 0).isPresent())
                .toList();
    }

    List<String> voters(String set) {
        return List.copyOf(groups.getOrDefault(set, new Group()).voters);
    }

    /** Gives a non-voting member a vote, as an operator can. */
    void promote(String set, String member) {
        groups.get(set).nonVoters.remove(member);
        groups.get(set).voters.add(member);
    }

    /** Keeps only the running members of a replica set, and gives one of them a vote. */
    void recover(String set, String source) {
        Group group = groups.get(set);
        group.heard.keySet().removeIf(member -> running(set, member).isEmpty());
        group.voters.retainAll(group.heard.keySet());
        promote(set, source);
    }

    Optional<String> primary(String set) {
        List<String> working = working(set);
        return Optional.ofNullable(groups.get(set))
                .filter(group -> 2 * working.size() > group.voters.size())
                .map(group -> group.preferred != null && working.contains(group.preferred)
                        ? group.preferred
                        : working.getFirst());
    }

    /** Whether every replica set that has a copy on a machine has three voters or more, and all of them work. */
    boolean canLose(Machine machine) {
        return machine.copies.keySet().stream()
                .allMatch(set -> working(set).size()
                        >= Math.max(3, groups.get(set).voters.size()));
    }

    int steps() {
        return sets.values().stream().mapToInt(ManagedSet::steps).sum();
    }

    private PrimaryView view(String set) {
        Group group = groups.get(set);
        List<String> working = working(set);
        List<PrimaryView.Entry> entries = group.heard.entrySet().stream()
                .map(member -> new PrimaryView.Entry(
                        member.getKey(),
                        group.voters.contains(member.getKey()),
                        working.contains(member.getKey()),
                        (now - member.getValue()) * TICK_MILLIS,
                        group.nonVoters.getOrDefault(member.getKey(), false) ? Boolean.TRUE : null))
                .toList();
        return new PrimaryView(primary(set).orElseThrow(), set, 1, group.version, entries, List.of());
    }

    void run(int ticks) {
        for (int i = 0; i < ticks; i++) {
            tick();
            invariant.run();
        }
    }

    /** Runs until no step has been planned for longer than a replacement takes to start. */
    void settle() {
        int quiet = 0;
        for (int ticks = 0; quiet < 2 * REPLACE_AFTER_TICKS; ticks++) {
            assertThat(ticks).as("ticks without settling").isLessThan(2_000);
            Map<String, ManagedSet> before = Map.copyOf(sets);
            run(1);
            quiet = before.equals(sets) ? quiet + 1 : 0;
        }
    }

    List<Machine> start(int hosts, String... zones) {
        List<Machine> added = IntStream.range(0, hosts)
                .mapToObj(_ -> add("", List.of(zones), 1))
                .toList();
        settle();
        return added;
    }

    Document listed() {
        return new HostListing(state(), Map.of()).list();
    }

    List<String> problems() {
        return listed().getList("problems", Document.class).stream()
                .map(problem -> problem.getString("code"))
                .toList();
    }

    private void tick() {
        now++;
        groups.forEach(this::replicate);
        List<Machine> reporting = machines.values().stream()
                .filter(machine ->
                        machine.running && !machine.muted && primary("config").isPresent())
                .toList();
        for (Machine machine : reporting) {
            machine.report = report(machine);
            machine.reportedAt = now;
        }
        if (reporting.isEmpty()) {
            return;
        }
        for (ManagedSet set : HostPlanner.plan(state(), Set.of())) {
            ManagedSet before = sets.put(set.name(), Records.decode(ManagedSet.class, Records.encode(set)));
            if (set.step() != null && (before == null || before.step() == null)) {
                caughtUpAtStep.put(set.name(), working(set.name()).size());
            }
            if (set.state() == ManagedSet.State.READY) {
                shards.put(set.name(), set.zones());
            }
        }
        HostsState state = state();
        for (Machine machine : machines.values()) {
            if (machine.row.state() == HostRow.State.DRAINING
                    && state.setsOn(machine.row).isEmpty()) {
                machine.row = machine.row.with(HostRow.State.REMOVED);
            }
        }
        reporting.forEach(machine -> HostOrders.to(machine.report, state, new ObjectId(), "", 0)
                .sets()
                .forEach(order -> obey(machine, order, state)));
    }

    private void replicate(String set, Group group) {
        boolean led = primary(set).isPresent();
        for (String member : List.copyOf(group.heard.keySet())) {
            Optional<Copy> copy = running(set, member);
            // A new primary counts silence from its election.
            if (copy.isPresent() || !led) {
                group.heard.put(member, now);
            }
            if (led && copy.isPresent() && copy.get().ticksLeft > 0 && --copy.get().ticksLeft == 0) {
                if (group.nonVoters.replace(member, true) == null) {
                    group.voters.add(member);
                }
            }
        }
    }

    private HostReport report(Machine machine) {
        List<Local> members = new ArrayList<>();
        machine.copies.forEach((set, copy) -> {
            boolean leads = primary(set).equals(Optional.of(copy.address));
            MemberState state = copy.failedEntry
                    ? MemberState.DOWN
                    : copy.ticksLeft > 0 ? MemberState.STARTUP2 : MemberState.SECONDARY;
            members.add(new Local(
                    set,
                    set.equals("config"),
                    copy.address,
                    state,
                    0,
                    copy.failedEntry ? "failed" : null,
                    copy.failedEntry,
                    leads
                            ? new HostReport.Leading(view(set), COPY_BYTES, groups.get(set).finishedStep, null, 0)
                            : null));
        });
        HostRow row = machine.row;
        return new HostReport(
                row.address(),
                row.hostId(),
                CLUSTER,
                "",
                row.locality(),
                row.zones(),
                row.shards(),
                members,
                machine.kept,
                machine.spareBytes,
                machine.taken,
                null);
    }

    HostsState state() {
        List<HostsState.Host> hosts = machines.values().stream()
                .filter(machine -> machine.report != null)
                .map(machine -> new HostsState.Host(
                        machine.row,
                        machine.report,
                        (now - machine.reportedAt) * TICK_MILLIS,
                        machine.reportedAt >= newestJoinedAt))
                .toList();
        hosts.forEach(host -> boundZones.addAll(host.row().zones()));
        List<HostsState.Shard> listed = new ArrayList<>(unplacedShards);
        shards.forEach((name, zones) -> listed.add(new HostsState.Shard(name, name, zones, List.of(), true, false)));
        return new HostsState(
                CLUSTER,
                hosts,
                List.copyOf(sets.values()),
                listed,
                boundZones,
                REPLACE_AFTER_TICKS * TICK_MILLIS,
                placement);
    }

    private void obey(Machine machine, HostOrders.Order order, HostsState state) {
        String set = order.set();
        Copy copy = machine.copies.get(set);
        if (copy == null && order.address() != null) {
            assertThat(machine.copies.values()).noneMatch(other -> other.address.equals(order.address()));
            if (order.initiate()) {
                initiate(set, machine, order.address());
            } else {
                assertThat(machine.report.members())
                        .as("the other copies of %s", order.address())
                        .noneMatch(state::isReceiving);
                machine.copies.put(set, new Copy(order.address()));
                startedCopies++;
            }
        } else if (copy != null && primary(set).equals(Optional.of(copy.address)) && !order.retired()) {
            if (order.change() != null && order.step() != groups.get(set).finishedStep) {
                advance(set, order, state);
            }
        } else if (copy != null
                && (order.retired()
                        || (primary(set).isPresent()
                                && !groups.get(set).heard.containsKey(copy.address)
                                && (copy.ticksLeft == 0 || !copy.address.equals(order.address()))))) {
            machine.copies.remove(set);
        }
    }

    private void advance(String set, HostOrders.Order order, HostsState state) {
        Group group = groups.get(set);
        MemberChange change = order.change();
        switch (change.next(view(set))) {
            case ADD -> {
                if (running(set, change.add()).isPresent()) {
                    assertThat(state.isInZone(
                                    sets.get(set), state.hostOf(change.add()).orElseThrow()))
                            .as("%s in its zone", change)
                            .isTrue();
                    assertThat(change.changesVoters())
                            .as("%s votes", change)
                            .isEqualTo(machineOf(change.add()).row.isVoting());
                    if (!change.changesVoters()) {
                        group.nonVoters.put(change.add(), false);
                    }
                    group.heard.put(change.add(), now);
                    group.version++;
                }
            }
            case REMOVE -> {
                int before = working(set).size();
                group.heard.remove(change.remove());
                group.voters.remove(change.remove());
                group.nonVoters.remove(change.remove());
                group.version++;
                // A failure during the step may have lowered the number, but the removal must not.
                assertThat(working(set).size())
                        .as("caught-up voters of %s after %s", set, change)
                        .isGreaterThanOrEqualTo(Math.min(before, Math.min(3, caughtUpAtStep.get(set))));
            }
            case FINISH -> {
                group.preferred = change.preferred() == null ? group.preferred : change.preferred();
                assertThat(group.nonVoters.keySet()).noneMatch(member -> member.equals(group.preferred));
                group.finishedStep = order.step();
            }
            case AWAIT_CATCH_UP, AWAIT_OTHERS -> {}
        }
    }
}
