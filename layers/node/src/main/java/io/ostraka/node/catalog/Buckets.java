package io.ostraka.node.catalog;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.timeseries.TimeSeries;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The {@code system.buckets} namespace of a time series: a view that shows each measurement as a bucket of one. */
@NullMarked
public record Buckets(CollectionEntry series) {
    public static boolean isName(Namespace namespace) {
        return namespace.collection().startsWith(TimeSeries.BUCKETS_PREFIX);
    }

    /** Returns the buckets that a namespace names, if their time series exists and no collection has that name. */
    public static Optional<Buckets> of(Catalog catalog, Namespace namespace) {
        return TimeSeries.behind(namespace)
                .filter(_ -> catalog.find(namespace).isEmpty())
                .flatMap(catalog::find)
                .filter(CollectionEntry::isTimeSeries)
                .map(Buckets::new);
    }

    public TimeSeries layout() {
        return series.parsedOptions().timeSeries();
    }

    /**
     * Returns a document as its collection stores it: with sorted metadata fields in a time series. If sorting would
     * change the shard key, the document stays as it is, because it was routed by that key.
     */
    public static RawDocument normalize(CollectionEntry collection, RawDocument document) {
        if (!collection.isTimeSeries() || !hasNestedValue(document)) {
            return document;
        }
        RawDocument sorted = new Buckets(collection).layout().normalize(document);
        boolean changesKey = !sorted.equals(document)
                && collection
                        .ownership()
                        .filter(owned -> !Arrays.equals(
                                owned.key().keyOfStored(sorted), owned.key().keyOfStored(document)))
                        .isPresent();
        return changesKey ? document : sorted;
    }

    private static boolean hasNestedValue(RawDocument document) {
        for (RawCursor field = document.cursor(); field.next(); ) {
            if (field.isDocument() || field.isArray()) {
                return true;
            }
        }
        return false;
    }

    /** Throws CommandNotSupportedOnView if a namespace names the buckets of a time series. */
    public static void reject(Catalog catalog, Namespace namespace) {
        if (of(catalog, namespace).isPresent()) {
            throw ErrorCode.COMMAND_NOT_SUPPORTED_ON_VIEW.because(
                    "Namespace %s is a view, not a collection", namespace);
        }
    }

    /** Returns a view that runs a pipeline on the buckets. */
    ResolvedView view(List<RawDocument> pipeline, Collation collation) {
        List<RawDocument> stages = new ArrayList<>(pipeline);
        stages.addFirst(RawDocument.of(layout().packStage()));
        return new ResolvedView(series.namespace(), stages, collation);
    }
}
