package io.ostraka.command.request.write;

import io.ostraka.command.request.write.BulkWriteRequest.Run;
import io.ostraka.core.operation.Operation;
import java.util.List;
import java.util.Optional;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Runs operations of different kinds on one collection with one disk sync. */
@NullMarked
@FunctionalInterface
public interface BulkWriteCombiner {
    /**
     * The result of an operation that has succeeded.
     *
     * @param matched the documents that it inserted, matched, upserted or deleted
     */
    record Result(int matched, int modified, Optional<BsonValue> upserted) {}

    /** The results of the first operations, which can be none. */
    record Combined(List<Result> results, Optional<BsonValue> writeConcernError) {
        public static final Combined NONE = new Combined(List.of(), Optional.empty());
    }

    /**
     * Runs the first operations of several runs, up to one that fails or needs anything special. The caller runs that one as an ordinary
     * command, which reports its error.
     *
     * @param part has the statement IDs of all operations, and a body with the write concern
     * @return empty if it has not even tried, which costs little
     * @throws CommandException if the outcome is unknown
     */
    Optional<Combined> combine(BulkWriteRequest request, List<Run> runs, Operation part);
}
