package io.ostraka.lab.analysis;

import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Query;
import io.ostraka.lab.simulation.QueryRouting;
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
 * @param advice the change that would target it
 * @param indexable the fields of the global index that {@code explain} suggests for it
 */
@NullMarked
public record Broadcast(String shape, double share, String advice, Set<String> indexable) {

    /** Returns a candidate's broadcasts, most frequent first. */
    public static List<Broadcast> of(Analysis analysis, Candidate candidate) {
        Map<String, Query> examples = new HashMap<>();
        analysis.data().queries().forEach(query -> examples.putIfAbsent(query.shape(), query));
        CollectionInfo collection = analysis.data().collection();
        Routing routing = QueryRouting.routing(candidate.measures().growth().table(), collection);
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
                    broadcasts.add(new Broadcast(
                            shape,
                            tally.broadcastShare()
                                    * tally.count()
                                    / analysis.data().queries().size(),
                            advice(query, candidate.key(), reason),
                            indexable));
                }));
        return broadcasts;
    }

    private static String advice(Query query, ShardKey key, String reason) {
        FieldPath leading = FieldPath.of(key.fields().getFirst());
        if (query.assignments().values().containsKey(leading) && !query.modifies(leading)) {
            return "add " + Formats.name(leading.text()) + " to the filter, with its value before the update";
        }
        return query.join()
                        .filter(join -> !join.foreignFields().contains(leading.text()))
                        .isPresent()
                ? "also join on " + Formats.name(leading.text())
                : reason;
    }
}
