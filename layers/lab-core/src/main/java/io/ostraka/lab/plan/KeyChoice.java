package io.ostraka.lab.plan;

import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.analysis.Broadcast;
import io.ostraka.lab.analysis.Candidate;
import io.ostraka.lab.analysis.KeyRules;
import io.ostraka.lab.analysis.ShardLoad;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.model.Query;
import io.ostraka.lab.simulation.IndexedLookups;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.jspecify.annotations.NullMarked;

/**
 * A shard key with the global indexes that it needs or that pay off under it.
 *
 * @param globalUnique the unique indexes that must become global
 * @param broadcasts the queries that remain untargeted
 * @param load the requests on the busiest shard for each operation on the collection
 */
@NullMarked
public record KeyChoice(
        Candidate candidate,
        List<BsonDocument> globalUnique,
        List<LookupIndex> lookupIndexes,
        List<Broadcast> broadcasts,
        double load) {

    /**
     * A proposed global index. Shares are of the collection's operations.
     *
     * @param servedShare the broadcasts that it targets
     * @param writeShare the writes that must maintain it
     * @param saving the reduction of {@link KeyChoice#load}
     */
    public record LookupIndex(
            String field, double servedShare, double shardsPerLookup, double writeShare, double saving) {
        public BsonDocument key() {
            return new BsonDocument(field, new BsonInt32(1));
        }
    }

    private static final int MAX_LOOKUP_INDEXES = 2;
    private static final double MIN_SAVING = 0.15;
    private static final double COST_PER_INDEX = 1.05;

    /** Returns the choices for a collection, cheapest first. */
    static List<KeyChoice> all(Analysis analysis, boolean proposeIndexes) {
        boolean ostraka = analysis.scenario().target() == Product.OSTRAKA;
        Map<String, Double> owners = new HashMap<>();
        return Stream.concat(analysis.candidates().stream(), ostraka ? analysis.blocked().stream() : Stream.empty())
                .map(candidate -> of(
                        analysis,
                        candidate,
                        ostraka && proposeIndexes,
                        field -> owners.computeIfAbsent(
                                field,
                                _ -> IndexedLookups.ownersPerValue(
                                        analysis.data().sample(),
                                        List.of(field),
                                        analysis.scenario().shards()))))
                .sorted(Comparator.comparingDouble(KeyChoice::cost))
                .toList();
    }

    private static KeyChoice of(
            Analysis analysis, Candidate candidate, boolean proposeIndexes, ToDoubleFunction<String> owners) {
        CollectionInfo collection = analysis.data().collection();
        Product target = analysis.scenario().target();
        ShardLoad base = candidate.measures().load();
        List<BsonDocument> unique = KeyRules.conflictingIndexes(candidate.key(), collection, target);
        List<Broadcast> broadcasts = new ArrayList<>(Broadcast.of(analysis, candidate));
        Function<String, LookupIndex> rate =
                field -> rate(analysis, base, broadcasts, field, owners.applyAsDouble(field));
        double load = base.total();
        for (BsonDocument index : Stream.concat(
                        unique.stream(), collection.globalIndexes().stream().filter(_ -> target == Product.OSTRAKA))
                .toList()) {
            String field = index.getDocument("key").getFirstKey();
            load -= rate.apply(field).saving;
            broadcasts.removeIf(broadcast -> broadcast.indexable().contains(field));
        }
        List<LookupIndex> proposed = new ArrayList<>();
        while (proposeIndexes && proposed.size() < MAX_LOOKUP_INDEXES) {
            Optional<LookupIndex> best = broadcasts.stream()
                    .flatMap(broadcast -> broadcast.indexable().stream())
                    .distinct()
                    .map(rate)
                    .max(Comparator.comparingDouble(LookupIndex::saving));
            if (best.isEmpty() || best.get().saving < MIN_SAVING * load) {
                break;
            }
            proposed.add(best.get());
            load -= best.get().saving;
            broadcasts.removeIf(broadcast -> broadcast.indexable().contains(best.get().field));
        }
        return new KeyChoice(candidate, unique, proposed, broadcasts, Math.max(base.even(), load));
    }

    private static LookupIndex rate(
            Analysis analysis, ShardLoad load, List<Broadcast> broadcasts, String field, double owners) {
        List<Query> queries = analysis.data().queries();
        FieldPath path = FieldPath.of(field);
        double queryShare = 1 - load.insertShare();
        double served = queryShare
                * broadcasts.stream()
                        .filter(broadcast -> broadcast.indexable().contains(field))
                        .mapToDouble(Broadcast::share)
                        .sum();
        double writes = load.insertShare()
                + queryShare
                        * queries.stream()
                                .filter(query -> query.isDelete() || query.modifies(path))
                                .count()
                        / Math.max(1, queries.size());
        return new LookupIndex(
                field,
                served,
                1 + owners,
                writes,
                (served * (load.shards() - 1 - owners) - writes * ShardLoad.DISTRIBUTED_WRITE_REQUESTS)
                        / load.shards());
    }

    public ShardKey key() {
        return candidate.key();
    }

    String leadingField() {
        return key().fields().getFirst();
    }

    /** Returns the load, raised by the drawbacks that are not load, such as jumbo chunks. */
    double cost() {
        ShardLoad base = candidate.measures().load();
        return load
                * base.equivalentTo(candidate.score())
                / base.total()
                * Math.pow(COST_PER_INDEX, globalUnique.size() + lookupIndexes.size());
    }
}
