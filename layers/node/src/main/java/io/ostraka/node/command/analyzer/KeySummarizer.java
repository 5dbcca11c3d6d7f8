package io.ostraka.node.command.analyzer;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.analysis.KeySummary;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Rows;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Reads a collection's totals and measures a key's monotonicity on its index. */
@NullMarked
final class KeySummarizer {
    private static final double MONOTONIC_CORRELATION = 0.7;

    private KeySummarizer() {}

    static KeySummary summarize(
            SnapshotOpener opener, Catalog catalog, Namespace namespace, Optional<ShardKey> key, Operation operation) {
        if (catalog.find(namespace.database() + ".system.buckets." + namespace.collection())
                        .isPresent()
                || catalog.find(namespace)
                        .filter(ReadableCollection::isTimeSeries)
                        .isPresent()) {
            throw ErrorCode.ILLEGAL_OPERATION.because("Operation not supported for a timeseries collection");
        }
        try (SnapshotOpener.Opened opened = opener.open(operation, namespace)) {
            ReadableCollection collection = opened.collection()
                    .orElseThrow(
                            () -> ErrorCode.NAMESPACE_NOT_FOUND.because("The namespace %s does not exist", namespace));
            Totals totals = opened.snapshot().totals(collection);
            List<IndexEntry> indexes = key.map(wanted -> collection.indexes().stream()
                            .filter(index -> hasFields(index, wanted))
                            .toList())
                    .orElse(List.of());
            return new KeySummary(
                    collection.uuidValue(),
                    totals.owned(),
                    totals.ownedBytes(),
                    collection.ownership().map(_ -> totals.unowned()),
                    collection.collation().toDocument(),
                    indexes.stream()
                            .anyMatch(index -> index.isUnique()
                                    && index.definition().fields().size()
                                            == key.orElseThrow().size()),
                    key.filter(_ -> !indexes.isEmpty())
                            .map(wanted -> monotonicity(opened.snapshot(), collection, indexes, wanted, operation)));
        }
    }

    /** Returns whether an index starts with the key's fields, hashed or not, and has each document once. */
    private static boolean hasFields(IndexEntry index, ShardKey key) {
        IndexDefinition definition = index.definition();
        return index.isReady()
                && index.multikey() == 0
                && definition.isComplete()
                && definition.collation().isSimple()
                && definition.fields().stream()
                        .takeWhile(field -> field.isValue() || field.isHashed())
                        .limit(key.size())
                        .map(field -> field.path().text())
                        .toList()
                        .equals(key.fields());
    }

    private static BsonDocument monotonicity(
            Snapshot snapshot,
            ReadableCollection collection,
            List<IndexEntry> indexes,
            ShardKey key,
            Operation operation) {
        Optional<IndexEntry> ordered = indexes.stream()
                .filter(index -> index.definition().supports(key))
                .min(Comparator.comparingInt(
                        index -> index.definition().fields().size()));
        boolean onlyHashed = key.size() == 1 && key.hasHashed();
        if (collection.isClustered() || (ordered.isEmpty() && !onlyHashed)) {
            return new BsonDocument("type", new BsonString("unknown"));
        }
        // MongoDB defines the coefficient of a single hashed field as zero.
        double coefficient = onlyHashed ? 0 : correlation(snapshot, ordered.orElseThrow(), operation);
        return new BsonDocument("recordIdCorrelationCoefficient", new BsonDouble(Math.round(coefficient * 1e10) / 1e10))
                .append(
                        "type",
                        new BsonString(Math.abs(coefficient) >= MONOTONIC_CORRELATION ? "monotonic" : "not monotonic"));
    }

    /** Returns Pearson's correlation of index position and record ID, computed in one pass by Welford's method. */
    private static double correlation(Snapshot snapshot, IndexEntry index, Operation operation) {
        double count = 0;
        double meanId = 0;
        double idVariance = 0;
        double covariance = 0;
        try (Rows entries = snapshot.entries(index)) {
            if (!entries.last()) {
                return 0;
            }
            byte[] greatest = IndexStore.keyString(entries.key());
            if (!entries.first() || Arrays.equals(greatest, IndexStore.keyString(entries.key()))) {
                return 0;
            }
            do {
                operation.checkAlive();
                double id = (double) IndexStore.recordId(entries.key()).number();
                double deviation = id - meanId;
                count++;
                meanId += deviation / count;
                idVariance += deviation * (id - meanId);
                covariance += deviation * (count - 1) / 2;
            } while (entries.next());
        }
        return covariance / Math.sqrt(idVariance * count * (count * count - 1) / 12);
    }
}
