package io.ostraka.lab.report;

import static io.ostraka.lab.model.Formats.count;
import static io.ostraka.lab.model.Formats.percent;

import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.analysis.Candidate;
import io.ostraka.lab.analysis.Measures;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Formats;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** The sentences and commands that all report formats share. */
@NullMarked
final class Advice {
    private static final int MAX_COSTS = 4;

    private Advice() {}

    static String summary(Analysis analysis) {
        Dataset data = analysis.data();
        return Formats.excerpt(data.collection().namespace().toString()) + ": "
                + sampled(data.sample().documents().size(), data.sample().total()) + " documents and "
                + sampled(data.queries().size(), data.totalQueries()) + " queries, projected to "
                + Formats.bytes((double) analysis.scenario().bytes())
                + " on " + analysis.scenario().shards() + " shards";
    }

    private static String sampled(long size, long total) {
        return size >= total ? count(size) : count(size) + " of " + count(total);
    }

    static List<String> explanation(Analysis analysis) {
        if (analysis.candidates().isEmpty()) {
            return List.of("None of these keys is possible.");
        }
        Candidate best = analysis.candidates().getFirst();
        Measures measures = best.measures();
        List<String> sentences = new ArrayList<>();
        sentences.add((best.problems().isEmpty()
                        ? "The best key is "
                        : "No key avoids every problem. The best compromise is ")
                + best.name()
                + (analysis.data().queries().isEmpty()
                        ? ", judged without queries."
                        : ". It sends " + percent(measures.routing().all().singleShardShare())
                                + " of the queries to a single shard.")
                + " The busiest shard takes " + percent(measures.growth().hottestInsertShare())
                + " of the inserts, where " + percent(1.0 / analysis.scenario().shards()) + " would be even."
                + (measures.values().jumboValues() == 0 ? " The sample shows no jumbo chunks." : ""));
        sentences.add("Its costs: "
                + best.costs().stream()
                        .limit(Math.max(MAX_COSTS, best.problems().size()))
                        .map(Candidate.Cost::explanation)
                        .collect(Collectors.joining("; "))
                + ".");
        if (measures.routing().all().broadcastShare() > 0.5) {
            measures.routing()
                    .all()
                    .whyBroadcast()
                    .ifPresent(reason -> sentences.add("One cause of its broadcasts: " + reason));
        }
        if (!best.key().isOfId()) {
            sentences.add(
                    "Each shard enforces a unique _id only among its own documents, and other unique indexes must start with the key.");
        }
        List<Candidate> others =
                analysis.candidates().subList(1, analysis.candidates().size());
        Stream.of(
                        others.stream().limit(1),
                        others.stream()
                                .filter(other -> !other.key()
                                        .fields()
                                        .getFirst()
                                        .equals(best.key().fields().getFirst()))
                                .limit(1),
                        others.stream()
                                .filter(other -> analysis.requested().contains(other.key()))
                                .limit(MAX_COSTS))
                .flatMap(Function.identity())
                .distinct()
                .forEach(other -> sentences.add(comparison(best, other)));
        return sentences;
    }

    private static String comparison(Candidate best, Candidate other) {
        if (best.score() - other.score() < 1) {
            return other.name() + " is about as good.";
        }
        Map<String, Double> baseline =
                best.costs().stream().collect(Collectors.toMap(Candidate.Cost::name, Candidate.Cost::penalty));
        Candidate.Cost decisive = Collections.max(
                other.costs(),
                Comparator.comparingDouble(cost -> cost.penalty() - baseline.getOrDefault(cost.name(), 0.0)));
        return other.name() + " ranks lower because " + decisive.explanation() + ".";
    }

    /** Returns the mongosh lines that adopt a key. */
    static List<String> commands(Analysis analysis, Candidate candidate) {
        CollectionInfo collection = analysis.data().collection();
        if (collection.isShardedBy(candidate.key())) {
            return List.of("// The collection already has this shard key.");
        }
        String arguments = Formats.quote(collection.namespace().toString()) + ", key: "
                + Formats.shellArgument(candidate.key().pattern());
        String collation = collection.collation().isPresent() ? ", collation: {locale: \"simple\"}" : "";
        String reshard = "db.adminCommand({reshardCollection: " + arguments + collation + ", numInitialChunks: "
                + (candidate.measures().growth().initialSplits().size() + 1);
        List<String> commands = new ArrayList<>();
        createIndex(collection, candidate, collation).ifPresent(commands::add);
        if (collection.isRefinedBy(candidate.key())) {
            commands.add("db.adminCommand({refineCollectionShardKey: " + arguments + "});");
        } else if (collection.currentKey().isPresent()) {
            commands.add(reshard + "});");
        } else {
            commands.add("db.adminCommand({shardCollection: " + arguments + collation + "});");
            if (!collection.options().containsKey("timeseries")) {
                commands.add("// Optional, for existing data: copy it into one range per shard, as simulated.");
                commands.add(reshard + ", forceRedistribution: true});");
            }
        }
        return commands;
    }

    private static Optional<String> createIndex(CollectionInfo collection, Candidate candidate, String collation) {
        // The listing does not show whether a longer index is multikey, so only an exact match counts.
        List<BsonDocument> samePattern = collection.indexes().stream()
                .filter(index ->
                        index.getDocument("key").size() == candidate.key().size()
                                && candidate.key().isSupportedBy(index.getDocument("key")))
                .toList();
        if (samePattern.stream()
                .anyMatch(index -> Collections.disjoint(
                        index.keySet(), Set.of("sparse", "partialFilterExpression", "collation")))) {
            return Optional.empty();
        }
        String options = (samePattern.isEmpty() ? "" : ", name: \"shardKey\"") + collation;
        return Optional.of(
                "db.getSiblingDB(" + Formats.quote(collection.namespace().database()) + ").getCollection("
                        + Formats.quote(collection.namespace().collection()) + ").createIndex("
                        + Formats.shellArgument(candidate.key().pattern())
                        + (options.isEmpty() ? "" : ", {" + options.substring(2) + "}") + ");");
    }
}
