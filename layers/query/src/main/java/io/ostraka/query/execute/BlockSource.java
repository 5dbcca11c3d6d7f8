package io.ostraka.query.execute;

import io.ostraka.core.path.FieldPath;
import io.ostraka.query.column.BlockQuery;
import io.ostraka.query.column.BlockSummary;
import io.ostraka.query.column.MeasurementBlock;
import io.ostraka.query.run.DocumentStream;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Reads a collection in numbered blocks of records. */
@NullMarked
public interface BlockSource {

    /** Returns a block as the columns that a query needs, or empty if its documents do not fit into columns. */
    Optional<MeasurementBlock> columns(long block, BlockQuery query);

    /** Returns a block's documents, including orphans. The caller closes the stream. */
    DocumentStream documents(long block);

    /** Returns a block's records, including orphans. The caller closes the scan. */
    Source.Walk<Source.Stored> records(long block);

    /** Returns the numbers of all blocks in order, or none if they are too few, sparse or many for summaries of this many paths. */
    List<Long> summarized(int paths);

    /** Returns a block's summary of a path. Building it runs the checkpoint for each document. */
    BlockSummary summary(long block, FieldPath path, Runnable checkpoint);
}
