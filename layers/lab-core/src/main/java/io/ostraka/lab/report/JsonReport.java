package io.ostraka.lab.report;

import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.analysis.Broadcast;
import io.ostraka.lab.analysis.Candidate;
import io.ostraka.lab.analysis.Measures;
import io.ostraka.lab.analysis.ValueStatistics;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Verification;
import io.ostraka.lab.simulation.Growth;
import io.ostraka.lab.simulation.QueryRouting;
import java.util.Collections;
import java.util.List;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.Document;
import org.bson.json.JsonWriterSettings;
import org.jspecify.annotations.NullMarked;

/** Renders an analysis as relaxed Extended JSON. Shares are fractions; measures that cannot be judged are null. */
@NullMarked
public final class JsonReport {
    private JsonReport() {}

    public static String render(Analysis analysis, List<Verification> verifications) {
        Dataset data = analysis.data();
        return new Document(
                                "candidates",
                                analysis.candidates().stream()
                                        .map(candidate -> candidate(analysis, candidate, verifications))
                                        .toList())
                        .append(
                                "rejected",
                                analysis.rejected().entrySet().stream()
                                        .map(entry -> new Document(
                                                        "key", entry.getKey().pattern())
                                                .append("reason", entry.getValue()))
                                        .toList())
                        .append("recommendation", Advice.explanation(analysis))
                        .append("inputWarnings", analysis.warnings())
                        .append("doubts", analysis.doubts())
                        .append(
                                "queryChanges",
                                Advice.recommended(analysis)
                                        .map(best -> Advice.queryChanges(Broadcast.of(analysis, best)))
                                        .orElse(List.of()))
                        .append(
                                "commands",
                                Advice.recommended(analysis)
                                        .map(best -> new ShellCommands(analysis, best).adopt())
                                        .orElse(List.of()))
                        .append("collection", data.collection().namespace().toString())
                        .append("shards", analysis.scenario().shards())
                        .append("projectedBytes", analysis.scenario().bytes())
                        .append(
                                "documents",
                                new Document("total", data.sample().total())
                                        .append(
                                                "sampled",
                                                data.sample().documents().size()))
                        .append(
                                "queries",
                                new Document("total", data.totalQueries())
                                        .append("sampled", data.queries().size()))
                        .append("timeSeries", data.collection().isTimeSeries())
                        .append("skippedRecords", data.skippedRecords())
                        .append("notes", analysis.notes())
                        .toJson(JsonWriterSettings.builder().indent(true).build())
                + "\n";
    }

    private static Document candidate(Analysis analysis, Candidate candidate, List<Verification> verifications) {
        Measures measures = candidate.measures();
        ValueStatistics values = measures.values();
        Growth growth = measures.growth();
        Document json = new Document("key", candidate.key().pattern())
                .append("current", analysis.data().collection().isShardedBy(candidate.key()))
                .append("score", round(candidate.score()))
                .append("levelWithBest", analysis.isLevelWithBest(candidate))
                .append(
                        "problems",
                        candidate.problems().stream().map(Candidate.Cost::name).toList())
                .append(
                        "costs",
                        candidate.costs().stream()
                                .map(cost -> new Document("name", cost.name())
                                        .append("penalty", round(cost.penalty()))
                                        .append("explanation", cost.explanation()))
                                .toList())
                .append(
                        "cardinality",
                        new Document("sampled", values.distinct()).append("projected", values.projectedDistinct()))
                .append(
                        "mostCommonValues",
                        values.mostCommon().stream()
                                .map(common ->
                                        new Document("value", common.value()).append("share", round(common.share())))
                                .toList())
                .append(
                        "jumbo",
                        new Document("values", values.jumboValues())
                                .append("dataShare", round(values.jumboShare()))
                                .append("largestValueBytes", values.largestValueBytes()))
                .append("missingShare", round(values.missingShare()))
                .append(
                        "monotonicity",
                        new Document("type", values.monotonicity()).append("correlation", round(values.correlation())))
                .append("hottestInsertShare", round(growth.hottestInsertShare()))
                .append(
                        "hottestInsertShareByPeriod",
                        growth.insertShares().stream()
                                .map(period -> round(Collections.max(period)))
                                .toList())
                .append(
                        "dataShares",
                        growth.dataShares().stream().map(JsonReport::round).toList())
                .append("migratedBytes", (long)
                        (growth.migratedShare() * analysis.scenario().bytes()))
                .append(
                        "tenantsAffectedShare",
                        measures.tenantsAffected().map(JsonReport::round).orElse(null))
                .append("index", new Document("bytes", values.indexBytes()).append("workingSetBytes", (long)
                                (values.workingSetShare() * values.indexBytes())))
                .append("targeting", analysis.data().queries().isEmpty() ? null : targeting(measures))
                .append("busiestShardLoad", round(measures.load().total()))
                .append("worstInsertShare", round(growth.worstInsertShare()))
                .append("latestInsertShare", round(growth.latestInsertShare()))
                .append("assumedRising", measures.assumedRising().orElse(null))
                .append(
                        "dominantValues",
                        growth.dominantValues().stream()
                                .map(value -> new Document("value", value.value())
                                        .append("documentShare", round(value.documentShare()))
                                        .append("latestShare", round(value.latestShare())))
                                .toList())
                .append(
                        "zones",
                        growth.pinnedRanges().stream()
                                .map(range -> zone(range.zone(), range.min(), range.max()))
                                .toList())
                .append(
                        "points",
                        ScoreParts.of(candidate).stream()
                                .map(part -> new Document("id", part.id())
                                        .append("label", part.label())
                                        .append("points", round(part.points())))
                                .toList())
                .append("commands", new ShellCommands(analysis, candidate).adopt());
        verifications.stream()
                .filter(verification -> verification.key().equals(candidate.key()))
                .forEach(verification -> json.append("verification", verification(verification)));
        return json;
    }

    private static Document targeting(Measures measures) {
        QueryRouting routing = measures.routing();
        return tally(new Document(), routing.all())
                .append("keyUpdateShare", round(measures.keyUpdateShare()))
                .append("writes", routing.writes().count() == 0 ? null : tally(new Document(), routing.writes()))
                .append(
                        "shapes",
                        routing.shapes().entrySet().stream()
                                .map(shape -> tally(new Document("shape", shape.getKey()), shape.getValue())
                                        .append(
                                                "whyBroadcast",
                                                shape.getValue().whyBroadcast().orElse(null)))
                                .toList());
    }

    private static Document tally(Document into, QueryRouting.Tally tally) {
        return into.append("count", tally.count())
                .append("singleShardShare", round(tally.singleShardShare()))
                .append("broadcastShare", round(tally.broadcastShare()))
                .append("meanShards", round(tally.meanShards()))
                .append("mergeSortShare", round(tally.mergeSortShare()))
                .append("hottestShardShare", round(tally.hottestShare()));
    }

    private static Document verification(Verification verification) {
        return new Document("replayedQueries", verification.replayedQueries())
                .append(
                        "comparisons",
                        verification.comparisons().stream()
                                .map(row -> new Document("measure", row.measure())
                                        .append("predicted", round(row.predicted()))
                                        .append("measured", round(row.measured())))
                                .toList())
                .append("notes", verification.notes());
    }

    static Document zone(String name, BsonDocument min, BsonDocument max) {
        return new Document("zone", name).append("min", exact(min)).append("max", exact(max));
    }

    /** Relaxed JSON would lose the type of a small hash, and JavaScript the precision of a large one. */
    private static BsonDocument exact(BsonDocument bound) {
        BsonDocument copy = bound.clone();
        copy.replaceAll((_, value) -> value instanceof BsonInt64 number
                ? new BsonDocument("$numberLong", new BsonString(Long.toString(number.getValue())))
                : value);
        return copy;
    }

    static double round(double value) {
        return Math.round(value * 1e5) / 1e5;
    }
}
