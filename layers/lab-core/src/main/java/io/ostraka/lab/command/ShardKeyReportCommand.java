package io.ostraka.lab.command;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Dispatcher;
import io.ostraka.command.dispatch.LocalConnection;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.IdHash;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Clock;
import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.input.ColocatedCollections;
import io.ostraka.lab.input.Diagnostics;
import io.ostraka.lab.input.DocumentSampler;
import io.ostraka.lab.input.MultikeyIndexes;
import io.ostraka.lab.input.NamespaceSelector;
import io.ostraka.lab.input.QuerySampler;
import io.ostraka.lab.input.Views;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.Scenario;
import io.ostraka.lab.report.JsonReport;
import io.ostraka.router.monitor.KeyRemedies;
import io.ostraka.sharding.config.services.ShardingSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.bson.BsonBoolean;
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
    private final KeyRemedies remedies;
    private final AtomicReference<CompletableFuture<?>> running =
            new AtomicReference<>(CompletableFuture.completedFuture(null));

    public ShardKeyReportCommand(Supplier<Dispatcher> dispatcher, KeyRemedies remedies) {
        super(DiagnosticSpecs.SHARD_KEY_REPORT.withParser(fields -> Namespace.parse(fields.ownString())));
        this.dispatcher = dispatcher;
        this.remedies = remedies;
    }

    @Override
    public RawDocument run(Namespace namespace, Operation operation) {
        Operation limited = operation.task(name(), operation.deadline().atMost(TIMEOUT_MILLIS));
        try {
            return report(namespace, operation, limited);
        } catch (CommandException error) {
            if (error.code() == ErrorCode.MAX_TIME_MS_EXPIRED
                    && !limited.deadline().equals(operation.deadline())) {
                throw ErrorCode.MAX_TIME_MS_EXPIRED.because(
                        "The shard key report of '%s' did not finish within %d seconds. Retry, or use ostraka lab.",
                        namespace, TIMEOUT_MILLIS / 1_000);
            }
            throw error;
        }
    }

    private RawDocument report(Namespace namespace, Operation operation, Operation limited) {
        CompletableFuture<RawDocument> report = new CompletableFuture<>();
        awaitTurn(report, limited);
        try {
            Reader reader = new Reader(new LocalConnection(dispatcher.get(), operation.client()), namespace, limited);
            Dataset data = reader.dataset();
            Scenario scenario = reader.scenario(data);
            // The system preempts a platform thread, whereas a virtual one would hold a carrier that requests need.
            var _ = report.completeAsync(
                    () -> analyze(data, scenario, limited), Async.platformExecutor("shard-key-report"));
        } catch (RuntimeException | Error e) {
            report.completeExceptionally(
                    e instanceof LabException
                            ? ErrorCode.ILLEGAL_OPERATION.because(
                                    "Cannot analyze '%s': %s", namespace, String.valueOf(e.getMessage()))
                            : e);
        }
        return limited.await(report);
    }

    /** Runs one report at a time, which bounds their memory and CPU use. */
    private void awaitTurn(CompletableFuture<?> report, Operation operation) {
        while (true) {
            CompletableFuture<?> previous = Objects.requireNonNull(running.get());
            if (operation.waitFor(previous, operation.deadline().nanosLeft())
                    && running.compareAndSet(previous, report)) {
                return;
            }
        }
    }

    /** Pauses after each key for as long as it took, so that the analysis uses at most half of one core. */
    private RawDocument analyze(Dataset data, Scenario scenario, Operation operation) {
        Clock clock = operation.deadline().clock();
        AtomicLong resumed = new AtomicLong(clock.nanos());
        Analysis analysis =
                Analysis.run(data, scenario, new Analysis.Options(List.of(), true, Optional.empty(), 1), (_, _, _) -> {
                    operation.checkNotCanceled();
                    clock.pause(clock.nanos() - resumed.get());
                    resumed.set(clock.nanos());
                });
        BsonDocument report = BsonDocument.parse(JsonReport.render(analysis, List.of()));
        data.collection()
                .currentKey()
                .ifPresent(key -> remedies.remember(
                        operation.client().user(), data.collection().namespace(), key, report));
        return RawDocument.of(report);
    }

    private record Reader(LocalConnection connection, Namespace namespace, Operation operation) {
        Dataset dataset() {
            Diagnostics diagnostics = new Diagnostics(_ -> {});
            CollectionInfo info = metadata();
            return diagnostics.dataset(info, documents(info, diagnostics), queries(diagnostics));
        }

        Scenario scenario(Dataset data) {
            int shards =
                    Math.max(2, all("config", new Document("find", "shards")).size());
            return new Scenario(
                    shards,
                    shards,
                    Math.max(MIN_PROJECTED_BYTES, data.sample().collectionBytes()),
                    ShardingSettings.DEFAULT_CHUNK_BYTES,
                    Optional.empty(),
                    Product.OSTRAKA);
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
            Optional<BsonDocument> sharded = all(
                            "config",
                            new Document("find", "collections")
                                    .append(
                                            "filter",
                                            new Document("_id", namespace.toString())
                                                    .append("unsplittable", new Document("$ne", true))))
                    .stream()
                    .findFirst();
            Optional<ShardKey> key = sharded.map(stored -> ShardKey.parse(stored.getDocument("key")));
            boolean allowsRepeatedIds = sharded.isPresent()
                    && BsonBoolean.FALSE.equals(sharded.get().get(IdHash.OPTION));
            List<String> colocated = ColocatedCollections.of(
                    namespace, filter -> all("config", new Document("find", "collections").append("filter", filter)));
            Document names = new Document("$in", colocated.isEmpty() ? List.of(namespace.toString()) : colocated);
            List<BsonDocument> zones = all(
                    "config",
                    new Document("find", "tags")
                            .append("filter", new Document("ns", names))
                            .append("limit", 1));
            return new CollectionInfo(namespace, indexes, options, key, !zones.isEmpty(), colocated, allowsRepeatedIds);
        }

        private Sample documents(CollectionInfo info, Diagnostics diagnostics) {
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
            MultikeyIndexes.check(command -> connection.run(namespace.database(), command), info, sampler, diagnostics);
            return sampler.finish(
                    namespace.toString(),
                    Math.max(sampler.seen(), stats.getNumber("count").longValue()),
                    false);
        }

        private QuerySampler queries(Diagnostics diagnostics) {
            QuerySampler sampler = new QuerySampler(new NamespaceSelector(namespace, true), diagnostics);
            sampler.reader()
                    .useViews(Views.of(all(
                            namespace.database(),
                            new Document("listCollections", 1).append("filter", new Document("type", "view")))));
            scan(
                    "admin",
                    aggregate(
                            1,
                            new Document("$listSampledQueries", new Document("namespace", namespace.toString())),
                            new Document("$sample", new Document("size", MAX_QUERIES))),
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
                    command.append("comment", Operation.ANALYSIS_COMMENT)
                            .append(
                                    "maxTimeMS",
                                    Math.max(1, operation.deadline().nanosLeft() / 1_000_000)),
                    document -> {
                        operation.checkAlive();
                        consumer.accept(document);
                        return bytes.addAndGet(RawDocument.of(document).size()) < MAX_BYTES;
                    });
        }
    }
}
