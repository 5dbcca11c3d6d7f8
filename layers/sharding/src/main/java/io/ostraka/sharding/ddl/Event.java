package io.ostraka.sharding.ddl;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.catalog.Reshardings;
import java.util.Map;
import org.bson.BsonDocument;

/** What happened to a coordinator. */
public sealed interface Event {
    /** It begins. */
    record Started() implements Event {}

    /** A leader goes on with it; the last one may have run the effects of the stored state or not. */
    record Resumed() implements Event {}

    /** All shards of a call did it. */
    record Replied(String step, Map<ShardId, BsonDocument> replies) implements Event {}

    /** All recipients of a resharding answered, and this is what a user asks of it. */
    record Watched(String step, Map<ShardId, BsonDocument> replies, Reshardings.Ask ask) implements Event {}

    /** A procedure has returned. */
    record Returned(String step, BsonDocument reply) implements Event {}

    /** The catalog has changed. */
    record Committed(String step) implements Event {}

    /** A call or a change of the catalog cannot be done, whoever asks how often. */
    record Refused(String step, CommandException error) implements Event {}

    /** A reversible resharding's plan is complete. */
    record Planned(String step, ReshardPlan plan) implements Event {}
}
