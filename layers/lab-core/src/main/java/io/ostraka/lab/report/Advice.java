package io.ostraka.lab.report;

import static io.ostraka.lab.model.Formats.count;
import static io.ostraka.lab.model.Formats.percent;

import io.ostraka.core.path.FieldPath;
import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.analysis.Broadcast;
import io.ostraka.lab.analysis.Candidate;
import io.ostraka.lab.analysis.KeyRules;
import io.ostraka.lab.analysis.Measures;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.model.TransactionShape;
import io.ostraka.lab.simulation.DominantValue;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** The sentences that all report formats share. */
@NullMarked
final class Advice {
    private static final int MAX_COSTS = 4;
    private static final int MAX_LEVEL_KEYS = 3;
    private static final double MIN_LISTED_SHARE = 0.01;

    static final String DECLARE_INDEXES =
            "Declare new indexes in the application's schema, or a tool such as Mongoose's syncIndexes() will try to drop them.";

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
            return Stream.concat(
                            Stream.of(
                                    analysis.blocked().isEmpty()
                                            ? "None of these keys is possible."
                                            : "The unique indexes rule out every key."),
                            uniqueChoices(analysis).stream())
                    .toList();
        }
        Candidate best = analysis.candidates().getFirst();
        Measures measures = best.measures();
        List<String> sentences = new ArrayList<>();
        shardLogWarning(analysis, best).ifPresent(sentences::add);
        sentences.add((best.problems().isEmpty()
                        ? "The best key "
                        : "No key avoids every problem. The best compromise ")
                + (analysis.data().isLoggedByShards() ? "may be " : "is ")
                + best.name()
                + (analysis.data().queries().isEmpty()
                        ? ", judged without queries."
                        : ". It sends " + percent(measures.routing().all().singleShardShare())
                                + " of the queries to a single shard.")
                + " The busiest shard takes " + percent(measures.growth().hottestInsertShare())
                + " of the inserts (" + percent(measures.growth().worstInsertShare()) + " in the worst period, "
                + percent(measures.growth().latestInsertShare()) + " in the latest), where "
                + percent(1.0 / analysis.scenario().shards()) + " would be even."
                + (measures.values().jumboValues() == 0 ? " The sample shows no jumbo chunks." : ""));
        levelKeys(analysis).ifPresent(sentences::add);
        if (analysis.data().collection().leavesGroupFor(best.key())) {
            sentences.add(costOfLeavingGroup(analysis.data().collection()));
        }
        sentences.add("Its costs: "
                + Stream.concat(best.problems().stream(), best.costs().stream())
                        .distinct()
                        .limit(Math.max(MAX_COSTS, best.problems().size()))
                        .map(Candidate.Cost::explanation)
                        .collect(Collectors.joining("; "))
                + ".");
        sentences.addAll(dominantValues(analysis, best));
        transactions(analysis, best).ifPresent(sentences::add);
        sentences.addAll(uniqueChoices(analysis));
        costOfUniqueIds(best).ifPresent(sentences::add);
        if (!best.key().isOfId() && !analysis.data().collection().isTimeSeries()) {
            sentences.add(
                    analysis.scenario().target() == Product.OSTRAKA
                            ? "Unique indexes other than that of _id must start with the key or be global."
                            : "Each shard enforces a unique _id only among its own documents, and other unique indexes must start with the key.");
        }
        new ShellCommands(analysis, best)
                .newIndex()
                .ifPresent(index -> sentences.add("The key needs the new index " + index + ". " + DECLARE_INDEXES));
        for (Candidate other : alternatives(analysis)) {
            if (!analysis.isLevelWithBest(other)) {
                sentences.add(comparison(best, other));
            }
        }
        return Collections.unmodifiableList(sentences);
    }

    /** Explains the writes that keep chosen {@code _id}s unique under a key, if it has any. */
    static Optional<String> costOfUniqueIds(Candidate candidate) {
        double share = candidate.measures().idWrites().documentShare();
        if (share == 0) {
            return Optional.empty();
        }
        return Optional.of(
                percent(share) + " of the sampled _ids are not ObjectIds or UUIDs. To keep them unique under "
                        + candidate.name()
                        + ", their inserts and deletes are transactions across shards, and so slower. If the application guarantees unique values, shard with uniqueIds: false to avoid that."
                        + " See \"Keep _id unique across shards\" in the manual.");
    }

    /** Describes what a global index adds to the writes under a key. */
    static String costOfGlobalIndex(Candidate candidate) {
        return candidate.measures().idWrites().areTypical()
                ? "Inserts and deletes already are transactions across shards to keep _id unique. A global index adds an entry to each, and a single insert can then no longer commit in one step."
                : "A global index makes inserts and deletes transactions across shards.";
    }

    private static Optional<String> levelKeys(Analysis analysis) {
        List<Candidate> level = new ArrayList<>();
        boolean current = false;
        for (Candidate other : analysis.candidates()) {
            if (analysis.isLevelWithBest(other)) {
                level.add(other);
                current |= analysis.data().collection().isShardedBy(other.key());
            }
        }
        if (level.isEmpty()) {
            return Optional.empty();
        }
        String names = level.stream().limit(MAX_LEVEL_KEYS).map(Candidate::name).collect(Collectors.joining(", "));
        return Optional.of("It is level with " + names
                + (level.size() > MAX_LEVEL_KEYS ? " and " + (level.size() - MAX_LEVEL_KEYS) + " more" : "")
                + ": the scores are so close that another sample can change their order."
                + (current ? " The current key is among them, so a change gains little." : ""));
    }

    /** Selects the keys that the explanation compares with the best one. */
    static List<Candidate> alternatives(Analysis analysis) {
        if (analysis.candidates().isEmpty()) {
            return List.of();
        }
        Candidate best = analysis.candidates().getFirst();
        List<Candidate> others =
                analysis.candidates().subList(1, analysis.candidates().size());
        return Stream.of(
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
                .toList();
    }

    /** Warns against adopting a new key on the biased or incomplete evidence of a shard. */
    static Optional<String> shardLogWarning(Analysis analysis, Candidate candidate) {
        CollectionInfo collection = analysis.data().collection();
        if (collection.isShardedBy(candidate.key())) {
            return Optional.empty();
        }
        String confirm =
                "Confirm this with " + (collection.isTimeSeries() ? "the log of a router" : "configureQueryAnalyzer");
        if (analysis.data().indirectUses().contains(Dataset.IndirectUse.ABSENT_FROM_SHARD_LOG)) {
            return Optional.of(
                    confirm
                            + " before you set the key: the log or profile comes from a shard and has no operations on this collection, which may be on another shard.");
        }
        return analysis.data().isLoggedByShards()
                ? Optional.of(
                        confirm
                                + " before you change the key: the log or profile of a shard can overstate the queries that the current key broadcasts.")
                : Optional.empty();
    }

    static String costOfLeavingGroup(CollectionInfo collection) {
        return "Resharding ends the colocation with "
                + collection.colocated().stream()
                        .filter(name -> !name.equals(collection.namespace().toString()))
                        .map(Formats::quote)
                        .collect(Collectors.joining(", "))
                + ". Their joins and transactions would then span shards, which the ranking does not count.";
    }

    private static String comparison(Candidate best, Candidate other) {
        Map<String, Double> baseline =
                best.costs().stream().collect(Collectors.toMap(Candidate.Cost::name, Candidate.Cost::penalty));
        Candidate.Cost decisive = Collections.max(
                other.costs(),
                Comparator.comparingDouble(cost -> cost.penalty() - baseline.getOrDefault(cost.name(), 0.0)));
        return other.name() + " ranks lower because " + decisive.explanation() + ".";
    }

    /** Returns the best possible key or, if there is none, the best that global indexes allow. */
    static Optional<Candidate> recommended(Analysis analysis) {
        return Stream.concat(
                        analysis.candidates().stream(),
                        analysis.blocked().stream()
                                .filter(_ -> analysis.scenario().target() == Product.OSTRAKA))
                .findFirst();
    }

    /** Lists the better keys that become possible without each set of unique indexes. */
    private static List<String> uniqueChoices(Analysis analysis) {
        double possible = analysis.candidates().stream()
                .mapToDouble(Candidate::score)
                .max()
                .orElse(0);
        Product target = analysis.scenario().target();
        Map<String, String> choices = new LinkedHashMap<>();
        analysis.blocked().stream()
                .filter(candidate -> candidate.score() > 1.15 * possible)
                .forEach(candidate -> choices.computeIfAbsent(
                        indexNames(KeyRules.conflictingIndexes(
                                candidate.key(), analysis.data().collection(), target)),
                        indexes -> "Without the local uniqueness of " + indexes + ", the best key is "
                                + candidate.name() + " (" + Math.round(candidate.score()) + " points"
                                + candidate.problems().stream()
                                        .map(cost -> "; " + cost.explanation())
                                        .collect(Collectors.joining())
                                + ")."));
        return choices.isEmpty()
                ? List.of()
                : Stream.concat(
                                choices.values().stream().limit(MAX_COSTS),
                                Stream.of(
                                        target == Product.OSTRAKA
                                                ? "Global indexes keep such fields unique (globalUniqueIndexes: true) and target lookups by them. "
                                                        + costOfGlobalIndex(analysis.blocked()
                                                                .getFirst())
                                                        + (analysis.data()
                                                                        .collection()
                                                                        .hasZones()
                                                                ? " With zones, each needs a zone, which then holds the indexed values and shard keys of all zones."
                                                                : "")
                                                : "To keep such a field unique, store its values in a second collection that is sharded by it, and write both in one transaction. Or leave this collection unsharded."))
                        .toList();
    }

    static String indexNames(List<BsonDocument> indexes) {
        return indexes.stream()
                .map(index -> Formats.shell(index.getDocument("key")))
                .collect(Collectors.joining(" and "));
    }

    /** Names the dominant values of the key's first field, of the tenant field and of the field that targets most queries. */
    static List<String> dominantValues(Analysis analysis, Candidate best) {
        return dominantValues(analysis, best, spreadsWithZones(analysis, best));
    }

    /** Returns whether zones can spread the busiest values. They would confine each global index to one zone. */
    static boolean spreadsWithZones(Analysis analysis, Candidate best) {
        CollectionInfo collection = analysis.data().collection();
        return !best.measures().growth().pinnedRanges().isEmpty()
                && (analysis.scenario().target() != Product.OSTRAKA
                        || (collection.globalIndexes().isEmpty()
                                && KeyRules.conflictingIndexes(best.key(), collection, Product.OSTRAKA)
                                        .isEmpty()));
    }

    static List<String> dominantValues(Analysis analysis, Candidate best, boolean withZones) {
        String leading = best.key().fields().getFirst();
        Stream<String> queried = analysis.candidates().stream()
                .filter(each -> each.measures().growth().table().shards().size() > 1)
                .min(Comparator.comparingDouble(
                        each -> each.measures().routing().all().broadcastShare()))
                .stream()
                .map(each -> each.key().fields().getFirst());
        return Stream.of(Stream.of(leading), analysis.scenario().tenant().map(FieldPath::text).stream(), queried)
                .flatMap(Function.identity())
                .distinct()
                .flatMap(field ->
                        DominantValue.of(
                                field,
                                analysis.data().sample(),
                                analysis.scenario().shards())
                                .stream())
                .map(value -> Formats.excerpt(Formats.shell(new BsonDocument(value.field(), value.value()))) + " has "
                        + percent(value.documentShare()) + " of the documents and " + percent(value.latestShare())
                        + " of the latest inserts."
                        + (value.field().equals(leading) ? remedy(value, best, withZones) : ""))
                .toList();
    }

    private static String remedy(DominantValue value, Candidate best, boolean withZones) {
        if (value.isSurging() && !best.measures().growth().pinnedRanges().isEmpty()) {
            return withZones
                    ? " The commands spread it over all shards with zones, so its queries reach all shards."
                    : " The figures assume that it is spread over all shards. The commands leave that to balancing by load, because zones conflict with global indexes and colocation.";
        }
        return best.key().hasHashed() && !best.key().isHashed(0)
                ? " The hashed field spreads it."
                : " A hashed second field, split across the shards, would spread its inserts, but also its queries.";
    }

    private static Optional<String> transactions(Analysis analysis, Candidate best) {
        Map<TransactionShape, Long> shapes = analysis.data().transactions();
        long total = shapes.values().stream().mapToLong(count -> count).sum();
        String name = analysis.data().collection().namespace().collection();
        boolean writesIds = best.measures().idWrites().areTypical();
        long unrelated = shapes.entrySet().stream()
                .filter(entry -> entry.getKey().collections().size() > 1
                        || (writesIds && entry.getKey().insertsOrDeletes().contains(name))
                        || !entry.getKey().sharesValue(_ -> best.key().fields().getFirst()))
                .mapToLong(Map.Entry::getValue)
                .sum();
        return unrelated == 0
                ? Optional.empty()
                : Optional.of("About " + percent((1 - 1.0 / analysis.scenario().shards()) * unrelated / total)
                        + " of the " + count(total)
                        + " logged transactions would span shards. --database plans their collections together.");
    }

    static List<String> queryChanges(List<Broadcast> broadcasts) {
        return broadcasts.stream()
                .filter(each -> each.share() >= MIN_LISTED_SHARE)
                .map(each -> Formats.excerpt(each.shape()) + " (" + percent(each.share()) + " of the queries): "
                        + each.advice().replaceAll("\\p{Cc}", "?") + ".")
                .toList();
    }
}
