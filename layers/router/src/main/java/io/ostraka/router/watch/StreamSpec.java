package io.ostraka.router.watch;

import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.watch.ChangeStreamRequest;
import io.ostraka.command.watch.EventCondition;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.BiFunction;
import org.bson.BsonBoolean;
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
    /** Returns a stream of only the tokens of all events, because a client may resume with another pipeline or scope. */
    StreamSpec everyToken() {
        // Only the stream of a system collection has that collection's events.
        Optional<String> collection = request.collection().filter(name -> name.startsWith("system."));
        String database = collection.isPresent() ? request.database() : "admin";
        BsonDocument options = new BsonDocument("showExpandedEvents", BsonBoolean.TRUE)
                .append("allChangesForCluster", BsonBoolean.valueOf(collection.isEmpty()));
        List<RawDocument> pipeline = List.of(
                RawDocument.of(new BsonDocument("$changeStream", options)),
                RawDocument.of(new BsonDocument("$project", new BsonDocument("_id", BsonBoolean.TRUE))));
        ChangeStreamRequest all = ChangeStreamRequest.parse(database, collection, options, false);
        return new StreamSpec(
                new AggregateRequest(
                        database,
                        collection,
                        pipeline,
                        false,
                        OptionalInt.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        false,
                        false),
                all,
                EventCondition.of(List.of(), all, true),
                Optional.empty());
    }

    /** Returns the stages that follow {@code $changeStream} on each shard. */
    public List<RawDocument> shardStages() {
        if (routerStages.isEmpty()) {
            return request.pipeline().subList(1, request.pipeline().size());
        }
        return List.of(RawDocument.of(new BsonDocument("$match", condition.toFilter())), EventAssembler.SPLIT_STAGE);
    }
}
