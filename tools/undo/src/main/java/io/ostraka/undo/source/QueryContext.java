package io.ostraka.undo.source;

import io.ostraka.core.operation.TimeEncoding;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.query.run.QueryLimits;
import io.ostraka.query.run.RunContext;
import org.jspecify.annotations.NullMarked;

/** The context for the server's query code when it runs in the tool. */
@NullMarked
public final class QueryContext {
    private QueryContext() {}

    public static RunContext create() {
        long millis = Clock.SYSTEM.wallMillis();
        return new RunContext(
                millis, TimeEncoding.SIGNED.first(millis), () -> {}, Ids.system()::random, QueryLimits.DEFAULT);
    }
}
