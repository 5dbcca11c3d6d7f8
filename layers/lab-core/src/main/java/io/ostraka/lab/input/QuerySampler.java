package io.ostraka.lab.input;

import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.TransactionShape;
import java.util.List;
import java.util.Map;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Selects one collection's queries, joins and transactions from a log that may cover many. */
@NullMarked
public final class QuerySampler {
    private static final int MAX_QUERIES = 50_000;
    static final long MAX_BYTES = 24L << 20;

    private final NamespaceSelector selector;
    private final Diagnostics diagnostics;
    private final LogReader reader = new LogReader(this::accept);
    private final TransactionCollector transactions = new TransactionCollector();
    private CollectionWorkload workload = new CollectionWorkload(MAX_QUERIES, MAX_BYTES);
    private long otherCollections;

    public QuerySampler(NamespaceSelector selector, Diagnostics diagnostics) {
        this.selector = selector;
        this.diagnostics = diagnostics;
    }

    public LogReader reader() {
        return reader;
    }

    public void add(BsonDocument record) {
        reader.add(record);
    }

    private void accept(LogReader.Statement statement) {
        transactions.add(statement);
        if (statement.repeated()) {
            return;
        }
        if (statement.isInsert()) {
            if (selector.isChosen(statement.database(), statement.collection())
                    && selects(statement.database(), statement.collection())) {
                workload.add(statement);
            }
            return;
        }
        boolean used = !statement.isSampledJoin() && selects(statement.database(), statement.collection());
        if (used) {
            workload.add(statement);
        }
        for (JoinParser.ForeignRead read : JoinParser.parse(statement, reader.views(), Map.of())) {
            if (selector.isChosen(statement.database(), read.collection())
                    && selects(statement.database(), read.collection())) {
                workload.add(read, statement.sampleWeight());
                used = true;
            }
        }
        otherCollections += used ? 0 : 1;
    }

    private boolean selects(String database, String collection) {
        NamespaceSelector.Decision decision = selector.offer(database, collection);
        if (decision == NamespaceSelector.Decision.RESTART) {
            otherCollections += workload.total();
            workload = new CollectionWorkload(MAX_QUERIES, MAX_BYTES);
        }
        return decision != NamespaceSelector.Decision.IGNORE;
    }

    /** Combines the queries with the documents and with the notes about both. */
    Dataset finish(CollectionInfo collection, Sample sample) {
        CollectionWorkload.noteBias(List.of(workload), reader, diagnostics);
        if (otherCollections > 0) {
            diagnostics.note(
                    "Queries ignored because they use other collections: " + Formats.count(otherCollections) + ".");
        }
        Map<TransactionShape, Long> own =
                transactions.shapes(collection.namespace().database());
        own.keySet()
                .removeIf(shape ->
                        !shape.collections().contains(collection.namespace().collection()));
        return new Dataset(
                collection,
                sample,
                workload.queries(),
                workload.rareMultiUpdates(),
                workload.total(),
                workload.inserts(),
                reader.indirectUses(collection.namespace(), workload),
                own,
                diagnostics.skipped(),
                diagnostics.notes(),
                workload
                        .burstWarning()
                        .or(() -> reader.unusedWarning(
                                workload.total() + workload.inserts(),
                                collection.namespace().toString()))
                        .stream()
                        .toList());
    }
}
