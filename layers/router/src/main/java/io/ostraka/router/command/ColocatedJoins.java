package io.ostraka.router.command;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Permit;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.query.pipeline.KeyJoins;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.routing.Routing;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Lets shards run joins: a primary shard those of unsharded collections, and all shards those on a common shard key. */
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
        return unlessRefused(onShard);
    }

    /** Like {@link #attempt}, for the {@link KeyJoins} of a sharded collection. The caller has checked the permit. */
    static <T> Optional<T> onShardKey(
            ClusterServices services,
            Routing routing,
            Pipeline pipeline,
            Optional<RawDocument> collation,
            Operation operation,
            Function<Pipeline.Split, T> onShards) {
        if (operation.isInTransaction()
                || !isPlain(routing)
                || !routing.collation(collation).isSimple()
                || !pipeline.metadata().isEmpty()) {
            return Optional.empty();
        }
        RoutingTable local = routing.table().orElseThrow();
        KeyJoins joins = KeyJoins.of(
                pipeline,
                local.key(),
                join -> Optional.of(services.cache()
                                .get(new Namespace(routing.namespace().database(), join.collection()), operation))
                        .filter(ColocatedJoins::isPlain)
                        .flatMap(Routing::table)
                        .filter(foreign -> join.matches(local.key(), foreign.key())
                                && services.cache().isAligned(local, foreign))
                        .isPresent());
        return joins.stages() == 0 ? Optional.empty() : unlessRefused(() -> onShards.apply(joins.split(pipeline)));
    }

    private static boolean isPlain(Routing routing) {
        return routing.isSharded() && routing.timeSeries().isEmpty();
    }

    private static <T> Optional<T> unlessRefused(Supplier<T> onShard) {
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
