package io.ostraka.command.request.read;

import static io.ostraka.core.error.ErrorCode.INVALID_NAMESPACE;

import io.ostraka.core.bson.RawDocument;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Checks that a pipeline runs on the collection or database that its first stage requires. */
final class PipelineTarget {
    private static final Set<String> OF_COLLECTION = Set.of("$collStats", "$indexStats", "$planCacheStats");
    private static final Set<String> OF_DATABASE = Set.of("$documents", "$listLocalSessions");
    private static final String OF_ADMIN = "$currentOp";

    private PipelineTarget() {}

    /** Throws InvalidNamespace for the wrong kind of target. */
    static void check(List<RawDocument> pipeline, String database, Optional<String> collection) {
        String first =
                pipeline.isEmpty() ? "" : String.valueOf(pipeline.getFirst().firstName());
        if (collection.isEmpty() && OF_COLLECTION.contains(first)) {
            throw INVALID_NAMESPACE.because("{aggregate: 1} is not valid for '%s'; a collection is required.", first);
        }
        if (collection.isPresent() && OF_DATABASE.contains(first)) {
            throw INVALID_NAMESPACE.because("'%s' can only be run with {aggregate: 1}, not on a collection", first);
        }
        if (first.equals(OF_ADMIN) && (collection.isPresent() || !database.equals("admin"))) {
            throw INVALID_NAMESPACE.because("$currentOp must be run against the 'admin' database with {aggregate: 1}");
        }
    }
}
