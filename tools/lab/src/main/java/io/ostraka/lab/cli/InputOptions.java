package io.ostraka.lab.cli;

import com.mongodb.ConnectionString;
import com.mongodb.MongoException;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.input.Diagnostics;
import io.ostraka.lab.input.FileSource;
import io.ostraka.lab.input.NamespaceSelector;
import io.ostraka.lab.input.QuerySampler;
import io.ostraka.lab.live.LiveSource;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.recipe.Recipe;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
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
            description = "Read from a running Ostraka or MongoDB. Nothing is written to it.")
    private @Nullable String uri;

    @Option(
            names = "--collection",
            paramLabel = "DB.NAME",
            description = "The collection. For files, it selects the queries from a log.")
    private @Nullable Namespace collection;

    @Option(
            names = "--documents",
            paramLabel = "FILE",
            description = "mongoexport JSON or mongodump BSON, optionally gzipped.")
    private @Nullable Path documents;

    @Option(
            names = "--queries",
            paramLabel = "FILE",
            arity = "1..*",
            description = "JSON logs, profiler entries, sampled queries or command documents.")
    private List<Path> queryFiles = new ArrayList<>();

    @Option(names = "--recipe", paramLabel = "NAME", description = "Use generated data: ${COMPLETION-CANDIDATES}.")
    private @Nullable Recipe recipe;

    @Option(names = "--sample", paramLabel = "N", description = "Documents to sample (default: ${DEFAULT-VALUE}).")
    private int sampleSize = 100_000;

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

    Optional<Recipe> recipe() {
        return Optional.ofNullable(recipe);
    }

    List<Path> files() {
        return Stream.concat(Stream.ofNullable(documents), queryFiles.stream()).toList();
    }

    /** Returns what is wrong with this combination of options. */
    Optional<String> problem() {
        if (Stream.<Object>of(uri, documents, recipe).filter(Objects::nonNull).count() != 1) {
            return Optional.of("specify exactly one of --uri, --documents and --recipe");
        }
        if (uri != null && collection == null) {
            return Optional.of("--uri needs --collection DB.NAME");
        }
        if (recipe != null && (collection != null || !queryFiles.isEmpty())) {
            return Optional.of("--recipe has its own collection and queries");
        }
        if (checkAll && documents == null) {
            return Optional.of("--check-all needs --documents");
        }
        if (uniqueIndexes.stream().anyMatch(BsonDocument::isEmpty)) {
            return Optional.of("--unique needs at least one field");
        }
        return sampleSize < 2 || sampleSize > MAX_SAMPLE
                ? Optional.of("--sample must be from 2 to " + MAX_SAMPLE)
                : Optional.empty();
    }

    Dataset load(ProgressBar progress) {
        Diagnostics diagnostics = new Diagnostics(progress::println);
        Dataset data;
        if (recipe != null) {
            data = recipe.generate(sampleSize, diagnostics);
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
                Optional.ofNullable(currentKey).or(found::currentKey));
        return new Dataset(
                declared, data.sample(), data.queries(), data.totalQueries(), data.skippedRecords(), data.notes());
    }

    private Dataset loadFiles(Path file, Diagnostics diagnostics, ProgressBar progress) {
        FileSource source = new FileSource(diagnostics, progress);
        NamespaceSelector selector = new NamespaceSelector(
                collection == null ? FileSource.guessNamespace(file) : collection, collection != null);
        QuerySampler queries = new QuerySampler(selector, diagnostics);
        queryFiles.forEach(log -> source.queries(log, queries));
        return diagnostics.dataset(
                source.metadata(file, selector.selected()), source.documents(file, sampleSize, checkAll), queries);
    }

    private Dataset loadLive(Namespace namespace, Diagnostics diagnostics, ProgressBar progress) {
        QuerySampler queries = new QuerySampler(new NamespaceSelector(namespace, true), diagnostics);
        queryFiles.forEach(log -> new FileSource(diagnostics, progress).queries(log, queries));
        try (LiveSource source = new LiveSource(connectionString(), namespace, diagnostics)) {
            CollectionInfo metadata = source.metadata();
            if (queryFiles.isEmpty()) {
                source.queries(queries);
            }
            return diagnostics.dataset(
                    metadata, source.documents(sampleSize, metadata.currentKey().isPresent(), progress), queries);
        } catch (MongoException e) {
            throw new LabException("cannot read " + namespace + ": " + e.getMessage(), e);
        }
    }

    /** Parses the URI here because the option parser's error would repeat it, including any password. */
    private ConnectionString connectionString() {
        try {
            return new ConnectionString(Objects.requireNonNull(uri));
        } catch (IllegalArgumentException e) {
            throw new LabException("--uri: " + e.getMessage(), e);
        }
    }
}
