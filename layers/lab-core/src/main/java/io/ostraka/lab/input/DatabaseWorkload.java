package io.ostraka.lab.input;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Join;
import io.ostraka.lab.model.Query;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.TransactionShape;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Samples the queries of all collections of a database in one pass over a log. */
@NullMarked
public final class DatabaseWorkload {
    private static final int MAX_QUERIES_PER_COLLECTION = 5_000;

    private final String database;
    private final Map<String, CollectionWorkload> workloads = new TreeMap<>();
    private final Map<String, RawDocument> defaultCollations = new TreeMap<>();
    private final LogReader reader = new LogReader(this::accept);
    private final TransactionCollector transactions = new TransactionCollector();
    private final Set<Join> sampledJoins = new HashSet<>();
    private final Timeline timeline = new Timeline();
    private long ignored;

    public DatabaseWorkload(String database, List<CollectionInfo> collections) {
        this.database = database;
        for (CollectionInfo collection : collections) {
            String name = collection.namespace().collection();
            collection.collation().ifPresent(collation -> defaultCollations.put(name, collation));
            workloads.put(
                    name,
                    new CollectionWorkload(MAX_QUERIES_PER_COLLECTION, QuerySampler.MAX_BYTES / collections.size()));
        }
    }

    public LogReader reader() {
        return reader;
    }

    private void accept(LogReader.Statement statement) {
        CollectionWorkload workload = workloads.get(statement.collection());
        if (workload == null
                || (!statement.database().isEmpty() && !statement.database().equals(database))) {
            ignored++;
            return;
        }
        transactions.add(statement);
        if (!statement.repeated()) {
            long operations = workload.add(statement);
            statement.millis().ifPresent(millis -> timeline.add(millis, operations));
            for (JoinParser.ForeignRead read : JoinParser.parse(statement, reader.views(), defaultCollations)) {
                if (workloads.containsKey(read.collection())) {
                    workloads.get(read.collection()).add(read, statement.sampleWeight());
                    read.query().join().filter(_ -> statement.isSampledJoin()).ifPresent(sampledJoins::add);
                }
            }
        }
    }

    public void noteLimits(Diagnostics diagnostics) {
        CollectionWorkload.noteBias(workloads.values(), reader, diagnostics);
        if (ignored > 0) {
            diagnostics.note(
                    "Operations ignored because they use other databases, or collections or views that are not in the input: "
                            + Formats.count(ignored) + ".");
        }
    }

    /** Warns if the log has no operations of the database, or if one burst makes up most of them. */
    public Optional<String> warning() {
        return timeline.burstWarning()
                .or(() -> reader.unusedWarning(
                        workloads.keySet().stream().mapToLong(this::operations).sum(), database));
    }

    public Map<TransactionShape, Long> transactions() {
        return transactions.shapes(database);
    }

    public boolean hasPartialTransactions() {
        return reader.hasPartialTransactions();
    }

    /** Returns the number of queries and inserted documents. */
    public long operations(String collection) {
        return of(collection).total() + of(collection).inserts();
    }

    /** Estimates how often each join reads a collection. Omits sampled joins, which do not show where they can run. */
    public Map<Join, Double> joins(String collection) {
        List<Query> queries = of(collection).queries();
        Map<Join, Double> counts = new LinkedHashMap<>();
        queries.forEach(query -> query.join()
                .filter(join -> !sampledJoins.contains(join))
                .ifPresent(join -> counts.merge(join, (double) of(collection).total() / queries.size(), Double::sum)));
        return counts;
    }

    public Dataset dataset(CollectionInfo collection, Sample sample) {
        CollectionWorkload workload = of(collection.namespace().collection());
        return new Dataset(
                collection,
                sample,
                workload.queries(),
                workload.rareMultiUpdates(),
                workload.total(),
                workload.inserts(),
                reader.indirectUses(collection.namespace(), workload),
                Map.of(),
                0,
                List.of(),
                workload.burstWarning().filter(_ -> timeline.burstWarning().isEmpty()).stream()
                        .toList());
    }

    private CollectionWorkload of(String collection) {
        return Objects.requireNonNull(workloads.get(collection));
    }
}
