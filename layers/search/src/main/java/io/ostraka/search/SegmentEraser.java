package io.ostraka.search;

import io.ostraka.core.file.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexFileNames;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.SegmentReader;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Removes the documents that were deleted before a request from the files of one index. It rewrites the segments with deletions
 * twice, because a merge that was already running keeps the documents that were deleted during it. Not thread-safe.
 */
@NullMarked
final class SegmentEraser {
    private static final int ROUNDS = 2;

    private final long logCount;
    private int rounds;
    private Set<String> rewriting = Set.of();
    private @Nullable Set<Path> replaced;

    /** @param logCount the length of the collection's record log at the request */
    SegmentEraser(long logCount) {
        this.logCount = logCount;
    }

    /** Takes a step with the feeder's current reader, and returns whether the files are clear. */
    boolean advance(IndexFeeder feeder, DirectoryReader reader, Path directory) throws IOException {
        Set<String> segments = names(reader, _ -> true);
        if (feeder.checkpoint().position().count() < logCount || !Collections.disjoint(rewriting, segments)) {
            return false;
        }
        if (rounds < ROUNDS) {
            rounds++;
            rewriting = names(reader, SegmentReader::hasDeletions);
            feeder.rewrite(rewriting);
            return advance(feeder, reader, directory);
        }
        feeder.commit();
        if (replaced == null) {
            replaced = new HashSet<>(Directories.list(directory, "_.*"));
        }
        replaced.removeIf(file -> Files.notExists(file)
                || segments.contains(IndexFileNames.parseSegmentName(String.valueOf(file.getFileName()))));
        return replaced.isEmpty();
    }

    private static Set<String> names(DirectoryReader reader, Predicate<SegmentReader> wanted) {
        return reader.leaves().stream()
                .map(LeafReaderContext::reader)
                .map(SegmentReader.class::cast)
                .filter(wanted)
                .map(SegmentReader::getSegmentName)
                .collect(Collectors.toSet());
    }
}
