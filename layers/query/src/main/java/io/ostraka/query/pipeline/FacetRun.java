package io.ostraka.query.pipeline;

import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.BlockingStage;
import io.ostraka.query.stage.SpillableList;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.ValueSize;
import java.util.Iterator;
import java.util.List;

/** One {@code $facet} being run: its documents are held, and each pipeline runs over them in turn. */
final class FacetRun implements BlockingStage {
    private final OperatorMemory memory;

    private final Stage.Facet facet;
    private final RunContext context;
    private final SpillableList<RawDocument> held;

    FacetRun(Stage.Facet facet, RunContext context) {
        this.facet = facet;
        this.memory = new OperatorMemory("$facet", context);
        this.context = context;
        this.held = SpillableList.documents("$facet", context);
    }

    Iterator<RawDocument> run(DocumentStream input) {
        BlockingStage.forEach(input, context, held::add);
        RawBuilder result = new RawBuilder();
        facet.pipelines().forEach((name, pipeline) -> {
            result.openArray(name);
            int at = 0;
            try (DocumentStream stream = pipeline.open(DocumentStream.of(held), context)) {
                for (RawDocument next = stream.next(); next != null; next = stream.next()) {
                    context.interruption().check();
                    memory.hold(OperatorMemory.ENCODING_COPIES * ((long) result.size() + next.size()));
                    result.put(Integer.toString(at++), next);
                    if (result.size() > ValueSize.MAX_BYTES) {
                        throw location(
                                4031700,
                                "The $facet result exceeds %d bytes. Limit or project the output of its pipelines.",
                                ValueSize.MAX_BYTES);
                    }
                }
            }
            result.close();
        });
        held.close();
        RawDocument document = result.build();
        memory.hold(document.size());
        return List.of(document).iterator();
    }

    @Override
    public void close() {
        memory.close();
        held.close();
    }
}
