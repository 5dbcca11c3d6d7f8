package io.ostraka.lab.cli;

import com.mongodb.ConnectionString;
import com.mongodb.MongoCommandException;
import com.mongodb.MongoException;
import com.mongodb.MongoSecurityException;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.file.DumpDirectory;
import io.ostraka.lab.file.FileSource;
import io.ostraka.lab.input.DatabaseSample;
import io.ostraka.lab.input.Diagnostics;
import io.ostraka.lab.input.DocumentSampler;
import io.ostraka.lab.input.LogReader;
import io.ostraka.lab.input.NamespaceSelector;
import io.ostraka.lab.input.QuerySampler;
import io.ostraka.lab.live.LiveSource;
import io.ostraka.lab.live.RecentInserts;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.TimeSpan;
import io.ostraka.lab.recipe.Recipe;
import io.ostraka.wire.tls.ClientUri;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select the input, and the loading of it. */
@NullMarked
final class InputOptions {
    private static final int MAX_SAMPLE = 1_000_000;

    @Option(
            names = "--uri",
            paramLabel = "URI",
            description =
                    "Read from a running Ostraka or MongoDB. Nothing is written to it. @FILE reads the URI from a file.")
    private @Nullable String uri;

    @Option(
            names = "--collection",
            paramLabel = "DB.NAME",
            description = "The collection. For files, it selects the queries from a log.")
    private @Nullable Namespace collection;

    @Option(names = "--database", paramLabel = "NAME", description = "Plan all collections of this database together.")
    private @Nullable String database;

    @Option(
            names = {"--documents", "--dump"},
            paramLabel = "PATH",
            description =
                    "mongoexport JSON or CSV, or mongodump BSON, optionally gzipped. With --database, a directory of them.")
    private @Nullable Path documents;

    @Option(
            names = "--queries",
            paramLabel = "FILE",
            arity = "1..*",
            description = "JSON logs, profiler entries, sampled queries or command documents.")
    private List<Path> queryFiles = new ArrayList<>();

    @Option(
            names = "--exclude",
            paramLabel = "FROM/TO",
            description = "Ignore the log or profiler entries between two ISO times, such as an import. Repeatable.")
    private List<TimeSpan> excluded = new ArrayList<>();

    @Option(names = "--recipe", paramLabel = "NAME", description = "Use generated data: ${COMPLETION-CANDIDATES}.")
    private @Nullable Recipe recipe;

    @Option(
            names = "--sample",
            paramLabel = "N",
            description = "Documents to sample (default: 100000, or 20000 per collection of a database).")
    private @Nullable Integer sample;

    @Option(
            names = "--check-all",
            description = "Parse every document of a large file, not only the first 256 MB and the sample.")
    private boolean checkAll;

    @Option(
            names = "--unique",
            paramLabel = "PATTERN",
            description = "A unique index, such as '{email: 1}'. Repeatable.")
    private List<BsonDocument> uniqueIndexes = new ArrayList<>();

    @Option(
            names = "--current-key",
            paramLabel = "PATTERN",
            description = "The shard key in use, if the input does not show it.")
    private @Nullable ShardKey currentKey;

    private Optional<Integer> liveShards = Optional.empty();
    private Product product = Product.OSTRAKA;

    /** Returns the size of the cluster that the input was loaded from. */
    Optional<Integer> liveShards() {
        return liveShards;
    }

    /** Returns the product that the input was loaded from, or Ostraka for files. */
    Product product() {
        return product;
    }

    boolean isDatabase() {
        return database != null;
    }

    private int sampleSize() {
        return Objects.requireNonNullElse(sample, isDatabase() ? 20_000 : 100_000);
    }

    Optional<Recipe> recipe() {
        return Optional.ofNullable(recipe);
    }

    List<Path> files() {
        return Stream.concat(
                        database != null && documents != null
                                ? DumpDirectory.files(documents, database).stream()
                                        .filter(file -> !file.toString().matches(".*\\.(js|html)"))
                                : Stream.ofNullable(documents),
                        queryFiles.stream())
                .toList();
    }

    /** Returns what is wrong with this combination of options. */
    Optional<String> problem() {
        if (Stream.<Object>of(uri, documents, recipe).filter(Objects::nonNull).count() != 1) {
            return Optional.of("specify exactly one of --uri, --documents and --recipe");
        }
        if (uri != null && collection == null && database == null) {
            return Optional.of("--uri needs --collection DB.NAME or --database NAME");
        }
        if (database != null
                && (collection != null || recipe != null || currentKey != null || !uniqueIndexes.isEmpty())) {
            return Optional.of(
                    "--collection, --recipe, --current-key and --unique describe one collection and exclude --database");
        }
        if (database != null && !database.matches("[^\\s/\\\\.\"$]{1,63}")) {
            return Optional.of("--database is not a valid database name");
        }
        if (recipe != null && (collection != null || !queryFiles.isEmpty() || !excluded.isEmpty())) {
            return Optional.of("--recipe has its own collection and queries");
        }
        if (checkAll && documents == null) {
            return Optional.of("--check-all needs --documents");
        }
        if (uniqueIndexes.stream().anyMatch(BsonDocument::isEmpty)) {
            return Optional.of("--unique needs at least one field");
        }
        return sampleSize() < 2 || sampleSize() > MAX_SAMPLE
                ? Optional.of("--sample must be from 2 to " + MAX_SAMPLE)
                : Optional.empty();
    }

    Dataset load(ProgressBar progress) {
        Diagnostics diagnostics = new Diagnostics(progress::println);
        Dataset data;
        if (recipe != null) {
            data = recipe.generate(sampleSize(), diagnostics);
        } else if (documents != null) {
            data = loadFiles(documents, diagnostics, progress);
        } else {
            data = loadLive(Objects.requireNonNull(collection), diagnostics, progress);
        }
        CollectionInfo found = data.collection();
        List<BsonDocument> indexes = new ArrayList<>(found.indexes());
        uniqueIndexes.forEach(
                pattern -> indexes.add(new BsonDocument("key", pattern).append("unique", BsonBoolean.TRUE)));
        CollectionInfo declared = new CollectionInfo(
                found.namespace(),
                indexes,
                found.options(),
                Optional.ofNullable(currentKey).or(found::currentKey),
                found.hasZones(),
                found.colocated(),
                found.allowsRepeatedIds());
        return data.withCollection(declared);
    }

    private Dataset loadFiles(Path file, Diagnostics diagnostics, ProgressBar progress) {
        FileSource source = new FileSource(diagnostics, progress);
        NamespaceSelector selector = new NamespaceSelector(
                collection == null ? FileSource.guessNamespace(file) : collection, collection != null);
        QuerySampler queries = new QuerySampler(selector, diagnostics);
        queries.reader().useViews(DumpDirectory.viewsBeside(file, source));
        queries.reader().exclude(excluded);
        queryFiles.forEach(log -> source.queries(log, queries.reader()));
        DocumentSampler sampler = new DocumentSampler(sampleSize());
        return diagnostics.dataset(
                source.metadata(file, selector.selected()),
                source.documents(file, sampler, checkAll).orElseThrow(() -> sampler.tooFew(file.toString())),
                queries);
    }

    private Dataset loadLive(Namespace namespace, Diagnostics diagnostics, ProgressBar progress) {
        return connected(namespace.database(), diagnostics, source -> {
            CollectionInfo metadata = source.metadata(namespace);
            QuerySampler queries = new QuerySampler(new NamespaceSelector(namespace, true), diagnostics);
            readQueries(source, List.of(metadata), queries.reader(), new FileSource(diagnostics, progress));
            DocumentSampler sampler = new DocumentSampler(sampleSize());
            Sample found = liveReader(source, List.of(metadata), progress)
                    .read(metadata, sampler)
                    .orElseThrow(() -> sampler.tooFew(namespace.toString()));
            return diagnostics.dataset(metadata, found, queries);
        });
    }

    DatabaseSample loadDatabase(ProgressBar progress) {
        String name = Objects.requireNonNull(database);
        Diagnostics diagnostics = new Diagnostics(progress::println);
        if (documents != null) {
            return DumpDirectory.read(
                    documents, name, queryFiles, excluded, sampleSize(), checkAll, diagnostics, progress);
        }
        return connected(name, diagnostics, source -> {
            List<CollectionInfo> collections = source.collections();
            return DatabaseSample.read(
                    name,
                    collections,
                    Map.of(),
                    reader -> readQueries(source, collections, reader, new FileSource(diagnostics, progress)),
                    liveReader(source, collections, progress),
                    sampleSize(),
                    diagnostics);
        });
    }

    private void readQueries(LiveSource source, List<CollectionInfo> collections, LogReader reader, FileSource files) {
        reader.useViews(source.views());
        reader.exclude(excluded);
        queryFiles.forEach(log -> files.queries(log, reader));
        if (queryFiles.isEmpty()) {
            source.queries(collections, reader);
        }
    }

    private static DatabaseSample.DocumentReader liveReader(
            LiveSource source, List<CollectionInfo> collections, ProgressBar progress) {
        RecentInserts recent = source.recentInserts(collections);
        return (info, sampler) -> source.documents(info, sampler, progress)
                .map(found -> recent.addTo(found, info.namespace().collection()));
    }

    private <T> T connected(String name, Diagnostics diagnostics, Function<LiveSource, T> load) {
        try (LiveSource source = connect(name, diagnostics)) {
            product = source.product();
            liveShards = source.shards();
            return load.apply(source);
        } catch (MongoSecurityException e) {
            // The driver's own message names only the credential.
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            throw new LabException(
                    "cannot log in: "
                            + (cause instanceof MongoCommandException reply
                                    ? reply.getErrorMessage()
                                    : cause.getMessage()),
                    e);
        } catch (MongoException e) {
            throw new LabException(
                    "cannot read " + (collection == null ? name : collection) + ": " + e.getMessage(), e);
        }
    }

    /** Parses the URI here because the option parser's error would repeat it, including any password. */
    private LiveSource connect(String name, Diagnostics diagnostics) {
        try {
            ClientUri parsed = ClientUri.read(Objects.requireNonNull(uri));
            return new LiveSource(new ConnectionString(parsed.forDriver()), parsed.tls(), name, diagnostics);
        } catch (IOException | GeneralSecurityException e) {
            throw new LabException("--uri: cannot read the URI file or the TLS files: " + e, e);
        } catch (IllegalArgumentException e) {
            throw new LabException("--uri: " + e.getMessage(), e);
        }
    }
}
