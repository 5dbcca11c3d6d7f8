package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import org.bson.BsonNumber;
import org.jspecify.annotations.NullMarked;

/** Decides which replies have their write's time as {@code operationTime}. Others have the latest applied time. */
@NullMarked
final class WriteTimes {
    private WriteTimes() {}

    /** A failed statement may have seen a later write, and a DDL command may write under other operations. */
    static boolean isReportable(Operation operation, RawDocument reply) {
        return switch (operation.command()) {
            case "insert", "update", "delete", "findAndModify" ->
                !operation.isInTransaction() && reply.find("writeErrors") == null;
            case "bulkWrite" ->
                !operation.isInTransaction()
                        && reply.get("nErrors") instanceof BsonNumber errors
                        && errors.intValue() == 0;
            case "commitTransaction", "coordinateCommitTransaction" -> true;
            default -> false;
        };
    }
}
