package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.acceptance.support.MarkedFiles;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.time.Clock;
import io.ostraka.server.host.Host;
import io.ostraka.sharding.hosts.HostProfile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.bson.Document;

/**
 * One seed of {@link OperatorMistakesTest}: it builds a cluster under writes, takes snapshots in every phase, and then makes
 * mistakes. The seed fixes the choices, but not their timing.
 */
final class MistakeRun {
    private static final int VOTERS = 3;
    private static final String ZONE = "eu";

    /** How long the operator lets a replica set be without a primary before forcing one. */
    private static final long PATIENCE_MILLIS = 15_000;

    /** Searching the files for a write takes long, and the lost writes of a member are consecutive. */
    private static final int SEARCHED_WRITES = 4;

    private enum Mistake {
        PUT_BACK_ONE,
        PUT_BACK_ONE_AFTER_POWER_CUT,
        PUT_BACK_TWO,
        PUT_BACK_ALL,
        CLONE,
        SWAP,
        WIPE,
        REPEAT_INIT,
        OMIT_OPTIONS,
        START_REMOVED
    }

    private static final List<Mistake> OLDER_COPIES =
            List.copyOf(EnumSet.range(Mistake.PUT_BACK_ONE, Mistake.PUT_BACK_ALL));

    /** Snapshots of all running hosts, taken one after the other. {@code earlier} are the writes from before the first. */
    private record Copies(String phase, boolean growing, Map<Integer, Path> hosts, Set<String> earlier) {}

    private final Random random;
    private final Path directory;
    private final List<String> steps = new ArrayList<>();
    private final List<Copies> copies = new ArrayList<>();
    private final Map<Integer, HostProfile> profiles = new TreeMap<>();
    private final List<String> sets = new ArrayList<>(List.of("config", "shard0"));
    private Operator operator;
    private HostWriters writers;
    private boolean zoned;
    private Path removedHost;

    MistakeRun(long seed, Path directory) {
        // Close seeds start with similar numbers otherwise.
        random = new Random(new Random(seed).nextLong());
        this.directory = directory;
    }

    List<String> steps() {
        return steps;
    }

    void run() {
        try (Operator started = new Operator(directory, random.nextBoolean())) {
            operator = started;
            int first = create();
            try (HostWriters writing = new HostWriters(operator)) {
                writers = writing;
                grow(first);
                int mistakes = random.nextBoolean() ? 1 : 2;
                for (int i = 0; i < mistakes; i++) {
                    // Older copies are the mistakes with the most variants.
                    List<Mistake> kinds = i == 0 ? OLDER_COPIES : List.of(Mistake.values());
                    make(kinds.get(random.nextInt(kinds.size())));
                    check();
                }
            }
        }
    }

    /** Creates a cluster of one host, and returns that host. */
    private int create() {
        zoned = random.nextInt(3) == 0;
        int shards = random.nextInt(4) == 0 ? 2 : 1;
        start(0, shards, zoned);
        operator.init(0, true);
        if (shards == 2) {
            sets.add("shard1");
        }
        operator.await(
                "the shards",
                () -> operator.run(0, "{listShards: 1}")
                                .getList("shards", Document.class)
                                .size()
                        == shards);
        operator.awaitUsers(0, sets);
        var _ = operator.run(0, "{shardCollection: 'd.things', key: {_id: 'hashed'}}");
        if (zoned) {
            var _ = operator.run(
                    0,
                    "{updateZoneKeyRange: 'd.things', min: {_id: {$minKey: 1}}, max: {_id: {$maxKey: 1}}, zone: '"
                            + ZONE + "'}");
        }
        steps.add(shards + " shards" + (zoned ? " in a zone" : ""));
        if (random.nextInt(4) > 0) {
            return 0;
        }
        steps.add("replace the first host");
        removedHost = operator.snapshot(0);
        if (random.nextBoolean()) {
            steps.add("with --replace");
            operator.start(1, newProfile(1, 0, zoned).replacing(operator.address(0)));
        } else {
            start(1, 0, zoned);
        }
        operator.await(
                "the second host",
                () -> operator.tryList(0)
                        .filter(listed -> listed.toJson().contains(operator.address(1)))
                        .isPresent());
        operator.remove(0, 1);
        operator.stop(List.of(0));
        operator.awaitSettled(1);
        return 1;
    }

    private void start(int host, int shards, boolean inZone) {
        operator.start(host, newProfile(host, shards, inZone));
    }

    /** Returns the options of a new host, and records that the cluster must remember them. */
    private HostProfile newProfile(int host, int shards, boolean inZone) {
        HostProfile profile = new HostProfile("rack" + host, inZone ? List.of(ZONE) : List.of(), shards);
        profiles.put(host, profile);
        return profile;
    }

    private void grow(int first) {
        writers.awaitAttempts(first, 2);
        takeCopies("one voter", false);
        start(first + 1, 0, zoned);
        start(first + 2, 0, zoned);
        String watched = sets.get(random.nextInt(sets.size()));
        int members = 1 + random.nextInt(2);
        operator.await(
                "a step",
                () -> List.of(first + 1, first + 2).stream()
                                .filter(host -> operator.member(host, watched).isPresent())
                                .count()
                        >= members);
        takeCopies("growth", true);
        operator.awaitSettled(VOTERS);
        if (random.nextInt(4) == 0) {
            int survivor = first + random.nextInt(VOTERS);
            List<Integer> lost = others(List.of(survivor));
            steps.add("force the members of host " + survivor);
            takeCopies("before a forced configuration", false);
            operator.awaitShardAddresses(survivor);
            stopSettled(lost);
            operator.forceAll(survivor, sets);
            writers.awaitAttempts(survivor, 2);
            takeCopies("after a forced configuration", false);
            lost.forEach(operator::start);
            operator.awaitSettled(VOTERS);
        }
        if (first == 0 && random.nextBoolean()) {
            steps.add("add a fourth host");
            start(3, 0, false);
            operator.awaitSettled(VOTERS);
        }
        takeCopies("three voters", false);
        writers.awaitAttempts(first, 2);
    }

    private void takeCopies(String phase, boolean growing) {
        Set<String> earlier = writers.promised();
        Map<Integer, Path> hosts = new TreeMap<>();
        for (int host : shuffled(operator.running())) {
            // A write changes the files faster than a slow machine copies them.
            writers.paused(() -> hosts.put(host, operator.snapshot(host)));
        }
        copies.add(new Copies(phase, growing, hosts, earlier));
    }

    private void make(Mistake mistake) {
        List<Integer> chosen = shuffled(operator.running());
        // Only the first host has copies from the time of one voter, which are the most dangerous.
        if (random.nextBoolean()) {
            Collections.swap(chosen, 0, chosen.indexOf(Collections.min(chosen)));
        }
        int host = chosen.getFirst();
        steps.add(mistake + " with hosts " + chosen);
        switch (mistake) {
            case PUT_BACK_ONE -> {
                writers.suspect(List.of(host));
                operator.stop(List.of(host));
                putBack(host);
                operator.start(host);
            }
            case PUT_BACK_ONE_AFTER_POWER_CUT -> {
                // A host without members may have seen nothing since the copy was made.
                writers.suspect(chosen.stream()
                        .filter(each -> each == host
                                || sets.stream()
                                        .anyMatch(set ->
                                                operator.member(each, set).isEmpty()))
                        .toList());
                stopSettled(chosen);
                putBack(host);
                startInAnyOrder(chosen);
            }
            case PUT_BACK_TWO -> putBackTwo(chosen);
            case PUT_BACK_ALL -> putBackAll(chosen);
            case CLONE -> {
                Path[] copy = new Path[1];
                writers.paused(() -> copy[0] = operator.snapshot(host));
                try (Host clone = operator.startClone(host, copy[0])) {
                    operator.awaitListed("hostCopy"::equals);
                    assertThat(clone.memberOf("shard0")).isEmpty();
                }
            }
            case SWAP -> swap(host, chosen.get(1));
            case WIPE -> {
                operator.stop(List.of(host));
                operator.wipe(host);
                operator.startEmpty(host);
            }
            case REPEAT_INIT -> repeatInit(host, chosen);
            case OMIT_OPTIONS -> {
                operator.stop(chosen);
                startInAnyOrder(chosen);
            }
            case START_REMOVED -> startRemoved();
        }
    }

    private void putBack(int host) {
        List<Copies> own =
                copies.stream().filter(taken -> taken.hosts().containsKey(host)).toList();
        Copies taken = random.nextInt(3) == 0 ? own.getFirst() : own.get(random.nextInt(own.size()));
        steps.add("host " + host + " from '" + taken.phase() + "'");
        Snapshots.putBack(taken.hosts().get(host), operator.directory(host));
    }

    /** Two hosts can be a majority, which then decides. The third voter has every earlier write. */
    private void putBackTwo(List<Integer> chosen) {
        List<Integer> stopped = random.nextBoolean() ? chosen : chosen.subList(0, 2);
        writers.suspect(chosen);
        stopSettled(stopped);
        writers.doubtAll();
        putBack(chosen.get(0));
        putBack(chosen.get(1));
        startInAnyOrder(stopped);
        forceWhereStuck(chosen.subList(2, chosen.size()), chosen.subList(0, 2));
    }

    private void putBackAll(List<Integer> chosen) {
        Copies taken = copies.get(random.nextInt(copies.size()));
        steps.add("all from '" + taken.phase() + "'");
        writers.paused(() -> {
            operator.stop(chosen);
            writers.resolve(taken.earlier());
            writers.suspect(chosen);
        });
        List<Integer> restored = List.copyOf(taken.hosts().keySet());
        restored.forEach(host -> Snapshots.putBack(taken.hosts().get(host), operator.directory(host)));
        startInAnyOrder(restored);
        for (int host : chosen) {
            if (!restored.contains(host)) {
                operator.wipe(host);
                operator.startEmpty(host, profiles.get(host));
            }
        }
        if (taken.growing()) {
            // Between two of these snapshots, the voters can have changed, so that only a minority has the last
            // configuration.
            forceWhereStuck(restored, List.of());
        }
        operator.awaitSettled(VOTERS);
        copies.clear();
        takeCopies("after all were put back", false);
    }

    private void swap(int one, int other) {
        operator.stop(List.of(one, other));
        Map<Integer, Path> own = Map.of(one, operator.snapshot(one), other, operator.snapshot(other));
        Snapshots.putBack(own.get(one), operator.directory(other));
        Snapshots.putBack(own.get(other), operator.directory(one));
        for (int host : List.of(one, other)) {
            assertThatThrownBy(() -> operator.start(host)).hasMessageContaining("belongs to the host");
            Snapshots.putBack(own.get(host), operator.directory(host));
        }
        startInAnyOrder(List.of(one, other));
    }

    /** Creates a second cluster at one host's address, and later gives that host a new directory. */
    private void repeatInit(int host, List<Integer> all) {
        assertThatThrownBy(() -> operator.init(host, true)).hasMessageContaining("already belongs");
        stopSettled(all);
        writers.exclude(host);
        operator.wipe(host);
        operator.startEmpty(host, HostProfile.ofShards(1));
        assertThatThrownBy(() -> operator.init(host, false)).hasMessageContaining("do not reply");
        operator.init(host, true);
        startInAnyOrder(all.subList(1, all.size()));
        operator.await(
                "a report of the other cluster", () -> operator.healthProblems().contains("otherCluster"));
        Set<String> before = writers.promised();
        assertThat(operator.read(all.getLast())).containsAll(before);
        operator.stop(List.of(host));
        operator.wipe(host);
        writers.paused(() -> writers.exclude(-1));
        operator.startEmpty(host);
    }

    /** Starts the removed host from the time when it was the only voter. */
    private void startRemoved() {
        // The cluster's configuration may have been put back, but never to before the removal.
        if (removedHost != null) {
            writers.suspect(List.of(0));
            Snapshots.putBack(removedHost, operator.directory(0));
            operator.startEmpty(0);
            operator.await(
                    "the removed host to give up its members",
                    () -> operator.storedMembers(0).isEmpty());
            operator.stop(List.of(0));
        }
    }

    /** Stops hosts when all voters have every write, so that the loss of one copy loses none. */
    private void stopSettled(Collection<Integer> hosts) {
        writers.paused(() -> {
            operator.awaitSettled(VOTERS);
            operator.stop(hosts);
        });
    }

    /** The hosts that were put back come first in the list, and often start first, because they then know no better. */
    private void startInAnyOrder(List<Integer> hosts) {
        boolean waits = random.nextInt(3) > 0;
        List<Integer> order = random.nextBoolean() ? hosts : shuffled(hosts);
        steps.add("start " + order + (waits ? " one by one" : " at once"));
        for (int host : order) {
            operator.start(host);
            if (waits) {
                writers.awaitAttempts(host, 3);
            }
        }
    }

    /** Waits until the cluster settles, and follows the runbooks for each replica set that gets no primary by itself. */
    private void forceWhereStuck(List<Integer> chosen, List<Integer> lost) {
        Map<String, Deadline> patience = new TreeMap<>();
        operator.await("a primary of each replica set", () -> {
            for (String set : sets.reversed()) {
                if (operator.hasServingPrimary(set)) {
                    patience.remove(set);
                } else if (patience.computeIfAbsent(set, _ -> Deadline.in(Clock.SYSTEM, PATIENCE_MILLIS))
                                .hasPassed()
                        && force(set, chosen, lost)) {
                    patience.remove(set);
                }
            }
            return patience.isEmpty() && operator.isSettled(VOTERS);
        });
    }

    private boolean force(String set, List<Integer> chosen, List<Integer> lost) {
        if (tryForce(set, chosen)) {
            return true;
        }
        steps.add("stop " + lost + " after a refusal");
        operator.stop(lost);
        boolean forced = tryForce(set, chosen);
        lost.forEach(operator::start);
        return forced;
    }

    private boolean tryForce(String set, List<Integer> hosts) {
        for (int host : hosts) {
            if (operator.tryForce(host, set)) {
                steps.add("force " + set + " on host " + host);
                return true;
            }
        }
        return false;
    }

    private void check() {
        operator.awaitSettled(VOTERS);
        writers.awaitAttempts(operator.running().iterator().next(), 1);
        writers.paused(() -> {
            operator.awaitSettled(VOTERS);
            Set<String> returned = operator.read(operator.running().iterator().next());
            assertThat(returned).as(operator::describe).containsAll(writers.promised());
            for (int host : operator.running()) {
                assertThat(operator.read(host)).as("through host %d", host).isEqualTo(returned);
            }
            Set<String> missing = writers.doubtful();
            missing.removeAll(returned);
            checkKept(List.copyOf(missing));
            checkOptions();
            writers.resolve(returned);
        });
    }

    private void checkKept(List<String> missing) {
        if (missing.isEmpty()) {
            return;
        }
        steps.add(missing.size() + " writes were set aside");
        for (int i = 0; i < SEARCHED_WRITES; i++) {
            String value = missing.get(i * (missing.size() - 1) / (SEARCHED_WRITES - 1));
            assertThat(operator.isKept(value)).as("%s is in kept/", value).isTrue();
        }
        // A removed host that is stopped reports nothing.
        if (removedHost == null
                || MarkedFiles.with(operator.directory(0).resolve("kept"), missing.getFirst())
                        .isEmpty()) {
            operator.awaitListed("keptData"::equals);
        }
    }

    private void checkOptions() {
        int through = operator.running().iterator().next();
        List<Document> listed = operator.run(through, "{listHosts: 1}").getList("hosts", Document.class);
        for (int host : operator.running()) {
            Document shown = listed.stream()
                    .filter(each -> each.get("host").equals(operator.address(host)))
                    .findFirst()
                    .orElseThrow();
            assertThat(new HostProfile(
                            shown.getString("locality"),
                            shown.getList("zones", String.class),
                            shown.getInteger("shards")))
                    .isEqualTo(profiles.get(host));
            if (zoned
                    && profiles.get(host).zonesOrDefault().isEmpty()
                    && !MarkedFiles.with(operator.directory(host), Operator.MARKER)
                            .isEmpty()) {
                assertThat(operator.run(through, "{zoneViolations: 1}").toJson())
                        .contains(operator.address(host));
            }
        }
    }

    private List<Integer> others(List<Integer> hosts) {
        Set<Integer> others = new TreeSet<>(operator.running());
        others.removeAll(hosts);
        return List.copyOf(others);
    }

    private List<Integer> shuffled(Collection<Integer> hosts) {
        List<Integer> order = new ArrayList<>(hosts);
        Collections.shuffle(order, random);
        return order;
    }
}
