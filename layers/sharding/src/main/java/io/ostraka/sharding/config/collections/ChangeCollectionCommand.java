package io.ostraka.sharding.config.collections;

import static io.ostraka.core.error.ErrorCode.INDEX_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.STALE_CONFIG;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.command.request.cluster.CatalogRequests.ChangeCollectionRequest;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.config.services.CollectionLookup;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.ddl.ChangeCollection;
import java.util.List;
import java.util.Optional;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/**
 * Changes indexes or options of a tracked collection, on all shards that have some of it.
 *
 * <pre>
 * { _configsvrChangeCollection: "db.coll", epoch, timestamp, command: { createIndexes | dropIndexes | collMod: name, ... } }
 *   →  { replies: { shard: reply ... } }
 * </pre>
 *
 * Refused with 13388 if the collection is not of the generation that the router has judged the command by.
 */
public final class ChangeCollectionCommand {

    private final ConfigServices services;

    private ChangeCollectionCommand(ConfigServices services) {
        this.services = services;
    }

    public static Command<?> of(ConfigServices services) {
        return CommandSpec.internal(
                        ChangeCollectionRequest.NAME, CommandRequirements.Kind.WRITE, ChangeCollectionRequest::parse)
                .handle(new ChangeCollectionCommand(services)::run);
    }

    private BsonDocument run(ChangeCollectionRequest request, Operation operation) {
        CollectionRow row = services.catalog()
                .collection(request.namespace())
                .filter(found -> found.generation().equals(request.generation()))
                .orElseThrow(() -> STALE_CONFIG.because(
                        "'%s' was resharded or dropped during the operation", request.namespace()));
        if (request.command().get(CollectionUuid.FIELD) instanceof BsonBinary uuid) {
            CollectionLookup.checkUuid(services, request.namespace(), Optional.of(uuid.asUuid()), operation);
        }
        boolean aborted = request.command().getFirstKey().equals("dropIndexes")
                && services.driver()
                        .abortBuild(request.namespace(), droppedIndexes(request.command()), operation.deadline());
        try {
            return services.driver()
                    .run(
                            new ChangeCollection(new ChangeCollection.Request(
                                    request.namespace(),
                                    row.uuid(),
                                    row.generation(),
                                    row.key(),
                                    !row.isUnsplittable(),
                                    request.command())),
                            operation.deadline());
        } catch (CommandException gone) {
            if (aborted && gone.code() == INDEX_NOT_FOUND) {
                return new BsonDocument("replies", new BsonDocument()); // it was only being built
            }
            throw gone;
        }
    }

    /** The index names in a {@code dropIndexes} command; empty if it does not select by name. */
    private static Optional<List<String>> droppedIndexes(BsonDocument command) {
        BsonValue which = command.get("index");
        if (which.isArray()) {
            return Optional.of(which.asArray().stream()
                    .map(name -> name.asString().getValue())
                    .toList());
        }
        return which.isString() && !which.asString().getValue().equals("*")
                ? Optional.of(List.of(which.asString().getValue()))
                : Optional.empty();
    }
}
