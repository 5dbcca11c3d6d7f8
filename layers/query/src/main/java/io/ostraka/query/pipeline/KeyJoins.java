package io.ostraka.query.pipeline;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.query.search.FusionStep;
import io.ostraka.query.search.SearchQuery;
import io.ostraka.query.stage.Stage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * The leading stages of a pipeline whose joins all start from the first field of the shard key. A shard can run them if it
 * holds the foreign documents of its own key values. Strings must be compared by their bytes.
 *
 * @param stages the number of stages up to and including the last such join
 */
@NullMarked
public record KeyJoins(int stages) {
    /** A foreign collection, and the field by which it is joined. */
    public record Join(String collection, FieldPath field) {
        public boolean matches(ShardKey local, ShardKey foreign) {
            return foreign.fields().getFirst().equals(field.text())
                    && local.placesAlike(foreign, 1)
                    && local.placesByBytes() == foreign.placesByBytes();
        }
    }

    /** Stops at the first join that {@code isLocal} rejects, and at any stage that could change the key. */
    public static KeyJoins of(Pipeline pipeline, ShardKey key, Predicate<Join> isLocal) {
        FieldPath first = FieldPath.of(key.fields().getFirst());

        int count = 0;
        for (int i = 0; i < pipeline.stages().size(); i++) {
            Stage stage = pipeline.stages().get(i);
            if (stage instanceof Stage.Lookup lookup) {
                Optional<Join> join = lookup.equality()
                        .filter(on -> on.local().equals(first) && isSelfContained(lookup))
                        .flatMap(on -> lookup.from().map(from -> new Join(from, on.foreign())))
                        .filter(isLocal);
                if (join.isEmpty()) {
                    break;
                }

                count = i + 1;
            }
            if (stage instanceof Stage.Sort
                    || stage instanceof Stage.GraphLookup
                    || PathEffect.of(stage, first) != PathEffect.UNCHANGED) {
                break;
            }
        }
        return new KeyJoins(count);
    }

    private static boolean isSelfContained(Stage.Lookup lookup) {
        // A search ranks the whole collection before the join condition applies.
        return lookup.pipeline().stream()
                        .noneMatch(stage -> SearchQuery.isStage(stage) || FusionStep.NAME.equals(stage.firstName()))
                && Pipeline.collectionsNamed(lookup.pipeline()).isEmpty()
                && !Pipeline.nestsServerState(List.of(RawDocument.of(new BsonDocument("$lookup", lookup.source()))));
    }

    /** Returns the stages after the joins. */
    public Pipeline rest(Pipeline pipeline) {
        return new Pipeline(pipeline.stages().subList(stages, pipeline.stages().size()));
    }

    /** Splits a pipeline that uses no metadata, with the joins in the shards' part. */
    public Pipeline.Split split(Pipeline pipeline) {
        Pipeline.Split rest = rest(pipeline).split();
        List<Stage> shards = new ArrayList<>(pipeline.stages().subList(0, stages));
        shards.addAll(rest.shards().stages());
        return new Pipeline.Split(new Pipeline(shards), rest.router(), rest.mergeOrder());
    }
}
