package io.ostraka.router.command;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Permit;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.routing.Routing;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Lets a database's primary shard run a pipeline with joins, if it holds every collection that the pipeline reads. */
@NullMarked
final class ColocatedJoins {

    private ColocatedJoins() {}

    /**
     * Returns the result of {@code onShard}, or empty if the router must run the joins. The shard checks the foreign
     * collections against its snapshot, so stale routing only costs a round trip.
     */
    static <T> Optional<T> attempt(
            ClusterServices services,
            Routing routing,
            List<RawDocument> pipeline,
            Operation operation,
            Supplier<T> onShard) {
        checkPermit(routing.namespace(), pipeline, operation);
        // A refusal would abort a transaction.
        if (operation.isInTransaction()
                || routing.table().isPresent()
                || routing.isNowhere()
                || Pipeline.nestsServerState(pipeline)
                || Pipeline.collectionsNamed(pipeline).stream()
                        .map(name -> new Namespace(routing.namespace().database(), name))
                        .anyMatch(name ->
                                services.cache().get(name, operation).table().isPresent())) {
            return Optional.empty();
        }
        try {
            return Optional.of(onShard.get());
        } catch (CommandException e) {
            if (e.code() != ErrorCode.NAMESPACE_CANNOT_BE_SHARDED) {
                throw e;
            }
            return Optional.empty();
        }
    }

    /** Checks the collections of a pipeline before it is sent to a member, which trusts the router. */
    static void checkPermit(Namespace source, List<RawDocument> pipeline, Operation operation) {
        Permit permit = operation.client().permit();
        permit.check(source);
        Pipeline.collectionsNamed(pipeline).forEach(name -> permit.check(new Namespace(source.database(), name)));
    }
}
