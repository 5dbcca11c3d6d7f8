package io.ostraka.query.output;

import static io.ostraka.core.error.ErrorCode.MERGE_NO_UNIQUE_INDEX;
import static io.ostraka.core.error.ErrorCode.MERGE_STAGE_NO_MATCHING_DOCUMENT;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Effect;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.NamespaceKind;
import io.ostraka.core.time.Ids;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.Stage;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Runs one {@code $out} or {@code $merge}. {@code $out} is atomic; a failed {@code $merge} keeps its earlier writes. */
@NullMarked
public final class OutputWriter {
    private static final int BATCH_DOCUMENTS = 1_000;
    private static final long BATCH_BYTES = 4 << 20;
    private static final List<FieldPath> ID = List.of(FieldPath.of("_id"));

    private final OutputDestination destination;
    private final Ids ids;
    private final boolean bypassValidation;
    private final Operation operation;

    public OutputWriter(OutputDestination destination, Ids ids, boolean bypassValidation, Operation operation) {
        this.destination = destination;
        this.ids = ids;
        this.bypassValidation = bypassValidation;
        this.operation = operation;
    }

    /** Writes all documents. {@code database} is the target's default database. */
    public void write(Stage stage, String database, DocumentStream documents, RunContext context) {
        switch (stage) {
            case Stage.Out out -> out(out, new Namespace(out.database().orElse(database), out.collection()), documents);
            case Stage.Merge merge ->
                merge(merge, new Namespace(merge.database().orElse(database), merge.collection()), documents, context);
            default -> throw new IllegalArgumentException("the stage does not write");
        }
    }

    private void out(Stage.Out out, Namespace target, DocumentStream documents) {
        MergeStatements.checkTarget(out, target.database());
        checkNotReserved("$out", 17385, target);
        operation.client().permit().check(target);
        Namespace temporary = OutCollection.beside(target, ids.uuid());
        operation.client().permit().extendTo(temporary);
        destination.withTemporary(temporary, () -> fillAndReplace(out, temporary, target, documents));
    }

    private void fillAndReplace(Stage.Out out, Namespace temporary, Namespace target, DocumentStream documents) {
        try {
            create(temporary, target, out.timeseries());
            forEachBatch(documents, batch -> insert(temporary, batch));
            operation.writes().effects().add(new Effect("replaceCollection", target.toString(), ""));
            destination.replace(temporary, target, operation);
        } catch (RuntimeException | StackOverflowError failed) {
            try {
                destination.discard(temporary);
            } catch (CommandException e) {
                failed.addSuppressed(e);
            }
            throw failed;
        }
    }

    private static void checkNotReserved(String stage, int code, Namespace target) {
        if (NamespaceKind.of(target) != NamespaceKind.ORDINARY) {
            throw ErrorCode.location(code, "Cannot %s to special collection: %s", stage, target);
        }
    }

    /** Creates the temporary collection with the target's options, or the stage's if there is no target. */
    private void create(Namespace temporary, Namespace target, Optional<BsonDocument> timeseries) {
        if (timeseries.isPresent()) {
            Optional<BsonDocument> options = destination.options(target, operation);
            if (options.isEmpty()) {
                destination.create(command("create", temporary, OutCollection.ofSeries(temporary, timeseries.get())));
                return;
            }
            OutCollection.checkSeries(target, options.get(), timeseries.get());
        }
        destination.createLike(temporary, target, operation);
    }

    private void merge(Stage.Merge merge, Namespace target, DocumentStream documents, RunContext context) {
        MergeStatements.checkTarget(merge, target.database());
        checkNotReserved("$merge", 31319, target);
        operation.client().permit().check(target);
        MergeStatements statements = new MergeStatements(merge, onFields(merge, target), context, ids::documentId);
        forEachBatch(documents, batch -> {
            List<RawDocument> checked = batch.stream().map(statements::document).toList();
            if (statements.inserts()) {
                insert(target, checked);
            } else {
                update(merge, statements, target, checked);
            }
        });
    }

    /** Returns the {@code on} fields. The default is {@code _id} and the shard key; others need a unique index. */
    private List<FieldPath> onFields(Stage.Merge merge, Namespace target) {
        if (merge.on().isEmpty()) {
            return Stream.concat(ID.stream(), destination.shardKey(target, operation).stream())
                    .distinct()
                    .toList();
        }
        if (!merge.on().equals(ID) && !destination.hasUniqueIndex(target, Set.copyOf(merge.on()), operation)) {
            throw MERGE_NO_UNIQUE_INDEX.because(
                    "Cannot find index to verify that join fields will be unique: %s needs a unique index on exactly %s",
                    target, merge.on());
        }
        return merge.on();
    }

    private static void forEachBatch(DocumentStream documents, Consumer<List<RawDocument>> writer) {
        List<RawDocument> batch = documents.batch(BATCH_DOCUMENTS, BATCH_BYTES);
        while (!batch.isEmpty()) {
            writer.accept(batch);
            batch = documents.batch(BATCH_DOCUMENTS, BATCH_BYTES);
        }
    }

    private void insert(Namespace target, List<RawDocument> documents) {
        RawDocument body = body("insert", target, false).build();
        check(destination.insert(target, documents, command("insert", target, body)));
    }

    private void update(Stage.Merge merge, MergeStatements statements, Namespace target, List<RawDocument> documents) {
        RawDocument body = body("update", target, statements.repeatsKey(documents))
                .put("let", RawDocument.of(merge.outer().toLet()))
                .build();
        List<RawDocument> updates =
                documents.stream().map(statements::statement).toList();
        RawDocument reply = destination.update(target, updates, command("update", target, body));
        check(reply);
        if (statements.mustMatch() && reply.get("n").asNumber().longValue() < documents.size()) {
            throw MERGE_STAGE_NO_MATCHING_DOCUMENT.because(
                    "$merge could not find a matching document in the target collection for at least one document in"
                            + " the source collection");
        }
    }

    private Operation command(String name, Namespace target, RawDocument body) {
        return operation.part(name, body, operation.options().ofWrite(target.database()));
    }

    /** An unordered batch continues after an error, and a router sends it to all shards at once. */
    private RawBuilder body(String command, Namespace target, boolean ordered) {
        return new RawBuilder()
                .put(command, target.collection())
                .put("ordered", ordered)
                .put("bypassDocumentValidation", bypassValidation);
    }

    /** Ends the pipeline with the first error of a write. */
    private static void check(RawDocument reply) {
        RawCursor errors = reply.find("writeErrors");
        if (errors != null) {
            RawCursor first = errors.document().cursor();
            if (first.next()) {
                BsonDocument error = first.document().toBson();
                error.remove("index");
                throw CommandException.fromReply(error);
            }
        }
    }
}
