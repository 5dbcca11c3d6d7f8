package io.ostraka.router.command;

import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.pipeline.ViewBoundary;
import io.ostraka.query.timeseries.TimeSeries;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** What a namespace in a request refers to. */
@NullMarked
sealed interface ResolvedName {
    /** A collection of {@code config} or {@code admin}. The config servers hold it, and it has no routing. */
    record ConfigCollection() implements ResolvedName {}

    /** A collection on the shards, which need not exist. */
    record UserCollection() implements ResolvedName {}

    /** A name that is read as a pipeline on another collection. */
    sealed interface View extends ResolvedName {
        Namespace source();

        List<RawDocument> pipeline();

        Collation collation();

        /** Returns the error for an update or delete on a view. */
        static CommandException notWritable(String namespace) {
            return ErrorCode.COMMAND_NOT_SUPPORTED_ON_VIEW.because(
                    "Namespace %s is a view, not a collection", namespace);
        }

        /**
         * Authorizes a request on this view, and rewrites it into one on the source.
         *
         * @throws CommandException CommandNotSupportedOnView if its first stage needs a collection
         */
        default AggregateRequest expand(AggregateRequest request, Operation operation) {
            ViewBoundary.enter(operation.client().permit(), PipelineRunner.namespace(request), source(), pipeline());
            RawDocument collation = RawDocument.of(collation().toDocument());
            if (request.isBucketStatistics()) {
                return request.over(source().collection(), request.pipeline(), collation);
            }
            if (Pipeline.bringsDocuments(request.pipeline())) {
                throw ErrorCode.COMMAND_NOT_SUPPORTED_ON_VIEW.because(
                        "Namespace %s is a view, not a collection, which %s needs",
                        request.namespace(), request.pipeline().getFirst().firstName());
            }
            if (request.collation().isPresent()
                    && !Collation.of(request.collation()).equals(collation())) {
                throw ErrorCode.OPTION_NOT_SUPPORTED_ON_VIEW.because(
                        "Cannot override a view's default collation: %s has %s", request.namespace(), collation());
            }
            return request.over(
                    source().collection(),
                    ViewBoundary.join(pipeline(), request.pipeline(), request.variables()),
                    collation);
        }
    }

    /** A view that its database's primary shard has resolved. Its source can be on other shards. */
    record StoredView(Namespace source, List<RawDocument> pipeline, Collation collation) implements View {}

    /** The {@code system.buckets} name of the time series {@code source}. */
    record Buckets(Namespace source, TimeSeries layout) implements View {
        @Override
        public List<RawDocument> pipeline() {
            return List.of(RawDocument.of(layout.packStage()));
        }

        @Override
        public Collation collation() {
            return Collation.SIMPLE;
        }
    }
}
