package io.ostraka.undo.run;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.file.PrivateFiles;
import io.ostraka.undo.apply.Journal;
import io.ostraka.undo.file.Io;
import io.ostraka.undo.plan.CollectionPlan;
import io.ostraka.undo.plan.Identity;
import io.ostraka.undo.plan.Plan;
import io.ostraka.undo.plan.Skipped;
import java.io.BufferedWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.bson.RawBsonDocument;
import org.bson.json.JsonMode;
import org.bson.json.JsonWriterSettings;
import org.jspecify.annotations.NullMarked;

/** Lists the documents that an undo leaves as they are: a few on the screen, and all in a file. Single-use. */
@NullMarked
final class SkippedList {
    private static final int SHOWN = 10;
    private static final JsonWriterSettings EXACT =
            JsonWriterSettings.builder().outputMode(JsonMode.EXTENDED).build();

    private final Path path;
    private final List<String> shown = new ArrayList<>();
    private long count;

    SkippedList(Plan plan) {
        path = plan.directory().resolve("not-restored.json");
        Io.run(() -> {
            try (BufferedWriter file = Files.newBufferedWriter(path, StandardCharsets.UTF_8)) {
                PrivateFiles.restrict(path);
                plan.collections().forEach(collection -> addAll(collection, file));
            }
        });
    }

    private void addAll(CollectionPlan collection, BufferedWriter file) {
        collection.forEachSkipped(skipped -> add(collection, skipped, file));
        if (Journal.exists(collection)) {
            try (Journal journal = new Journal(collection)) {
                journal.forEachSkipped((change, reason) -> add(
                        collection,
                        new Skipped(Identity.idDocument(change.documents().getFirst()), reason),
                        file));
            }
        }
    }

    private void add(CollectionPlan collection, Skipped skipped, BufferedWriter file) {
        if (count++ < SHOWN) {
            shown.add("  " + collection.namespace() + " " + Summary.json(skipped.id()) + ": " + skipped.reason());
        }
        RawDocument line = new RawBuilder()
                .put("ns", collection.namespace())
                .elements(skipped.id())
                .put("reason", skipped.reason())
                .build();
        Io.run(() -> file.append(new RawBsonDocument(line.toByteArray()).toJson(EXACT))
                .append('\n'));
    }

    boolean isEmpty() {
        return count == 0;
    }

    List<String> lines() {
        return isEmpty()
                ? List.of()
                : Stream.concat(
                                Stream.of("Not restored: " + Summary.count(count) + ", listed in " + path),
                                shown.stream())
                        .toList();
    }
}
