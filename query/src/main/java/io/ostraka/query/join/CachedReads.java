package io.ostraka.query.join;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.ForeignCollections;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Remembers the small results of one stage's recent queries, because graph searches reach the same nodes repeatedly. */
@NullMarked
public final class CachedReads implements ForeignCollections {
    /** Small enough to need no reservation in the memory budget. */
    private static final long MAX_BYTES = OperatorMemory.STEP_BYTES;

    private static final int MAX_DOCUMENTS = 64;
    private static final int OVERHEAD_BYTES = 64;

    private record Query(Optional<String> collection, List<RawDocument> pipeline) {}

    private record Result(List<RawDocument> documents, long bytes) {}

    private final ForeignCollections source;
    private final LinkedHashMap<Query, Result> results = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;

    private CachedReads(ForeignCollections source) {
        this.source = source;
    }

    /** Returns a context for one stage, all of whose queries have the same variables. */
    public static RunContext in(RunContext context) {
        return context.with(new CachedReads(context.foreign()));
    }

    @Override
    public DocumentStream read(Optional<String> collection, List<RawDocument> pipeline, BsonDocument let) {
        Query query = new Query(collection, pipeline);
        Result known = results.get(query);
        if (known != null) {
            return DocumentStream.of(known.documents());
        }
        DocumentStream stream = source.read(collection, pipeline, let);
        return new DocumentStream() {
            private final List<RawDocument> seen = new ArrayList<>();
            private long size = OVERHEAD_BYTES
                    + pipeline.stream().mapToLong(RawDocument::size).sum();

            @Override
            public @Nullable RawDocument next() {
                RawDocument document = stream.next();
                size += OVERHEAD_BYTES + (document == null ? 0 : document.size());
                if (size < MAX_BYTES / 8 && seen.size() < MAX_DOCUMENTS) {
                    if (document == null) {
                        remember(query, new Result(seen, size));
                    } else {
                        seen.add(document.compact());
                    }
                }
                return document;
            }

            @Override
            public void close() {
                stream.close();
            }
        };
    }

    private void remember(Query query, Result result) {
        if (results.putIfAbsent(query, result) == null) {
            bytes += result.bytes();
        }
        while (bytes > MAX_BYTES) {
            bytes -= results.pollFirstEntry().getValue().bytes();
        }
    }
}
