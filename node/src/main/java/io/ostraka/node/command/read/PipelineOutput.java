package io.ostraka.node.command.read;

import static io.ostraka.core.error.ErrorCode.MERGE_NO_UNIQUE_INDEX;
import static io.ostraka.core.error.ErrorCode.MERGE_STAGE_NO_MATCHING_DOCUMENT;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.CreateRequest;
import io.ostraka.command.request.InsertRequest;
import io.ostraka.command.request.UpdateRequest;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.command.collection.CreateCommand;
import io.ostraka.node.command.support.DocumentCursor;
import io.ostraka.node.command.write.InsertCommand;
import io.ostraka.node.command.write.UpdateCommand;
import io.ostraka.node.member.Member;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.output.MergeStatements;
import io.ostraka.query.output.OutCollection;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.stage.Stage;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonDocument;

/**
 * Runs {@code $out} and {@code $merge} through ordinary write commands. {@code $out} is atomic; a failed {@code
 * $merge} keeps its earlier writes.
 */
public final class PipelineOutput {
    /** The batch limits for writing. */
    private static final int BATCH_DOCUMENTS = 1_000;

    private static final long BATCH_BYTES = 4 << 20;

    private final Member member;
    private final CreateCommand create;
    private final InsertCommand insert;
    private final UpdateCommand update;

    public PipelineOutput(Member member, CreateCommand create, InsertCommand insert, UpdateCommand update) {
        this.member = member;
        this.create = create;
        this.insert = insert;
        this.update = update;
    }

    /** Writes all documents. {@code database} is the target's default database. */
    void write(Stage stage, String database, boolean bypassValidation, DocumentStream documents, Operation operation) {
        switch (stage) {
            case Stage.Out out -> {
                Namespace target = new Namespace(out.database().orElse(database), out.collection());
                MergeStatements.checkTarget(out, target.database());
                out(target, out.timeseries(), bypassValidation, documents, operation);
            }
            case Stage.Merge merge -> {
                Namespace target = new Namespace(merge.database().orElse(database), merge.collection());
                MergeStatements.checkTarget(merge, target.database());
                merge(merge, target, bypassValidation, documents, operation);
            }
            default -> throw new IllegalArgumentException("the stage does not write");
        }
    }

    private void out(
            Namespace target,
            Optional<BsonDocument> timeseries,
            boolean bypass,
            DocumentStream documents,
            Operation operation) {
        Operation part = part("insert", target, RawDocument.EMPTY, operation);
        Namespace temporary =
                OutCollection.beside(target, member.settings().ids().uuid());
        create(temporary, target, timeseries, operation);
        try {
            List<RawDocument> batch = documents.batch(BATCH_DOCUMENTS, BATCH_BYTES);
            while (!batch.isEmpty()) {
                insert(temporary, batch, bypass, operation);
                batch = documents.batch(BATCH_DOCUMENTS, BATCH_BYTES);
            }
            member.collections().rename(temporary, target, true, part);
        } catch (RuntimeException failed) {
            try {
                // Uses a new operation, because the original may have been killed.
                Deadline soon = Deadline.in(member.settings().clock(), OutCollection.CLEAN_UP_MILLIS);
                boolean unused = member.collections().drop(temporary, member.internal("drop", soon));
            } catch (CommandException e) {
                failed.addSuppressed(e);
            }
            throw failed;
        }
    }

    /** Creates the temporary collection with the target's options, or the stage's if there is no target. */
    private void create(Namespace temporary, Namespace target, Optional<BsonDocument> timeseries, Operation operation) {
        Optional<CollectionEntry> existing = member.views().catalog().find(target);
        if (timeseries.isPresent() && existing.isEmpty()) {
            RawDocument body = OutCollection.ofSeries(temporary, timeseries.get());
            Fields fields = new Fields("create", temporary.database(), body, Map.of());
            RawDocument unused = create.run(CreateRequest.parse(fields), part("create", temporary, body, operation));
            return;
        }
        timeseries.ifPresent(wanted ->
                OutCollection.checkSeries(target, existing.orElseThrow().options(), wanted));
        member.collections().createLike(temporary, target, part("insert", target, RawDocument.EMPTY, operation));
    }

    private static Operation part(String name, Namespace target, RawDocument body, Operation operation) {
        return operation.part(name, body, operation.options().ofWrite(target.database()));
    }

    private void insert(Namespace target, List<RawDocument> documents, boolean bypass, Operation operation) {
        RawDocument body = words("insert", target, bypass);
        Fields fields = new Fields("insert", target.database(), body, Map.of("documents", documents));
        check(insert.run(InsertRequest.parse(fields), part("insert", target, body, operation)));
    }

    private static RawDocument words(String command, Namespace target, boolean bypass) {
        return new RawBuilder()
                .put(command, target.collection())

                // Updates may depend on each other; an insert that fails does not stop the rest of its batch.
                .put("ordered", command.equals("update"))
                .put("bypassDocumentValidation", bypass)
                .build();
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

    private void merge(
            Stage.Merge merge, Namespace target, boolean bypass, DocumentStream documents, Operation operation) {
        MergeStatements statements = new MergeStatements(
                merge,
                on(merge, target),
                member.context(new DocumentCursor.Puller(operation)),
                member.settings().ids()::objectId);
        List<RawDocument> batch = documents.batch(BATCH_DOCUMENTS, BATCH_BYTES);
        while (!batch.isEmpty()) {
            List<RawDocument> checked = batch.stream().map(statements::document).toList();
            if (statements.inserts()) {
                insert(target, checked, bypass, operation);
            } else {
                update(merge, statements, target, checked, bypass, operation);
            }
            batch = documents.batch(BATCH_DOCUMENTS, BATCH_BYTES);
        }
    }

    private void update(
            Stage.Merge merge,
            MergeStatements statements,
            Namespace target,
            List<RawDocument> documents,
            boolean bypass,
            Operation operation) {
        RawDocument body = new RawBuilder()
                .elements(words("update", target, bypass))
                .put("let", RawDocument.of(merge.outer().toLet()))
                .build();
        List<RawDocument> updates =
                documents.stream().map(statements::statement).toList();
        Fields fields = new Fields("update", target.database(), body, Map.of("updates", updates));
        RawDocument reply = update.run(UpdateRequest.parse(fields), part("update", target, body, operation));
        check(reply);
        if (statements.mustMatch() && reply.find("n").int32() < documents.size()) {
            throw MERGE_STAGE_NO_MATCHING_DOCUMENT.because(
                    "$merge could not find a matching document in the target collection for at least one document in"
                            + " the source collection");
        }
    }

    /** Returns the {@code on} fields, which need a unique index. */
    private List<FieldPath> on(Stage.Merge merge, Namespace target) {
        FieldPath id = FieldPath.of("_id");
        if (merge.on().isEmpty() || merge.on().equals(List.of(id))) {
            return List.of(id);
        }
        Optional<CollectionEntry> entry = member.views().catalog().find(target);
        Set<FieldPath> wanted = new HashSet<>(merge.on());
        boolean unique = entry.isPresent() && entry.get().indexes().stream().anyMatch(index -> names(index, wanted));
        if (!unique) {
            throw MERGE_NO_UNIQUE_INDEX.because(
                    "Cannot find index to verify that join fields will be unique: %s needs a unique index on exactly %s",
                    target, merge.on());
        }
        return merge.on();
    }

    private static boolean names(IndexEntry index, Set<FieldPath> wanted) {
        Set<FieldPath> fields = new HashSet<>();
        index.definition().fields().stream().map(IndexField::path).forEach(fields::add);
        return index.isReady()
                && index.isUnique()
                && index.definition().partialFilter().isEmpty()
                && fields.equals(wanted);
    }
}
