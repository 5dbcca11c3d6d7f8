package io.ostraka.lab.file;

import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.Namespace;
import io.ostraka.lab.input.Diagnostics;
import io.ostraka.lab.input.DocumentSampler;
import io.ostraka.lab.input.LogReader;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.ProgressListener;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.SampledDocument;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Reads exports, dumps and query logs. */
@NullMarked
public final class FileSource {
    /** Beyond this much input, only the sampled documents are parsed. */
    private static final long FULLY_PARSED_BYTES = 256L << 20;

    static final String HOLDS_BUCKETS = "holds time series buckets; use --uri to read the measurements";

    private final Diagnostics diagnostics;
    private final ProgressListener progress;
    private long bytesRead;
    private long unparsed;

    public FileSource(Diagnostics diagnostics, ProgressListener progress) {
        this.diagnostics = diagnostics;
        this.progress = progress;
    }

    /** Guesses the namespace from {@code DATABASE/COLLECTION.bson} or {@code COLLECTION.json}. */
    public static Namespace guessNamespace(Path file) {
        Path directory = file.toAbsolutePath().normalize().getParent();
        String database = directory == null ? "" : String.valueOf(directory.getFileName());
        return new Namespace(
                metadataFile(file).isPresent() && database.matches("[\\w-]{1,63}") ? database : "test",
                stem(file).matches("[^$.][^$]{0,150}") ? stem(file) : "collection");
    }

    static String stem(Path file) {
        return String.valueOf(file.getFileName())
                .replaceFirst("(?i)(\\.(bson|jsonl?|ndjson|txt|csv|tsv))?(\\.gz)?$", "");
    }

    static Optional<Path> metadataFile(Path file) {
        return Stream.of(".metadata.json", ".metadata.json.gz")
                .map(suffix -> file.resolveSibling(stem(file) + suffix))
                .filter(Files::exists)
                .findFirst();
    }

    /** Samples a file, and returns nothing if it has fewer than two documents. */
    public Optional<Sample> documents(Path file, DocumentSampler sampler, boolean checkAll) {
        bytesRead = 0;
        unparsed = 0;
        long skippedBefore = diagnostics.skipped();
        new RecordFile(file, diagnostics, progress).readDocuments((length, parser) -> {
            bytesRead += length;
            if (!checkAll && bytesRead > FULLY_PARSED_BYTES && sampler.trySkip()) {
                unparsed++;
            } else {
                sampler.add(parser.get());
            }
        });
        if (sampler.seen() == 0 && diagnostics.skipped() > skippedBefore) {
            throw new LabException(file + " has no readable documents (" + diagnostics.lastSkipped() + ")");
        }
        if (unparsed > 0) {
            diagnostics.note(
                    Formats.count(unparsed)
                            + " documents outside the sample were counted but not parsed. Use --check-all to search them for arrays and invalid values.");
        }
        Optional<Sample> sample = sampler.tryFinish(sampler.seen(), true);
        if (sample.isPresent() && isBucket(sample.get().documents().getFirst())) {
            throw new LabException(file + " " + HOLDS_BUCKETS);
        }
        return sample;
    }

    private static boolean isBucket(SampledDocument document) {
        return Stream.of("control.min", "control.max", "data")
                .allMatch(path -> document.get(FieldPath.of(path)).isDocument());
    }

    public void queries(Path file, LogReader reader) {
        new LogFile(file, diagnostics, progress).readQueries(reader::add);
    }

    /** Reads the indexes and options that mongodump writes beside a collection, if they are there. */
    public CollectionInfo metadata(Path documents, Namespace namespace) {
        List<BsonDocument> indexes = new ArrayList<>();
        BsonDocument options = new BsonDocument();
        metadataFile(documents)
                .ifPresent(file -> new RecordFile(file, diagnostics, progress).read((_, parser) -> {
                    BsonDocument metadata = parser.get().toBson();
                    options.putAll(metadata.getDocument("options", new BsonDocument()));
                    for (BsonValue index : metadata.getArray("indexes", new BsonArray())) {
                        if (!index.asDocument().getDocument("key").isEmpty()) {
                            indexes.add(index.asDocument());
                        }
                    }
                }));
        metadataFile(documents)
                .filter(_ -> indexes.isEmpty() && options.isEmpty())
                .ifPresent(
                        file -> diagnostics.note(
                                file
                                        + " lists no indexes and may be damaged. When you analyze one collection, name any unique indexes with --unique."));

        return new CollectionInfo(namespace, indexes, options, Optional.empty(), false, List.of(), false);
    }
}
