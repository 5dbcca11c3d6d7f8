package io.ostraka.undo.plan;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.sync.client.Bsons;
import io.ostraka.undo.file.RecordFile;
import io.ostraka.undo.source.CollectionInfo;
import io.ostraka.undo.source.UndoException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * A directory with all that an undo will write. It needs no source, so it can be resumed and reverted at any time.
 *
 * @param mode tells it from the plans of the same past state with other options
 */
@NullMarked
public record Plan(Path directory, String deploymentId, String mode, List<CollectionPlan> collections) {
    private static final String MANIFEST = "plan";
    private static final int FORMAT = 1;

    public static Plan read(Path directory) {
        if (!Files.isRegularFile(directory.resolve(MANIFEST))) {
            throw new UndoException(
                    directory + " holds no undo. Give the directory from the command that the undo printed.");
        }
        List<RawBsonDocument> records = RecordFile.readAll(directory.resolve(MANIFEST)).stream()
                .map(RawBsonDocument::new)
                .toList();
        BsonDocument header = records.getFirst();
        if (Bsons.number(header, "format") != FORMAT) {
            throw new UndoException(directory + " was written by another release. Use that release.");
        }
        return new Plan(
                directory,
                text(header, "deploymentId"),
                text(header, "mode"),
                records.stream()
                        .skip(1)
                        .map(each -> new CollectionPlan(
                                directory,
                                CollectionInfo.of(each.getDocument("collection")),
                                SchemaPlan.of(each.getDocument("schema"))))
                        .toList());
    }

    /** Completes the directory, after the files of its collections. */
    public Plan write() {
        Stream<BsonDocument> records = Stream.concat(
                Stream.of(doc("format", FORMAT, "deploymentId", deploymentId, "mode", mode)),
                collections.stream()
                        .map(each -> doc(
                                "collection",
                                each.collection().stored(),
                                "schema",
                                each.schema().toBson())));
        RecordFile.write(
                directory.resolve(MANIFEST),
                file -> records.forEach(
                        each -> file.append(Bsons.raw(Bsons.encode(each)).toByteArray())));
        return this;
    }
}
