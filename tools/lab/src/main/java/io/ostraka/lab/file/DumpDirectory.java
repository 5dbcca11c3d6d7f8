package io.ostraka.lab.file;

import io.ostraka.core.placement.Namespace;
import io.ostraka.lab.input.DatabaseSample;
import io.ostraka.lab.input.Diagnostics;
import io.ostraka.lab.input.Views;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.ProgressListener;
import io.ostraka.lab.model.TimeSpan;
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
import org.bson.BsonDocument;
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
            List<TimeSpan> excludedPeriods,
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
        diagnostics.note("A dump shows neither shard keys nor zones. If the database has any, plan it with --uri.");
        return DatabaseSample.read(
                database,
                collections,
                excluded,
                reader -> {
                    reader.useViews(views(files(root, database), source));
                    reader.exclude(excludedPeriods);
                    logs.forEach(log -> source.queries(log, reader));
                },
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
        return list(Files.isDirectory(root.resolve(database)) ? root.resolve(database) : root);
    }

    /** Reads the views of the dump that a collection's file belongs to, if any. */
    public static Views viewsBeside(Path file, FileSource source) {
        return FileSource.metadataFile(file.toAbsolutePath())
                .map(Path::getParent)
                .map(directory -> views(list(directory), source))
                .orElse(Views.NONE);
    }

    /** A view is dumped as metadata without documents. */
    private static Views views(List<Path> files, FileSource source) {
        Map<String, BsonDocument> views = new HashMap<>();
        for (Path file : files) {
            Path data = file.resolveSibling(
                    String.valueOf(file.getFileName()).replaceFirst("\\.metadata\\.json(\\.gz)?$", ".bson$1"));
            if (!data.equals(file) && data.toFile().length() == 0) {
                BsonDocument options =
                        source.metadata(data, FileSource.guessNamespace(data)).options();
                if (options.isString("viewOn")) {
                    views.put(collectionOf(data), options);
                }
            }
        }
        return new Views(views);
    }

    private static List<Path> list(Path directory) {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.filter(Files::isRegularFile).sorted().toList();
        } catch (IOException e) {
            throw new LabException("cannot read " + directory + ": " + e.getMessage(), e);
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
