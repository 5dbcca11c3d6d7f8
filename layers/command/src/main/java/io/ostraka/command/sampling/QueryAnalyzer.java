package io.ostraka.command.sampling;

import io.ostraka.command.dispatch.CommandObserver;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Samples the queries that clients send to this process, and hands them to a sink once a second. Thread-safe. */
@NullMarked
public final class QueryAnalyzer implements CommandObserver {
    /** Finds the filter by which a pipeline is routed, given the names of its {@code let} variables. */
    @FunctionalInterface
    public interface PipelineFilter {
        BsonDocument of(List<RawDocument> pipeline, Set<String> variables);
    }

    private static final Logger LOG = LoggerFactory.getLogger(QueryAnalyzer.class);
    private static final Set<String> READS = Set.of("find", "aggregate", "count", "distinct");
    private static final Set<String> WRITES = Set.of("update", "delete", "findAndModify", "bulkWrite");
    private static final Set<String> METADATA_STAGES =
            Set.of("$changeStream", "$collStats", "$indexStats", "$planCacheStats");
    private static final long FLUSH_TIMEOUT_MILLIS = 10_000;

    private final PipelineFilter pipelineFilter;
    private final Supplier<AnalyzerSettings> settings;
    private final BiFunction<SampleBatch, Operation, RawDocument> sink;
    private final Clock clock;
    private final long id;
    private final Map<String, SampleWindow> windows = new ConcurrentHashMap<>();
    private final LongAdder storedReads = new LongAdder();
    private final LongAdder storedWrites = new LongAdder();
    private volatile AnalyzerSettings lastSettings = AnalyzerSettings.NONE;

    /**
     * Creates an analyzer.
     *
     * @param sink sends a batch's command to the primary that stores samples, and returns the reply
     * @param id distinguishes this process from the deployment's others
     */
    public QueryAnalyzer(
            PipelineFilter pipelineFilter,
            Supplier<AnalyzerSettings> settings,
            BiFunction<SampleBatch, Operation, RawDocument> sink,
            Clock clock,
            long id) {
        this.pipelineFilter = pipelineFilter;
        this.settings = settings;
        this.sink = sink;
        this.clock = clock;
        this.id = id;
    }

    @Override
    public void succeeded(String command, String namespace, Fields fields) {
        if (!READS.contains(command) && !WRITES.contains(command) && !command.equals("configureQueryAnalyzer")) {
            return;
        }
        AnalyzerSettings current = settings.get();
        if (current.collections().isEmpty()) {
            return;
        }
        if (!current.equals(lastSettings)) {
            lastSettings = current;
        }
        if (command.equals("bulkWrite")) {
            sampleBulkWrite(current, fields);
            return;
        }
        if (command.equals("aggregate")) {
            if (!readsDocuments(fields)) {
                return;
            }
            sampleJoins(current, namespace, fields);
        }
        SampleWindow window = window(current, namespace);
        if (window == null) {
            return;
        }
        switch (command) {
            case "update", "delete" ->
                fields.requiredDocuments(command + "s")
                        .forEach(statement ->
                                window.offer(command, () -> SampledCommands.statement(command, statement, fields)));
            case "findAndModify" -> window.offer(command, () -> SampledCommands.findAndModify(fields));
            default -> window.offer(command, () -> SampledCommands.read(command, fields, pipelineFilter));
        }
    }

    private static boolean readsDocuments(Fields aggregate) {
        return !aggregate.bool("explain", false)
                && aggregate.requiredDocuments("pipeline").stream()
                        .limit(1)
                        .noneMatch(stage -> METADATA_STAGES.contains(stage.firstName()));
    }

    private void sampleJoins(AnalyzerSettings current, String namespace, Fields fields) {
        int nameStart = namespace.indexOf('.') + 1;
        SampledJoins joins = new SampledJoins(
                pipelineFilter, SampledCommands.document(fields, "collation"), (collection, sample) -> {
                    SampleWindow window = window(current, namespace.substring(0, nameStart) + collection);
                    if (window != null) {
                        window.offer("aggregate", sample);
                    }
                });
        joins.offer(namespace.substring(nameStart), fields.requiredDocuments("pipeline"));
    }

    private void sampleBulkWrite(AnalyzerSettings current, Fields fields) {
        List<RawDocument> namespaces = fields.requiredDocuments("nsInfo");
        for (RawDocument operation : fields.requiredDocuments("ops")) {
            String kind = operation.firstName();
            if ("update".equals(kind) || "delete".equals(kind)) {
                RawDocument info = namespaces.get(operation.get(kind).asNumber().intValue());
                SampleWindow window = window(current, info.get("ns").asString().getValue());
                if (window != null) {
                    window.offer("bulkWrite", () -> SampledCommands.bulkOperation(operation, info, fields));
                }
            }
        }
    }

    private @Nullable SampleWindow window(AnalyzerSettings current, String namespace) {
        AnalyzerSettings.Entry entry = current.collections().get(namespace);
        if (entry == null || !entry.active()) {
            return null;
        }
        SampleWindow window = windows.get(namespace);
        if (window != null && window.settings().equals(entry)) {
            return window;
        }
        return windows.compute(
                namespace,
                (_, old) -> old != null && old.settings().equals(entry)
                        ? old
                        : new SampleWindow(entry, id + entry.startMillis()));
    }

    /** Starts sending the pending samples once a second. */
    public void start(TaskScope tasks) {
        tasks.task("query-analyzer")
                .interruptible()
                .every(
                        Duration.ofSeconds(1),
                        _ -> windows.forEach((namespace, window) -> {
                            if (!window.settings()
                                    .equals(lastSettings.collections().get(namespace))) {
                                windows.remove(namespace, window);
                            }
                            send(window.drain(id));
                        }));
    }

    private void send(SampleBatch batch) {
        if (batch.samples().isEmpty()) {
            return;
        }
        try {
            RawDocument reply = sink.apply(
                    batch, Operation.ofProcess(SampleBatch.COMMAND, "admin", Deadline.in(clock, FLUSH_TIMEOUT_MILLIS)));
            for (RawDocument sample :
                    batch.samples().subList(0, reply.get("n").asNumber().intValue())) {
                (READS.contains(sample.get("cmdName").asString().getValue()) ? storedReads : storedWrites).increment();
            }
        } catch (CommandException e) {
            LOG.debug("Dropped {} query samples of {}", batch.samples().size(), batch.namespace(), e);
        }
    }

    /** Returns {@code serverStatus.queryAnalyzers}. It uses the settings last seen, so that it never blocks. */
    public BsonDocument status() {
        var entries = lastSettings.collections().values();
        return new BsonDocument(
                        "activeCollections",
                        new BsonInt64(entries.stream()
                                .filter(AnalyzerSettings.Entry::active)
                                .count()))
                .append("totalCollections", new BsonInt64(entries.size()))
                .append("totalSampledReadsCount", new BsonInt64(storedReads.sum()))
                .append("totalSampledWritesCount", new BsonInt64(storedWrites.sum()));
    }
}
