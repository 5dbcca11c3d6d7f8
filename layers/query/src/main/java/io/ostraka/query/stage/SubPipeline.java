package io.ostraka.query.stage;

import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import org.jspecify.annotations.NullMarked;

/** A parsed pipeline inside a stage, such as one branch of {@code $facet}. */
@NullMarked
public interface SubPipeline {
    DocumentStream open(DocumentStream input, RunContext context);

    /** Whether any stage reads another collection. */
    boolean readsOthers();
}
