package io.ostraka.lab.input;

import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.Sample;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Everything that was read about a database.
 *
 * @param unusable the collections that cannot be analyzed, with the reasons
 */
@NullMarked
public record DatabaseSample(
        String name,
        List<Dataset> collections,
        Map<String, String> unusable,
        DatabaseWorkload workload,
        List<String> notes) {
    /** Reads a collection's documents into a sampler, and returns nothing if there are too few to analyze. */
    public interface DocumentReader {
        Optional<Sample> read(CollectionInfo collection, DocumentSampler sampler);
    }

    private static final long MAX_BYTES = 192L << 20;
    private static final int MAX_DOCUMENTS = 1_000_000;

    /** Samples each collection, within one memory limit for all. */
    public static DatabaseSample read(
            String name,
            List<CollectionInfo> listed,
            Map<String, String> excluded,
            Consumer<LogReader> log,
            DocumentReader documents,
            int sampleSize,
            Diagnostics diagnostics) {
        if (listed.isEmpty()) {
            throw new LabException(
                    "the input has no collection of the database " + Formats.excerpt(name) + " that can be analyzed");
        }
        DatabaseWorkload workload = new DatabaseWorkload(name, listed);
        log.accept(workload.reader());
        workload.noteLimits(diagnostics);
        int size = Math.min(sampleSize, MAX_DOCUMENTS / listed.size());
        if (size < sampleSize) {
            diagnostics.note(
                    "To limit memory, at most " + Formats.count(size) + " documents of each collection were sampled.");
        }
        List<Dataset> collections = new ArrayList<>();
        Map<String, String> unusable = new TreeMap<>(excluded);
        for (CollectionInfo collection : listed) {
            documents
                    .read(collection, new DocumentSampler(size, MAX_BYTES / listed.size()))
                    .ifPresentOrElse(
                            sample -> collections.add(workload.dataset(collection, sample)),
                            () -> unusable.put(collection.namespace().collection(), "it has fewer than two documents"));
        }
        return new DatabaseSample(name, collections, unusable, workload, diagnostics.notes());
    }

    public long bytes() {
        return collections.stream()
                .mapToLong(data -> data.sample().collectionBytes())
                .sum();
    }
}
