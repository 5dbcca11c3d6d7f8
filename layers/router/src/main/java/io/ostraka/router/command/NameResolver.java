package io.ostraka.router.command;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.collation.Collation;
import io.ostraka.router.gather.BucketNamespace;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Decides what the namespace of a read or write refers to. Thread-safe. */
@NullMarked
final class NameResolver {
    private static final ResolvedName CONFIG_COLLECTION = new ResolvedName.ConfigCollection();
    private static final ResolvedName USER_COLLECTION = new ResolvedName.UserCollection();

    private final BiFunction<Namespace, Operation, Optional<BucketNamespace>> buckets;

    /** Takes the function that finds the time series behind a {@code system.buckets} name. */
    NameResolver(BiFunction<Namespace, Operation, Optional<BucketNamespace>> buckets) {
        this.buckets = buckets;
    }

    /** Resolves a name. A stored view resolves to a collection, because only its shard knows it. */
    ResolvedName resolve(Namespace namespace, Operation operation) {
        if (ConfigPassage.concerns(namespace.database())) {
            return CONFIG_COLLECTION;
        }
        return buckets.apply(namespace, operation)
                .<ResolvedName>map(found -> new ResolvedName.Buckets(found.series(), found.layout()))
                .orElse(USER_COLLECTION);
    }

    /**
     * Runs a read on what a name refers to. If a shard reports that the collection is a view, runs it again on that view.
     *
     * @param read must have returned nothing to the client when it throws
     */
    <T> T read(Namespace namespace, Operation operation, Function<ResolvedName, T> read) {
        return read(resolve(namespace, operation), operation, read);
    }

    /** Runs a read on a name that is already resolved, and again if a shard reports a view. */
    <T> T read(ResolvedName name, Operation operation, Function<ResolvedName, T> read) {
        try {
            return read.apply(name);
        } catch (CommandException error) {
            if (!(name instanceof ResolvedName.UserCollection)
                    || error.code() != ErrorCode.COMMAND_ON_SHARDED_VIEW_NOT_SUPPORTED_ON_MONGOD
                    || !error.extra().isDocument("resolvedView")) {
                throw error;
            }
            return read.apply(view(error.extra().getDocument("resolvedView"), operation));
        }
    }

    private ResolvedName.View view(BsonDocument resolved, Operation operation) {
        Namespace source = Namespace.parse(resolved.getString("ns").getValue());
        List<RawDocument> stages = new ArrayList<>();
        // The primary shard resolves a bucket name only if it holds the time series.
        if (resolve(source, operation) instanceof ResolvedName.Buckets ofSeries) {
            source = ofSeries.source();
            stages.addAll(ofSeries.pipeline());
        }
        resolved.getArray("pipeline").forEach(stage -> stages.add(RawDocument.of(stage.asDocument())));
        return new ResolvedName.StoredView(source, stages, Collation.parse(resolved.getDocument("collation")));
    }
}
