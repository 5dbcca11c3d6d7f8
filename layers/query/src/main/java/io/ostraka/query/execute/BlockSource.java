package io.ostraka.query.execute;

import io.ostraka.query.column.BlockQuery;
import io.ostraka.query.column.MeasurementBlock;
import io.ostraka.query.run.DocumentStream;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Reads a collection in numbered blocks of records. */
@NullMarked
public interface BlockSource {

    /** Returns a block as the columns that a query needs, or empty if its documents do not fit into columns. */
    Optional<MeasurementBlock> columns(long block, BlockQuery query);

    /** Returns a block's documents, including orphans. The caller closes the stream. */
    DocumentStream documents(long block);
}
