package io.ostraka.query.join;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.Stage;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Runs {@code $unionWith}: returns the input, then the other collection's documents. */
@NullMarked
public final class UnionStream implements DocumentStream {
    private final Stage.UnionWith stage;
    private final DocumentStream input;
    private final RunContext context;
    private final Set<Metadata> encoded;
    private @Nullable DocumentStream other;

    public UnionStream(Stage.UnionWith stage, DocumentStream input, RunContext context) {
        this.stage = stage;
        this.input = input;
        this.context = context;
        RawDocument last = stage.pipeline().isEmpty()
                ? RawDocument.EMPTY
                : stage.pipeline().getLast();
        encoded = Stage.Tell.NAME.equals(last.firstName()) ? Metadata.named(last.toBson()) : Set.of();
    }

    @Override
    public @Nullable RawDocument next() {
        if (other == null) {
            RawDocument own = input.next();
            if (own != null) {
                return own;
            }
        }
        RawDocument next = other().next();
        return next == null ? null : Metadata.decode(Metadata.without(next), encoded);
    }

    /** Lets both sides count documents without fetching them. */
    @Override
    public long skip(long count) {
        long skipped = other == null ? input.skip(count) : 0;
        return skipped == count ? count : skipped + other().skip(count - skipped);
    }

    private DocumentStream other() {
        if (other == null) {
            other = context.foreign()
                    .read(stage.from(), stage.pipeline(), stage.outer().toLet());
        }
        return other;
    }

    @Override
    public void close() {
        try (input) {
            if (other != null) {
                other.close();
            }
        }
    }
}
