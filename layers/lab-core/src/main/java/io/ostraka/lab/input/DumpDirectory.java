package io.ostraka.lab.input;

import io.ostraka.core.placement.Namespace;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.ProgressListener;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The collections of one database, as files that mongodump or mongoexport wrote. */
@NullMarked
public final class DumpDirectory {
    private static final Pattern DATA_FILE = Pattern.compile(
            "(?i)(?!\\.|prelude\\.json|oplog\\.bson).*(?<!\\.metadata)\\.(bson|jsonl?|ndjson|csv|tsv)(\\.gz)?");
    private static final String BUCKETS = "system.buckets.";

    private DumpDirectory() {}

    /** Reads {@code root/DATABASE} or, if that does not exist, {@code root}. */
    public static DatabaseSample read(
            Path root,
            String database,
            List<Path> logs,
            int sampleSize,
            boolean checkAll,
            Diagnostics diagnostics,
            ProgressListener progress) {
        FileSource source = new FileSource(diagnostics, progress);
        Map<String, Path> files = new HashMap<>();
        List<CollectionInfo> collections = new ArrayList<>();
        Map<String, String> excluded = new TreeMap<>();
        for (Path file : files(root, database)) {
            if (!DATA_FILE.matcher(String.valueOf(file.getFileName())).matches()
                    || logs.stream()
                            .anyMatch(log -> log.toAbsolutePath()
                                    .normalize()
                                    .equals(file.toAbsolutePath().normalize()))) {
                continue;
            }
            String name = collectionOf(file);
            if (name.startsWith(BUCKETS)) {
                excluded.put(name.substring(BUCKETS.length()), "its dump " + FileSource.HOLDS_BUCKETS);
            } else if (!name.startsWith("system.") && !name.startsWith("$")) {
                Path other = files.put(name, file);
                if (other != null) {
                    throw new LabException(other + " and " + file + " hold the same collection; remove one");
                }
                collections.add(source.metadata(file, new Namespace(database, name)));
            }
        }
        return DatabaseSample.read(
                database,
                collections,
                excluded,
                reader -> logs.forEach(log -> source.queries(log, reader)),
                (collection, sampler) -> source.documents(
                        Objects.requireNonNull(files.get(collection.namespace().collection())), sampler, checkAll),
                sampleSize,
                diagnostics);
    }

    /** Lists all files of a database's directory. */
    public static List<Path> files(Path root, String database) {
        if (!Files.isDirectory(root)) {
            throw new LabException(root + " is not a directory; --database reads the directory that mongodump wrote");
        }
        try (Stream<Path> entries =
                Files.list(Files.isDirectory(root.resolve(database)) ? root.resolve(database) : root)) {
            return entries.filter(Files::isRegularFile).sorted().toList();
        } catch (IOException e) {
            throw new LabException("cannot read " + root + ": " + e.getMessage(), e);
        }
    }

    /** Undoes the escaping that mongodump applies to file names. */
    private static String collectionOf(Path file) {
        String stem = FileSource.stem(file);
        try {
            return file.toString().matches(".*\\.bson(\\.gz)?")
                    ? URLDecoder.decode(stem, StandardCharsets.UTF_8)
                    : stem;
        } catch (IllegalArgumentException e) {
            return stem;
        }
    }
}
