package io.ostraka.router.watch;

import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.watch.ChangeStreamRequest;
import io.ostraka.command.watch.EventCondition;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * A client's change stream, divided between the shards and the router.
 *
 * @param stage the arguments of {@code $changeStream}
 * @param routerStages present if the router looks up documents, and therefore runs the client's stages itself
 */
@NullMarked
public record StreamSpec(
        AggregateRequest request,
        ChangeStreamRequest stage,
        EventCondition condition,
        Optional<BiFunction<RawDocument, Operation, List<RawDocument>>> routerStages) {
    /** Returns the stages that follow {@code $changeStream} on each shard. */
    public List<RawDocument> shardStages() {
        if (routerStages.isEmpty()) {
            return request.pipeline().subList(1, request.pipeline().size());
        }
        return List.of(RawDocument.of(new BsonDocument("$match", condition.toFilter())), EventAssembler.SPLIT_STAGE);
    }
}
