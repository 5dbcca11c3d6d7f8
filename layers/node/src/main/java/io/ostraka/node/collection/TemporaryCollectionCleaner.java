package io.ostraka.node.collection;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.write.PrimaryState;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.query.output.OutCollection;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drops the temporary {@code $out} collections of earlier terms when a member becomes primary. A router's pipeline
 * that still writes to one fails with an error. The config servers drop those that they track.
 */
@NullMarked
public final class TemporaryCollectionCleaner {
    private static final Logger LOG = LoggerFactory.getLogger(TemporaryCollectionCleaner.class);

    private final WriteUnits units;
    private final CollectionWriter collections;

    public TemporaryCollectionCleaner(WriteUnits units, CollectionWriter collections) {
        this.units = units;
        this.collections = collections;
    }

    public void run(Operation operation) {
        try {
            PrimaryState primary = units.primary();
            for (CollectionEntry entry : units.catalog().all()) {
                boolean left = OutCollection.isOne(entry.namespace())
                        && entry.ident() <= primary.firstIdent()
                        && entry.ownership().isEmpty();
                if (left && collections.drop(entry.namespace(), operation)) {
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
