package io.ostraka.sharding.config.databases;

import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.DatabaseRow;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.ddl.MovePrimary;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * {@code movePrimary}: moves a database's untracked collections to another shard, while they are read and written, and
 * makes that shard the database's primary.
 *
 * <pre>{ movePrimary: db, to: shard }  →  { }</pre>
 *
 * See {@link MovePrimary}, {@link PrimaryMoves}. Asking again waits for the end of what is under way.
 */
public final class MovePrimaryCommand extends DeclaredCommand<MovePrimaryCommand.Request> {
    record Request(String database, ShardId to) {}

    private final ConfigServices services;

    public MovePrimaryCommand(ConfigServices services) {
        super(ShardingSpecs.MOVE_PRIMARY.forwarded().withParser(MovePrimaryCommand::parseRequest));
        this.services = services;
    }

    private static Request parseRequest(Fields fields) {
        Namespace.checkDatabase(fields.ownString());
        return new Request(fields.ownString(), new ShardId(fields.requiredString("to")));
    }

    @Override
    public RawDocument run(Request request, Operation operation) {
        if (List.of("admin", "config", "local").contains(request.database)) {
            throw ErrorCode.INVALID_OPTIONS.because("The primary of database '%s' cannot be moved", request.database);
        }
        DatabaseRow row = services.catalog()
                .database(request.database)
                .orElseThrow(() -> NAMESPACE_NOT_FOUND.because("Database '%s' does not exist", request.database));
        ShardId named = services.catalog().resolve(request.to);
        if (row.primary().equals(named)) {
            // An interrupted move may have committed. Until it ends, it would also move what the client creates next.
            MovePrimary same = new MovePrimary(request.database, named, named, false);
            if (services.driver().running(same.id()).equals(Optional.of(same.request()))) {
                services.driver().awaitFinished(same.id(), operation);
            }
            return RawDocument.of(new BsonDocument("primary", new BsonString(named.name())));
        }
        ShardId to = services.catalog().taker(named).id();
        services.catalog()
                .log(
                        "movePrimary.start",
                        request.database,
                        new BsonDocument("from", new BsonString(row.primary().name()))
                                .append("to", new BsonString(to.name())));
        return RawDocument.of(
                services.driver().run(new MovePrimary(request.database, row.primary(), to, false), operation));
    }
}
