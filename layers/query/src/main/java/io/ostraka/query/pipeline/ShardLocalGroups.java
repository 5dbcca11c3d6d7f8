package io.ostraka.query.pipeline;

import io.ostraka.core.path.FieldPath;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.plan.GroupSkipPlanner;
import io.ostraka.query.stage.Stage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Splits a pipeline behind a {@code $sort} and a {@code $group} by the shard key. Each group is on one shard, so the shards
 * can pick its first or last document instead of sending all of them.
 */
@NullMarked
public final class ShardLocalGroups {
    private ShardLocalGroups() {}

    /**
     * Returns empty if the pipeline does not start this way.
     *
     * @param shardKey the only field of the shard key; the pipeline must compare strings by their bytes
     */
    public static Optional<Pipeline.Split> split(Pipeline pipeline, FieldPath shardKey) {
        List<Stage> stages = pipeline.stages();
        int sort =
                (int) stages.stream().takeWhile(Stage.Match.class::isInstance).count();
        if (sort + 1 >= stages.size()
                || !(stages.get(sort) instanceof Stage.Sort(var _, var limit) && limit == 0)
                || !(stages.get(sort + 1) instanceof Stage.Group group)
                || group.part() != Stage.Group.Part.WHOLE
                || !group.id().equals(new Expression.Field(shardKey))
                || !GroupSkipPlanner.picksOneDocument(group)
                || !pipeline.metadata().isEmpty()) {
            return Optional.empty();
        }
        List<Stage> shards = new ArrayList<>(stages.subList(0, sort + 1));
        shards.add(group.as(Stage.Group.Part.PARTIAL));
        List<Stage> router = new ArrayList<>(stages.subList(sort + 1, stages.size()));
        router.set(0, group.as(Stage.Group.Part.COMBINE));
        return Optional.of(new Pipeline.Split(new Pipeline(shards), new Pipeline(router), Optional.empty()));
    }
}
