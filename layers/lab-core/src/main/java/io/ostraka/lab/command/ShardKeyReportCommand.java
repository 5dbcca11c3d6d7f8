package io.ostraka.lab.command;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Dispatcher;
import io.ostraka.command.dispatch.LocalConnection;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.input.Diagnostics;
import io.ostraka.lab.input.DocumentSampler;
import io.ostraka.lab.input.NamespaceSelector;
import io.ostraka.lab.input.QuerySampler;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.Scenario;
import io.ostraka.lab.report.JsonReport;
import io.ostraka.sharding.config.services.ShardingSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Implements {@code shardKeyReport}. It reads through ordinary commands, with the caller's privileges. */
@NullMarked
public final class ShardKeyReportCommand extends DeclaredCommand<Namespace> {
    private static final int MAX_DOCUMENTS = 10_000;
    private static final int MAX_QUERIES = 10_000;
    private static final long MAX_BYTES = 16 << 20;
    private static final long MIN_PROJECTED_BYTES = 100L << 30;
    private static final long TIMEOUT_MILLIS = 120_000;

    private final Supplier<Dispatcher> dispatcher;
    private final Semaphore running = new Semaphore(1);

    public ShardKeyReportCommand(Supplier<Dispatcher> dispatcher) {
        super(DiagnosticSpecs.SHARD_KEY_REPORT.withParser(fields -> Namespace.parse(fields.ownString())));
        this.dispatcher = dispatcher;
    }

    @Override
    public RawDocument run(Namespace namespace, Operation operation) {
        if (!running.tryAcquire()) {
            throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "Another shardKeyReport is running on this router. Retry when it has finished.");
        }
        try {
            Reader reader = new Reader(
                    new LocalConnection(dispatcher.get(), operation.client()),
                    namespace,
                    operation.task(name(), operation.deadline().atMost(TIMEOUT_MILLIS)));
            return RawDocument.of(BsonDocument.parse(JsonReport.render(reader.analyze(), List.of())));
        } catch (LabException e) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Cannot analyze '%s': %s", namespace, String.valueOf(e.getMessage()));
        } finally {
            running.release();
        }
    }

    private record Reader(LocalConnection connection, Namespace namespace, Operation operation) {
        Analysis analyze() {
            Diagnostics diagnostics = new Diagnostics(_ -> {});
            Dataset data = diagnostics.dataset(metadata(), documents(), queries(diagnostics));
            int shards =
                    Math.max(2, all("config", new Document("find", "shards")).size());
            Scenario scenario = new Scenario(
                    shards,
                    Math.max(MIN_PROJECTED_BYTES, data.sample().collectionBytes()),
                    ShardingSettings.DEFAULT_CHUNK_BYTES,
                    Optional.empty(),
                    Product.OSTRAKA);
            return Analysis.run(
                    data,
                    scenario,
                    new Analysis.Options(List.of(), true, Optional.empty(), 1),
                    (_, _, _) -> operation.checkAlive());
        }

        private CollectionInfo metadata() {
            List<BsonDocument> indexes = all(namespace.database(), new Document("listIndexes", namespace.collection()));
            BsonDocument options = all(
                            namespace.database(),
                            new Document("listCollections", 1)
                                    .append("filter", new Document("name", namespace.collection())))
                    .stream()
                    .map(listed -> listed.getDocument("options"))
                    .findFirst()
                    .orElseGet(BsonDocument::new);
            Optional<ShardKey> key = all(
                            "config",
                            new Document("find", "collections")
                                    .append(
                                            "filter",
                                            new Document("_id", namespace.toString())
                                                    .append("unsplittable", new Document("$ne", true))))
                    .stream()
                    .map(stored -> ShardKey.parse(stored.getDocument("key")))
                    .findFirst();
            return new CollectionInfo(namespace, indexes, options, key);
        }

        private Sample documents() {
            BsonDocument stats =
                    connection.run(namespace.database(), new Document("collStats", namespace.collection()));
            int size = Math.clamp(
                    MAX_BYTES
                            / Math.max(
                                    1,
                                    stats.getNumber("avgObjSize", new BsonInt32(1))
                                            .longValue()),
                    2,
                    MAX_DOCUMENTS);
            DocumentSampler sampler = new DocumentSampler(size);
            scan(
                    namespace.database(),
                    aggregate(namespace.collection(), new Document("$sample", new Document("size", size))),
                    document -> sampler.add(RawDocument.of(document)));
            return sampler.finish(
                    namespace.toString(),
                    Math.max(sampler.seen(), stats.getNumber("count").longValue()),
                    false);
        }

        private QuerySampler queries(Diagnostics diagnostics) {
            QuerySampler sampler = new QuerySampler(new NamespaceSelector(namespace, true), diagnostics);
            scan(
                    "admin",
                    aggregate(
                            1,
                            new Document("$listSampledQueries", new Document("namespace", namespace.toString())),
                            new Document("$limit", MAX_QUERIES)),
                    query -> diagnostics.attempt(() -> "$listSampledQueries", () -> sampler.add(query)));
            return sampler;
        }

        private static Document aggregate(Object source, Document... stages) {
            return new Document("aggregate", source)
                    .append("pipeline", List.of(stages))
                    .append("cursor", new Document());
        }

        private List<BsonDocument> all(String database, Document command) {
            List<BsonDocument> documents = new ArrayList<>();
            scan(database, command, documents::add);
            return documents;
        }

        private void scan(String database, Document command, Consumer<BsonDocument> consumer) {
            AtomicLong bytes = new AtomicLong();
            connection.scan(
                    database,
                    command.append("maxTimeMS", Math.max(1, operation.deadline().nanosLeft() / 1_000_000)),
                    document -> {
                        operation.checkAlive();
                        consumer.accept(document);
                        return bytes.addAndGet(RawDocument.of(document).size()) < MAX_BYTES;
                    });
        }
    }
}
