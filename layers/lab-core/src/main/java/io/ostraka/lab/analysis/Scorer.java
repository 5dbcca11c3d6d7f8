package io.ostraka.lab.analysis;

import static io.ostraka.lab.model.Formats.bytes;
import static io.ostraka.lab.model.Formats.percent;

import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.model.Scenario;
import io.ostraka.lab.simulation.Growth;
import io.ostraka.lab.simulation.QueryRouting;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Turns measures into penalties. The weights are listed in {@code docs/internals/lab.md}. */
@NullMarked
final class Scorer {
    private static final double SERIOUS_PENALTY = 0.15;
    private static final double SERIOUS_OVERLOAD = 0.2;

    /** Outweighs hashing and sampling noise, but not a hot shard or queries that are already targeted. */
    private static final double UNTARGETED_IN_ZONE_PENALTY = 0.15;

    private final Measures measures;
    private final Dataset data;
    private final Scenario scenario;
    private final List<Candidate.Cost> costs = new ArrayList<>();

    private Scorer(Measures measures, Dataset data, Scenario scenario) {
        this.measures = measures;
        this.data = data;
        this.scenario = scenario;
    }

    static Candidate score(Measures measures, Dataset data, Scenario scenario, FieldUsage usage) {
        Scorer scorer = new Scorer(measures, data, scenario);
        scorer.scoreDistribution();
        scorer.scoreQueries();
        scorer.costs.addAll(BrokenStatements.under(measures.key(), data, scenario.target()));
        scorer.scoreOperation(usage);
        return new Candidate(
                measures,
                scorer.costs.stream()
                        .sorted(Comparator.comparingDouble(cost -> -cost.penalty()))
                        .toList());
    }

    /** Adds the cost of the queries that lack a key's second field, which selects the shard within a zone. */
    static Candidate withinZone(Candidate candidate, Dataset data, FieldUsage usage) {
        if (candidate.key().size() < 2 || data.queries().isEmpty()) {
            return candidate;
        }
        String field = candidate.key().fields().get(1);
        // A range, such as one of recent dates, can reach all of the zone's shards or always the same one.
        double lacking =
                1 - (double) usage.equalityCount(field) / data.queries().size();
        return lacking == 0
                ? candidate
                : candidate.with(new Candidate.Cost(
                        "untargeted in zone",
                        UNTARGETED_IN_ZONE_PENALTY * lacking,
                        percent(lacking) + " of the queries lack an equality on " + Formats.name(field)
                                + ", which selects the shard within a zone",
                        false));
    }

    private void scoreDistribution() {
        ValueStatistics values = measures.values();
        int documents = data.sample().documents().size();
        scoreInserts();
        add(
                "uneven data",
                0.6 * overload(measures.largestDataShare(), documents / 2),
                "the largest shard holds " + percent(measures.largestDataShare()) + " of the data");
        if (values.jumboValues() > 0) {
            // A value just over the chunk size is a nuisance; one that is a hundred times larger is a lasting problem.
            double severity = Math.min(1, Math.log10((double) values.largestValueBytes() / scenario.chunkBytes()) / 2);
            add(
                    "jumbo chunks",
                    0.15 + 0.55 * severity * Math.sqrt(values.jumboShare()),
                    percent(values.jumboShare()) + " of the data is in jumbo chunks of up to "
                            + bytes((double) values.largestValueBytes()) + ", which cannot be split");
        } else if (values.largestValueBytes() > scenario.chunkBytes() / 4) {
            add(
                    "large values",
                    0.06,
                    "one value may hold " + bytes((double) values.largestValueBytes())
                            + " and could become a jumbo chunk");
        }
        add(
                "missing values",
                0.4 * values.missingShare(),
                percent(values.missingShare()) + " of the documents lack a key field");
    }

    private void scoreInserts() {
        Growth growth = measures.growth();
        int perPeriod = growth.periodInserts();
        double average = overload(growth.hottestInsertShare(), perPeriod);
        double latest = overload(growth.latestInsertShare(), growth.latestInserts());
        double penalty = measures.load().penalty(measures.load().hotInserts());
        // A hot shard also limits future growth, even if inserts are rare today.
        add(
                "hot shard",
                1 - (1 - penalty) * (1 - 0.1 * average),
                (latest > average + 0.1
                                ? "one shard now takes " + percent(growth.latestInsertShare())
                                : "one shard at a time takes " + percent(growth.hottestInsertShare()))
                        + " of the inserts"
                        + measures.assumedRising()
                                .map(field -> " if " + Formats.name(field) + " rises")
                                .orElse(""),
                Math.max(average, latest) >= SERIOUS_OVERLOAD);
        if (Math.max(average, latest) < SERIOUS_OVERLOAD
                && overload(growth.worstInsertShare(), perPeriod / 3) >= 2 * SERIOUS_OVERLOAD) {
            add(
                    "insert bursts",
                    0.03,
                    "one shard took " + percent(growth.worstInsertShare()) + " of the inserts in the worst period",
                    true);
        }
    }

    private void scoreQueries() {
        QueryRouting.Tally all = measures.routing().all();
        if (all.count() == 0) {
            return;
        }
        int owners = measures.growth().table().shards().size();
        add(
                "scatter-gather",
                measures.load().penalty(measures.load().scatterGather()),
                all.meanShards() < 1.1
                        ? "a few queries reach more than one shard"
                        : "a query reaches " + Formats.decimal(all.meanShards()) + " shards on average, and "
                                + percent(1 - all.singleShardShare()) + " reach more than one",
                all.meanShards() - 1 >= 0.25 * (owners - 1));
        add(
                "hot queries",
                measures.load().penalty(measures.load().hotQueries()),
                "one shard serves " + percent(all.hottestShare()) + " of the reads, updates and deletes",
                overload(all.hottestShare(), all.count()) >= SERIOUS_OVERLOAD);
        add(
                "merge sorts",
                0.05 * all.mergeSortShare(),
                percent(all.mergeSortShare()) + " of the queries merge sorted results from several shards");
        if (measures.keyUpdateShare() > 0) {
            add(
                    "key updates",
                    0.05 + 0.95 * measures.load().penalty(measures.load().keyUpdates()),
                    percent(measures.keyUpdateShare())
                            + " of the queries change a key field, which can move a document to another shard"
                            + (scenario.target() == Product.MONGODB
                                    ? " (MongoDB rejects that in a batch of several updates)"
                                    : ""),
                    true);
        }
    }

    private void scoreOperation(FieldUsage usage) {
        ShardKey key = measures.key();
        ValueStatistics values = measures.values();
        add(
                "unique ids",
                measures.load().penalty(measures.load().uniqueIds()),
                "keeping _id unique makes " + percent(measures.idWrites().documentShare())
                        + " of the inserts and deletes transactions across shards",
                false);
        double migrated = measures.growth().migratedShare();
        add(
                "migrations",
                0.1 * Math.min(1, migrated),
                "the balancer migrates " + bytes(migrated * scenario.bytes()) + " while the collection doubles");
        add(
                "index working set",
                0.03 * values.workingSetShare(),
                "inserts keep " + bytes(values.workingSetShare() * values.indexBytes())
                        + " of the shard key index in use");
        measures.tenantsAffected()
                .ifPresent(share -> add(
                        "wide outages",
                        (data.queries().isEmpty() ? 0.3 : 0.1) * (share - 1.0 / scenario.shards()),
                        "losing a shard affects " + percent(share) + " of the tenants"));
        add(
                "key length",
                key.fields().stream()
                        .skip(1)
                        .mapToDouble(field -> usage.count(field) > 0 ? 0.005 : 0.015)
                        .sum(),
                "the key needs an index of " + key.size() + " fields");
        add("hashing", key.hasHashed() ? 0.015 : 0, "a hashed field supports no range queries or sorts");
        String leading = key.fields().getFirst();
        if (usage.count(leading) == 0
                && !leading.equals("_id")
                && !scenario.tenant().equals(Optional.of(FieldPath.of(leading)))) {
            add("unused field", 0.08, "no known query selects by " + Formats.name(leading));
        }
        CollectionInfo collection = data.collection();
        if (collection.currentKey().isPresent() && !collection.isShardedBy(key)) {
            boolean refines = collection.isRefinedBy(key);
            add(
                    "key change",
                    refines ? 0.03 : 0.1,
                    refines ? "refining needs another index" : "resharding copies the whole collection");
        }
    }

    /**
     * Rates the busiest shard's share from 0 (even, within sampling noise) to 1 (everything). The scale is logarithmic
     * because each doubling of the share halves the cluster's capacity.
     */
    private double overload(double share, int observations) {
        double even = 1.0 / scenario.shards();
        double noise = Math.sqrt(2 * Math.log(scenario.shards()) * even * (1 - even) / Math.max(1, observations));
        double tolerated = Math.min(0.9, 1.05 * even + noise);
        return Math.max(0, Math.log(share / tolerated) / -Math.log(tolerated));
    }

    private void add(String name, double penalty, String explanation) {
        add(name, penalty, explanation, penalty >= SERIOUS_PENALTY);
    }

    private void add(String name, double penalty, String explanation, boolean serious) {
        if (penalty > 0) {
            costs.add(new Candidate.Cost(name, penalty, explanation, serious));
        }
    }
}
