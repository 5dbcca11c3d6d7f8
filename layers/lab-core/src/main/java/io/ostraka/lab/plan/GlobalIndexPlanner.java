package io.ostraka.lab.plan;

import io.ostraka.core.path.FieldPath;
import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.analysis.Broadcast;
import io.ostraka.lab.analysis.Candidate;
import io.ostraka.lab.analysis.IdWrites;
import io.ostraka.lab.analysis.KeyRules;
import io.ostraka.lab.analysis.ShardLoad;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.model.Query;
import io.ostraka.lab.plan.KeyChoice.LookupIndex;
import io.ostraka.lab.simulation.IndexedLookups;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.jspecify.annotations.NullMarked;

/** Rates the global indexes that each key of a collection needs, and proposes those that pay off. */
@NullMarked
final class GlobalIndexPlanner {
    private static final int MAX_LOOKUP_INDEXES = 2;
    private static final double MIN_SAVING = 0.15;

    /** The requests that a participant adds to a write that already is a transaction: its statement, prepare and commit. */
    private static final int FURTHER_PARTICIPANT_REQUESTS = 3;

    private final Analysis analysis;
    private final CollectionInfo collection;
    private final boolean supported;
    private final Map<BsonDocument, Map<String, Double>> shapesByIndex = new HashMap<>();

    private GlobalIndexPlanner(Analysis analysis) {
        this.analysis = analysis;
        collection = analysis.data().collection();
        supported = analysis.scenario().target() == Product.OSTRAKA;
    }

    /** Returns each key with and without its optional indexes, cheapest first. */
    static List<KeyChoice> choices(Analysis analysis, boolean proposeIndexes) {
        GlobalIndexPlanner planner = new GlobalIndexPlanner(analysis);
        return Stream.concat(
                        analysis.candidates().stream(),
                        analysis.blocked().stream().filter(_ -> planner.supported))
                .flatMap(candidate -> planner.choicesOf(candidate, proposeIndexes).stream())
                .sorted(Comparator.comparingDouble(KeyChoice::cost))
                .toList();
    }

    private List<KeyChoice> choicesOf(Candidate candidate, boolean proposeIndexes) {
        ShardLoad base = candidate.measures().load();
        List<BsonDocument> unique = KeyRules.conflictingIndexes(
                candidate.key(), collection, analysis.scenario().target());
        List<BsonDocument> existing = supported ? collection.globalIndexes() : List.of();
        List<Broadcast> broadcasts = new ArrayList<>(Broadcast.of(analysis, candidate));
        // The candidate's load counts lookups by existing indexes, but not their writes.
        double load = base.total()
                - existing.stream()
                        .mapToDouble(index -> rate(index, candidate, List.of()).saving())
                        .sum();
        for (BsonDocument index : unique) {
            load -= rate(index, candidate, broadcasts).saving();
            broadcasts.removeIf(broadcast -> shardsByShape(index).containsKey(broadcast.shape()));
        }
        // With any global index, the inserts of chosen _ids no longer commit in one step.
        double firstIndexLoad = candidate.measures().idWrites().inserts()
                * (ShardLoad.DISTRIBUTED_WRITE_REQUESTS - IdWrites.ONE_STEP_REQUESTS)
                / base.shards();
        boolean indexed = !unique.isEmpty() || !existing.isEmpty();
        if (indexed) {
            load += firstIndexLoad;
        }
        List<KeyChoice> choices = new ArrayList<>();
        choices.add(new KeyChoice(
                candidate, unique, List.of(), indexed, List.copyOf(broadcasts), Math.max(base.even(), load)));
        List<LookupIndex> proposed = new ArrayList<>();
        while (supported && proposeIndexes && proposed.size() < MAX_LOOKUP_INDEXES) {
            LookupIndex best = broadcasts.stream()
                    .flatMap(broadcast -> broadcast.indexable().stream())
                    .distinct()
                    .filter(field -> field.matches("[^$.]+(\\.[^$.]+)*"))
                    .map(this::indexOn)
                    .filter(index -> !existing.contains(index))
                    .map(index -> rate(index, candidate, broadcasts))
                    .max(Comparator.comparingDouble(LookupIndex::saving))
                    .orElse(null);
            double added = indexed ? 0 : firstIndexLoad;
            if (best == null || best.saving() - added < MIN_SAVING * load) {
                break;
            }
            proposed.add(best);
            load += added - best.saving();
            indexed = true;
            broadcasts.removeIf(
                    broadcast -> shardsByShape(indexOn(best.field())).containsKey(broadcast.shape()));
            choices.add(new KeyChoice(
                    candidate,
                    unique,
                    List.copyOf(proposed),
                    true,
                    List.copyOf(broadcasts),
                    Math.max(base.even(), load)));
        }
        return choices;
    }

    /** Returns the index that the script would convert or create for a field. */
    private BsonDocument indexOn(String field) {
        BsonDocument created = new BsonDocument("key", new BsonDocument(field, new BsonInt32(1)));
        collection.collation().ifPresent(collation -> created.put("collation", collation.toBson()));
        return collection.indexOn(field).orElse(created);
    }

    private Map<String, Double> shardsByShape(BsonDocument index) {
        return shapesByIndex.computeIfAbsent(
                index, _ -> IndexedLookups.shardsByShape(index, analysis.data(), analysis.scenario()));
    }

    private LookupIndex rate(BsonDocument index, Candidate candidate, List<Broadcast> broadcasts) {
        ShardLoad load = candidate.measures().load();
        double queryShare = 1 - load.insertShare();
        double served = 0;
        double requests = 0;
        for (Broadcast broadcast : broadcasts) {
            Double shards = shardsByShape(index).get(broadcast.shape());
            if (shards != null) {
                served += queryShare * broadcast.share();
                requests += queryShare * broadcast.share() * shards;
            }
        }
        List<Query> queries = analysis.data().queries();
        BsonDocument key = index.getDocument("key");
        List<FieldPath> paths = key.keySet().stream().map(FieldPath::of).toList();
        long changes = queries.stream()
                .filter(query -> query.isDelete() || paths.stream().anyMatch(query::modifies))
                .count();
        // Sampling noise can change the share of inserts assumed for a key, so all keys use one share for this cost.
        double inserts =
                analysis.data().inserts() == 0 && !queries.isEmpty() ? ShardLoad.MIN_ASSUMED_SHARE : load.insertShare();
        double writes = inserts + (1 - inserts) * changes / Math.max(1, queries.size());
        IdWrites idWrites = candidate.measures().idWrites();
        double transactions = idWrites.inserts() + idWrites.deletes();
        double writeRequests = (writes - transactions) * ShardLoad.DISTRIBUTED_WRITE_REQUESTS
                + transactions * FURTHER_PARTICIPANT_REQUESTS;
        return new LookupIndex(
                key.getFirstKey(),
                served,
                served == 0 ? load.shards() : requests / served,
                writes,
                served - (requests + writeRequests) / load.shards());
    }
}
