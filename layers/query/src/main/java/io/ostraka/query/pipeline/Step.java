package io.ostraka.query.pipeline;

import io.ostraka.core.path.FieldPath;
import io.ostraka.query.join.ChunkedJoin;
import io.ostraka.query.join.GraphLookupExecutor;
import io.ostraka.query.join.GraphPrefetcher;
import io.ostraka.query.join.LookupStream;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RowStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.Stage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What runs as one: a stage, or one that joins documents of another collection with the {@code $unwind} behind it, so that what
 * belongs to a document need not fit into one.
 */
record Step(Stage stage, Optional<Stage.Unwind> unwinding) {
    static List<Step> of(List<Stage> stages) {
        List<Step> steps = new ArrayList<>();
        for (int i = 0; i < stages.size(); i++) {
            Stage stage = stages.get(i);
            if (i + 1 < stages.size()
                    && stages.get(i + 1) instanceof Stage.Unwind unwind
                    && joinedAs(stage).filter(unwind.path()::equals).isPresent()) {
                steps.add(new Step(stage, Optional.of(unwind)));
                i++;
            } else {
                steps.add(new Step(stage, Optional.empty()));
            }
        }
        return steps;
    }

    private static Optional<FieldPath> joinedAs(Stage stage) {
        return switch (stage) {
            case Stage.Lookup lookup -> Optional.of(lookup.as());
            case Stage.GraphLookup lookup -> Optional.of(lookup.as());
            default -> Optional.empty();
        };
    }

    DocumentStream open(DocumentStream input, RunContext context) {
        if (unwinding.isEmpty()) {
            return StageStreams.open(stage, input, context);
        }
        ChunkedJoin join = switch (stage) {
            case Stage.Lookup lookup -> {
                LookupStream matches = new LookupStream(lookup, Pipeline::optimized, RowStream.of(input), context);
                yield new ChunkedJoin(lookup.as(), matches::matches, matches, matches.input(), context);
            }
            case Stage.GraphLookup lookup -> {
                GraphPrefetcher ahead = new GraphPrefetcher(lookup, input, context);
                yield new ChunkedJoin(
                        lookup.as(),
                        row -> GraphLookupExecutor.found(lookup, row.encode(), ahead, context),
                        ahead,
                        RowStream.decoding(ahead),
                        context);
            }
            default -> throw new IllegalStateException("only joins are unwound as they run");
        };
        return new UnwindStream(unwinding.get(), join, join::goesOn, context);
    }
}
