package io.ostraka.lab.analysis;

import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.model.Query;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.SampledDocument;
import io.ostraka.lab.simulation.QueryRouting;
import io.ostraka.query.filter.FilterPrinter;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.target.Targeter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * A query shape that a key does not target.
 *
 * @param share its share of the collection's queries
 * @param advice its cost, and the change that would target it if there is one
 * @param indexable the fields of the global index that {@code explain} suggests for it
 */
@NullMarked
public record Broadcast(String shape, double share, String advice, Set<String> indexable) {
    private static final int MAX_EXAMINED = 5_000;

    /** Returns a candidate's broadcasts, most frequent first. */
    public static List<Broadcast> of(Analysis analysis, Candidate candidate) {
        Map<String, Query> examples = new HashMap<>();
        analysis.data().queries().forEach(query -> examples.putIfAbsent(query.shape(), query));
        CollectionInfo collection = analysis.data().collection();
        Routing routing = QueryRouting.routing(candidate.measures().growth().table(), collection);
        boolean identifies =
                identifiesDocuments(candidate.key(), analysis.data().sample());
        List<Broadcast> broadcasts = new ArrayList<>();
        candidate
                .measures()
                .routing()
                .shapes()
                .forEach((shape, tally) -> tally.whyBroadcast().ifPresent(reason -> {
                    Query query = Objects.requireNonNull(examples.get(shape));
                    Set<String> indexable =
                            collection.isTimeSeries() || query.collation().isPresent()
                                    ? Set.of()
                                    : Targeter.suggestGlobalIndex(routing, query.filter())
                                            .map(BsonDocument::keySet)
                                            .orElse(Set.of());
                    boolean byId = indexable.contains("_id")
                            && analysis.scenario().target() == Product.OSTRAKA
                            && !query.flags().contains(Query.Flag.MAY_LAG);
                    broadcasts.add(new Broadcast(
                            shape,
                            tally.broadcastShare()
                                    * tally.count()
                                    / analysis.data().queries().size(),
                            cost(tally, candidate) + "; " + advice(query, candidate.key(), identifies, byId, reason),
                            indexable));
                }));
        return broadcasts;
    }

    private static String cost(QueryRouting.Tally shape, Candidate candidate) {
        QueryRouting.Tally all = candidate.measures().routing().all();
        return "it reaches " + Math.round(shape.meanShards()) + " shards and causes "
                + Formats.percent(shape.meanShards() * shape.count() / (all.meanShards() * all.count()))
                + " of the query requests";
    }

    /** Returns whether the key's first field has another value in nearly every document, so that a search cannot know it. */
    private static boolean identifiesDocuments(ShardKey key, Sample sample) {
        FieldPath leading = FieldPath.of(key.fields().getFirst());
        List<SampledDocument> documents = sample.documents()
                .subList(0, Math.min(MAX_EXAMINED, sample.documents().size()));
        return documents.stream()
                        .map(document -> document.get(leading))
                        .distinct()
                        .count()
                >= 0.99 * documents.size();
    }

    private static String advice(Query query, ShardKey key, boolean identifies, boolean byId, String reason) {
        FieldPath leading = FieldPath.of(key.fields().getFirst());
        if (query.assignments().values().containsKey(leading) && !query.modifies(leading)) {
            return "add " + Formats.name(leading.text()) + " to the filter, with its value before the update";
        }
        String field = Formats.name(leading.text());
        if (query.join().isPresent()) {
            return query.join().get().foreignFields().contains(leading.text()) ? reason : "also join on " + field;
        }
        if (FieldUsage.paths(query.filter()).anyMatch(leading::equals)) {
            return reason;
        }
        if (FilterPrinter.print(query.filter()).isEmpty()) {
            return "it stays broadcast, because no key can target an empty filter";
        }
        String outcome = identifies
                ? "it stays broadcast, because it does not select by " + field
                : "it stays broadcast unless the application knows " + field + " and adds it to the filter";
        return byId ? "a global index on _id would target it; without one, " + outcome : outcome;
    }
}
