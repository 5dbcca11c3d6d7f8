package io.ostraka.router.command;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.search.HybridSearch;
import io.ostraka.query.stage.Stage;
import io.ostraka.router.gather.ReadForWrite;
import org.jspecify.annotations.NullMarked;

/** Implements {@code aggregate} on a router: hands it to explain or to change streams, or runs it and writes its output. */
@NullMarked
final class AggregateOnCluster extends DeclaredCommand<AggregateRequest> {
    private final PipelineRunner pipelines;
    private final ExplainOnCluster explain;
    private final WatchOnCluster watch;
    private final OutputOnCluster output;
    private final CursorRegistry cursors;

    AggregateOnCluster(
            PipelineRunner pipelines,
            ExplainOnCluster explain,
            WatchOnCluster watch,
            OutputOnCluster output,
            CursorRegistry cursors) {
        super(CrudSpecs.AGGREGATE);
        this.pipelines = pipelines;
        this.explain = explain;
        this.watch = watch;
        this.output = output;
        this.cursors = cursors;
    }

    @Override
    public RawDocument run(AggregateRequest original, Operation operation) {
        AggregateRequest request =
                original.withPipeline(HybridSearch.expand(original.collection(), original.pipeline()));
        if (request.explain()) {
            return explain.aggregate(request, operation);
        }
        if (WatchOnCluster.concerns(request)) {
            return watch.run(request, operation);
        }
        BatchReply batch = BatchReply.first(request.namespace(), request.firstBatch());
        if (Pipeline.endsByWriting(request.pipeline())) {
            write(request, operation);
            return batch.finish(0);
        }
        return cursors.open(pipelines.cursor(request, operation), request.namespace(), batch, false, false, operation);
    }

    private void write(AggregateRequest request, Operation operation) {
        operation.checkMayOutput();
        operation.examined().markInPlaceOfShards();
        Variables variables = pipelines.variables(request, operation);
        Stage writer =
                Pipeline.optimized(request.pipeline(), variables).writer().orElseThrow();
        try (DocumentStream documents =
                pipelines.stream(request.withoutLast(), variables, ReadForWrite.of(operation))) {
            output.write(writer, request.database(), request.bypassValidation(), documents, operation.onPrimary());
        }
    }
}
