package io.ostraka.undo.source;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.TimeEncoding;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.run.QueryLimits;
import io.ostraka.query.run.RunContext;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** The context for the server's query code when it runs in the tool. */
@NullMarked
public final class QueryContext {
    private QueryContext() {}

    /** Compiles a filter under a collection's collation. */
    public static Predicate<RawDocument> matcher(RawDocument filter, CollectionInfo collection) {
        return FilterCompiler.compile(FilterParser.parse(filter), create().with(collection.collation()))::test;
    }

    public static RunContext create() {
        long millis = Clock.SYSTEM.wallMillis();
        return new RunContext(
                millis, TimeEncoding.SIGNED.first(millis), () -> {}, Ids.system()::random, QueryLimits.DEFAULT);
    }
}
