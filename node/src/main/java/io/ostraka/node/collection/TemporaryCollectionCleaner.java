package io.ostraka.node.collection;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.write.Term;
import io.ostraka.node.write.WriteParts;
import io.ostraka.query.output.OutCollection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes away, once a leadership begins, what pipelines with {@code $out} have left half-written in earlier ones: who was
 * killed can not. A pipeline of a router that still runs then fails, and is told.
 */
public final class TemporaryCollectionCleaner {
    private static final Logger LOG = LoggerFactory.getLogger(TemporaryCollectionCleaner.class);

    private final WriteParts parts;
    private final Operation operation;

    /** @param operation killed when the leadership is over */
    public TemporaryCollectionCleaner(WriteParts parts, Operation operation) {
        this.parts = parts;
        this.operation = operation;
    }

    public void run() {
        try {
            Term term = parts.terms().current();
            for (CollectionEntry entry : parts.views().catalog().all()) {
                boolean left = OutCollection.isOne(entry.namespace()) && entry.ident() <= term.firstIdent();
                if (left && new CollectionWriter(parts).drop(entry.namespace(), operation)) {
                    LogEvent.log(
                            LOG.atInfo(),
                            20_000_017,
                            "Dropped abandoned $out collection {namespace}",
                            entry.namespace());
                }
            }
        } catch (CommandException notNow) {
            LogEvent.log(
                    LOG.atInfo(), 20_000_016, "Cannot drop abandoned $out collections: {reason}", notNow.getMessage());
        }
    }
}
