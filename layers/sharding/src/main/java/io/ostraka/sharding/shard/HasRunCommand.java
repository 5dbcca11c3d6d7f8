package io.ostraka.sharding.shard;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.request.cluster.ShardWriteRequests.HasRunRequest;
import io.ostraka.node.session.SessionWriter;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;

/**
 * Tells a router whether a statement of a retryable write has run on this shard. A router asks where the statement itself
 * does not say which shard it went to.
 *
 * <pre>{ _shardsvrHasRun: lsid, number: txnNumber, statement: stmtId, count? }  →  { ran: b }</pre>
 */
public final class HasRunCommand {

    private HasRunCommand() {}

    public static Command<?> of(SessionWriter sessions) {
        return CommandSpec.internal(HasRunRequest.NAME, CommandRequirements.Kind.WRITE, HasRunRequest::parse)
                .handle((request, operation) -> new BsonDocument(
                        "ran",
                        BsonBoolean.valueOf(sessions.hasRun(
                                request.lsid(), request.number(), request.statement(), request.count(), operation))));
    }
}
