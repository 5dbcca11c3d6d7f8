package io.ostraka.router.command;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.write.FindAndModifyRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.router.write.RoutedWrites;
import org.bson.BsonNull;
import org.jspecify.annotations.NullMarked;

/** Implements {@code findAndModify} on a router. {@code FindAndModifyWriter} has the steps for a collection on the shards. */
@NullMarked
final class FindAndModifyOnCluster extends DeclaredCommand<FindAndModifyRequest> {
    private final NameResolver names;
    private final RoutedWrites writes;
    private final ConfigPassage config;

    FindAndModifyOnCluster(NameResolver names, RoutedWrites writes, ConfigPassage config) {
        super(CrudSpecs.FIND_AND_MODIFY);
        this.names = names;
        this.writes = writes;
        this.config = config;
    }

    @Override
    public RawDocument run(FindAndModifyRequest request, Operation operation) {
        return switch (names.resolve(new Namespace(request.database(), request.collection()), operation)) {
            case ResolvedName.ConfigCollection _ -> modifyOnConfigServers(request, operation);
            case ResolvedName.View _ -> throw ResolvedName.View.notWritable(request.namespace());
            case ResolvedName.UserCollection _ ->
                writes.findAndModify(request, operation).orElseGet(() -> noMatch(request));
        };
    }

    private RawDocument modifyOnConfigServers(FindAndModifyRequest request, Operation operation) {
        ConfigWrites.checkModify(request.database(), request.collection());
        // A session record would show the password hashes to every reader of the config database.
        return request.collection().equals("system.users") ? config.run(operation, false) : config.modify(operation);
    }

    private static RawDocument noMatch(FindAndModifyRequest request) {
        RawBuilder lastError = new RawBuilder().put("n", 0);
        if (!request.remove()) {
            lastError.put("updatedExisting", false);
        }
        return new RawBuilder()
                .put("lastErrorObject", lastError.build())
                .put("value", BsonNull.VALUE)
                .build();
    }
}
