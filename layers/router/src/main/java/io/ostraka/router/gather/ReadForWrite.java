package io.ostraka.router.gather;

import io.ostraka.command.transaction.RouterTimestamp;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Makes a read on behalf of a write wait for prepared transactions, and then read each shard's latest data. A snapshot would
 * wait too, but misses acknowledged writes if this router's time is behind.
 */
@NullMarked
public final class ReadForWrite {

    private static final RawDocument CONCERN = new RawBuilder()
            .put("afterClusterTime", RouterTimestamp.AFTER_PREPARED)
            .build();
    private static final Set<String> WAITING_LEVELS = Set.of("snapshot", "linearizable");

    private ReadForWrite() {}

    /** Adds the read concern to a request that has none. */
    public static ShardRequest of(ShardRequest read) {
        return read.withCommand(new RawBuilder()
                .elements(read.command())
                .put("readConcern", CONCERN)
                .build());
    }

    /** Replaces an operation's read concern, unless that already waits. */
    public static Operation of(Operation operation) {
        RawDocument concern = operation.options().readConcern().orElse(RawDocument.EMPTY);
        RawCursor level = concern.find("level");
        if (concern.find("afterClusterTime") != null || (level != null && WAITING_LEVELS.contains(level.string()))) {
            return operation;
        }
        RawBuilder body = new RawBuilder();
        for (RawCursor field = operation.request().cursor(); field.next(); ) {
            if (!field.nameEquals("readConcern")) {
                body.element(field);
            }
        }
        return operation.part(
                operation.command(),
                body.put("readConcern", CONCERN).build(),
                operation.options().withReadConcern(CONCERN));
    }
}
