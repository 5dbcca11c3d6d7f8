package io.ostraka.acceptance.localities;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.InsertManyOptions;
import io.ostraka.acceptance.histories.Paced;
import io.ostraka.acceptance.histories.UnderFaults;
import io.ostraka.acceptance.localities.Command.Result;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.CheckedModeReport;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** One scenario of {@link DataCentresTest}. It is a process of its own, because its clients must be in a network namespace. */
@NullMarked
final class DataCentreRun {
    private static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration PATIENCE = Duration.ofMinutes(8);
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(4);
    private static final Pattern PROBLEM = Pattern.compile("(?m)^- .* \\((\\w+)\\)$");
    private static final int REPLICA_SETS = 3;
    private static final int HAS_PROBLEMS = 3;
    private static final int COPIES_DISAGREE = 3;

    enum Scenario {
        THREE_LOCALITIES(3, 3),
        TWO_PLUS_ONE(2, 3),
        TWO_PLUS_TWO(2, 4),
        BOTH_SIDES_RECOVERED(2, 4);

        private final int localities;
        private final int voters;

        Scenario(int localities, int voters) {
            this.localities = localities;
            this.voters = voters;
        }
    }

    private final Scenario scenario;
    private final Network network;
    private final DataCentres centres;
    private final Traffic traffic;
    private final int[] allSites;

    private DataCentreRun(Scenario scenario, Network network, Path directory, long seed) {
        this.scenario = scenario;
        this.network = network;
        boolean three = scenario.localities == 3;
        centres = new DataCentres(network, directory, scenario.localities, three ? 1 : 2);
        allSites = three ? new int[] {1, 2, 3} : new int[] {1, 2};
        traffic = new Traffic(seed);
    }

    /** Takes the scenario, the prefix of the namespaces, a directory and a seed. The caller kills the hosts. */
    public static void main(String[] arguments) {
        Thread.setDefaultUncaughtExceptionHandler((_, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        long seed = Long.parseLong(arguments[3]);
        Path directory = Path.of(arguments[2]);
        new DataCentreRun(Scenario.valueOf(arguments[0]), new Network(arguments[1], directory), directory, seed)
                .run("seed " + seed);
        assertThat(CheckedModeReport.take()).as("failed checks").isEmpty();
        System.exit(0);
    }

    private void run(String about) {
        Duration roundTrip = network.roundTrip(1, 2);
        log("A round trip between localities takes " + roundTrip.toMillis() + " ms");
        assertThat(roundTrip).isGreaterThanOrEqualTo(Network.ROUND_TRIP);
        centres.create();
        admin("{setClusterParameter: {placement: {preferredLocality: 'dc1', voters: " + scenario.voters + "}}}");
        awaitSettledIn(1);
        // The clients of one side must not write to the other side's copy, which is given up.
        int[] routers = scenario == Scenario.BOTH_SIDES_RECOVERED ? new int[] {1} : allSites;
        UnderFaults.run(() -> centres.client(CLIENT_TIMEOUT, routers), List.of(traffic), this::faults, about);
        assertThat(admin("{checkMetadataConsistency: 1}").getEmbedded(List.of("cursor", "firstBatch"), List.of()))
                .isEmpty();
        // A recovery leaves the former copies for the operator to delete.
        // The writes of a side that was given up are reported for a day.
        Set<String> remaining =
                scenario == Scenario.BOTH_SIDES_RECOVERED ? Set.of("keptData", "lostWrites") : Set.of("keptData");
        Awaiting.await(PATIENCE, () -> remaining.containsAll(problems(1)));
    }

    private void faults() {
        admin("{shardCollection: 'd.probes', key: {_id: 'hashed'}}");
        traffic.awaitProgress();
        switch (scenario) {
            case THREE_LOCALITIES -> threeLocalities();
            case TWO_PLUS_ONE -> twoPlusOne();
            case TWO_PLUS_TWO -> twoPlusTwo();
            case BOTH_SIDES_RECOVERED -> bothSidesRecovered();
        }
    }

    private void threeLocalities() {
        assertOutcomes("continues", "continues", "continues");
        cut(1);
        awaitPrimariesOutside(1, 2);
        Awaiting.await(PATIENCE, () -> problems(1).contains("lostMajority"));
        // A driver keeps using the router in dc1 for as long as that replies to hello.
        network.disconnect(1);
        traffic.awaitProgress();
        heal(1);

        kill(1);
        awaitPrimariesOutside(1, 2);
        traffic.awaitProgress();
        assertThat(problems(2)).contains("hostAway").doesNotContain("lostMajority");
        assertRecoveryIsRefused(2, 1);
        bringBack(1);
        switchOver(3);
        assertOutcomes("continues", "continues", "continues");
    }

    private void twoPlusOne() {
        assertOutcomes("mayLoseWrites", "continues");
        kill(2);
        traffic.awaitProgress();
        assertRecoveryIsRefused(1, 2);
        bringBack(2);

        Ledger.Position replicated = traffic.ledger().position();
        assertThat(tryWrite(1, WriteConcern.W3, CLIENT_TIMEOUT)).isTrue();
        log("Cutting off dc2, which misses the next writes");
        network.disconnect(2);
        traffic.awaitProgress();
        kill(1);
        network.reconnect(2);
        awaitPlan(2, 1, "those after");
        traffic.ledger().allowLossSince(replicated);
        Result recovered = recover(2, 1);
        if (recovered.exitCode() == COPIES_DISAGREE && recovered.output().contains("changed " + Traffic.ACCOUNTS)) {
            traffic.allowTornTransfer();
        } else if (recovered.exitCode() != 0) {
            assertThat(recovered.exitCode()).isEqualTo(COPIES_DISAGREE);
            assertThat(recovered.output()).doesNotContain("Not checked");
        }
        traffic.awaitProgress();
        bringBack(1);
        switchOver(2);
        assertOutcomes("continues", "mayLoseWrites");
    }

    private void twoPlusTwo() {
        assertOutcomes("needsRecovery", "needsRecovery");
        cut(2);
        assertNoWrites();
        heal(2);

        kill(1);
        awaitPlan(2, 1, " none");
        assertRecoversWithoutLoss(2, 1);
        traffic.awaitProgress();
        bringBack(1);
        switchOver(2);
        assertOutcomes("needsRecovery", "needsRecovery");
    }

    private void bothSidesRecovered() {
        List<Path> keptByMoves = centres.keptCopies(allSites);
        cut(2);
        awaitPlan(1, 2, " none");
        assertRecoversWithoutLoss(1, 2);
        assertRecoversWithoutLoss(2, 1);
        try (MongoClient client = centres.client(CLIENT_TIMEOUT, 2)) {
            probes(client).insertOne(new Document("_id", "only in dc2"));
        }
        traffic.awaitProgress();

        log("Restoring the link");
        network.reconnect(2);
        for (int site : allSites) {
            Awaiting.await(PATIENCE, () -> problems(site).contains("historiesDiverged"));
        }
        assertNoWrites();
        assertThat(centres.keptCopies(allSites))
                .as("members that were set aside")
                .isSubsetOf(keptByMoves);

        // The operator chooses the earlier recovery, so the result cannot follow from the times of the two.
        kill(2);
        assertThat(recover(1, 2).exitCode()).isZero();
        traffic.awaitProgress();
        bringBack(2);
        try (MongoClient client = centres.client(CLIENT_TIMEOUT, 2)) {
            assertThat(probes(client).countDocuments(new Document("_id", "only in dc2")))
                    .isZero();
        }
        assertThat(problems(2)).contains("keptData");
        assertThat(centres.keptCopies(2))
                .filteredOn(copy -> !keptByMoves.contains(copy))
                .hasSize(centres.addresses(2).size() * REPLICA_SETS);
    }

    private void cut(int site) {
        log("Cutting the link of dc" + site);
        network.isolate(site);
    }

    private void heal(int site) {
        log("Restoring the link of dc" + site);
        network.reconnect(site);
        awaitSettledIn(1);
        traffic.awaitProgress();
    }

    private void kill(int site) {
        log("Killing dc" + site);
        centres.kill(site);
    }

    /** Returns the codes of the problems that {@code ostraka status} reports in a site. */
    private List<String> problems(int site) {
        Result status = centres.ostraka(site, "status");
        List<String> codes = PROBLEM.matcher(status.output())
                .results()
                .map(found -> found.group(1))
                .toList();
        assertThat(status.exitCode()).isEqualTo(codes.isEmpty() ? 0 : HAS_PROBLEMS);
        return codes;
    }

    /** Waits until the plan of {@code ostraka recover} has the same forecast of lost writes for all replica sets. */
    private void awaitPlan(int site, int lost, String forecast) {
        Awaiting.await(PATIENCE, () -> {
            String plan = centres.ostraka(site, "recover").output();
            return plan.contains("--lost dc" + lost)
                    && plan.lines().filter(line -> line.contains(forecast)).count() == REPLICA_SETS;
        });
    }

    private void assertRecoveryIsRefused(int site, int lost) {
        Result refused = centres.ostraka(site, "recover", "--lost=dc" + lost);
        assertThat(refused.exitCode()).isOne();
        assertThat(refused.output()).contains("Nothing was changed");
    }

    private void assertRecoversWithoutLoss(int site, int lost) {
        Result recovered = recover(site, lost);
        assertThat(recovered.exitCode()).isZero();
        assertThat(recovered.output()).contains("No acknowledged write was lost");
    }

    /** Confirms a recovery, and prints when both shards took writes again. That time includes the start of the command's JVM. */
    private Result recover(int site, int lost) {
        log("Recovering dc" + site);
        long start = System.nanoTime();
        CompletableFuture<Duration> outage = CompletableFuture.supplyAsync(
                () -> {
                    Awaiting.await(PATIENCE, () -> tryWrite(site, WriteConcern.MAJORITY, PROBE_TIMEOUT));
                    return Duration.ofNanos(System.nanoTime() - start);
                },
                Thread.ofPlatform().daemon()::start);
        Result result = centres.ostraka(site, "recover", "--lost=dc" + lost);
        assertThat(result.exitCode()).isIn(0, COPIES_DISAGREE);
        log("With " + scenario.voters + " voters, writes resumed "
                + outage.join().toMillis() + " ms after the confirmed recover");
        return result;
    }

    private void assertNoWrites() {
        for (int site : allSites) {
            assertThat(tryWrite(site, WriteConcern.W1, PROBE_TIMEOUT))
                    .as("a write in dc%d", site)
                    .isFalse();
        }
    }

    /** Returns whether a write to both shards is acknowledged in time. */
    private boolean tryWrite(int site, WriteConcern concern, Duration timeout) {
        try (MongoClient client = centres.client(timeout, site)) {
            probes(client)
                    .withWriteConcern(concern)
                    .insertMany(
                            Stream.generate(Document::new).limit(40).toList(), new InsertManyOptions().ordered(false));
            return true;
        } catch (MongoException unavailable) {
            return false;
        }
    }

    private static MongoCollection<Document> probes(MongoClient client) {
        return client.getDatabase("d").getCollection("probes");
    }

    private void bringBack(int site) {
        log("Starting dc" + site);
        centres.start(site);
        awaitSettledIn(1);
        traffic.awaitProgress();
    }

    private void switchOver(int site) {
        log("Switching over to dc" + site);
        int errors = traffic.ledger().insertErrors().size();
        admin("{setClusterParameter: {placement: {preferredLocality: 'dc" + site + "'}}}");
        awaitSettledIn(site);
        traffic.awaitProgress();
        assertThat(traffic.ledger().insertErrors().stream().skip(errors))
                .as("errors during the switchover")
                .isEmpty();
    }

    private void assertOutcomes(String... expected) {
        awaitListing(
                1,
                listed -> listed.getList("localities", Document.class).stream()
                        .map(locality -> locality.getString("ifLost"))
                        .toList()
                        .equals(List.of(expected)));
    }

    private void awaitSettledIn(int site) {
        awaitListing(site, listed -> {
            List<Document> sets = listed.getList("replicaSets", Document.class);
            return listed.getBoolean("settled")
                    && sets.size() == REPLICA_SETS
                    && listed.getList("hosts", Document.class).stream()
                                    .filter(host -> host.get("state").equals("up"))
                                    .count()
                            == centres.hostCount()
                    && sets.stream()
                            .allMatch(set ->
                                    set.getInteger("caughtUpVoters") == scenario.voters && hasPrimaryIn(set, site));
        });
        log("Settled, with the primaries in dc" + site);
    }

    private void awaitPrimariesOutside(int lost, int survivor) {
        awaitListing(
                survivor,
                listed -> listed.getList("replicaSets", Document.class).stream()
                        .allMatch(set -> set.containsKey("primary") && !hasPrimaryIn(set, lost)));
        log("All primaries are outside dc" + lost);
    }

    private boolean hasPrimaryIn(Document replicaSet, int site) {
        String primary = replicaSet.get("primary", "");
        return centres.addresses(site).stream().anyMatch(address -> primary.startsWith(address + ":"));
    }

    /** Waits until the reply of {@code listHosts} through a site meets a condition. */
    private void awaitListing(int site, Predicate<Document> condition) {
        AtomicReference<Object> last = new AtomicReference<>();
        try (MongoClient client = centres.client(CLIENT_TIMEOUT, site)) {
            Awaiting.await(PATIENCE, Paced.pausing(Duration.ofSeconds(1), () -> {
                try {
                    Document listed = new Admin(client).run("{listHosts: 1}");
                    last.set(listed.toJson());
                    return condition.test(listed);
                } catch (MongoException unavailable) {
                    last.set(unavailable);
                    return false;
                }
            }));
        } catch (AssertionError e) {
            throw new AssertionError("The last reply of listHosts: " + last.get() + "\n" + centres.output(), e);
        }
    }

    private Document admin(String command) {
        try (MongoClient client = centres.client(CLIENT_TIMEOUT, allSites)) {
            return new Admin(client).run(command);
        }
    }

    private static void log(String event) {
        System.out.println(LocalTime.now(ZoneOffset.UTC) + " " + event);
    }
}
