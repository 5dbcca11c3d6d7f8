package io.ostraka.node.command.read;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.catalog.CreateRequest;
import io.ostraka.command.request.write.InsertRequest;
import io.ostraka.command.request.write.UpdateRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Ids;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.command.collection.CreateCommand;
import io.ostraka.node.command.support.DocumentCursor;
import io.ostraka.node.command.write.InsertCommand;
import io.ostraka.node.command.write.UpdateCommand;
import io.ostraka.node.member.QueryContexts;
import io.ostraka.node.view.Snapshots;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.output.OutputDestination;
import io.ostraka.query.output.OutputWriter;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.stage.Stage;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Writes the output of {@code $out} and {@code $merge} through the member's write commands. */
@NullMarked
public final class PipelineOutput implements OutputDestination {

    private final Snapshots snapshots;
    private final CollectionWriter collectionWriter;
    private final QueryContexts contexts;

    private final Ids ids;
    private final CreateCommand create;
    private final InsertCommand insert;
    private final UpdateCommand update;

    public PipelineOutput(
            Snapshots snapshots,
            CollectionWriter collectionWriter,
            QueryContexts contexts,
            Ids ids,
            CreateCommand create,
            InsertCommand insert,
            UpdateCommand update) {
        this.snapshots = snapshots;
        this.collectionWriter = collectionWriter;
        this.contexts = contexts;

        this.ids = ids;
        this.create = create;
        this.insert = insert;
        this.update = update;
    }

    /** Writes all documents. {@code database} is the target's default database. */
    void write(Stage stage, String database, boolean bypassValidation, DocumentStream documents, Operation operation) {
        new OutputWriter(this, ids, bypassValidation, operation)
                .write(stage, database, documents, contexts.create(new DocumentCursor.Puller(operation)));
    }

    @Override
    public Optional<BsonDocument> options(Namespace namespace, Operation operation) {
        return snapshots.catalog().find(namespace).map(CollectionEntry::options);
    }

    @Override
    public void create(Operation command) {
        var _ = create.run(
                CreateRequest.parse(new Fields("create", command.database(), command.request(), Map.of())), command);
    }

    @Override
    public void createLike(Namespace temporary, Namespace target, Operation operation) {
        collectionWriter.createLike(temporary, target, writeTo(target, operation));
    }

    @Override
    public void replace(Namespace temporary, Namespace target, Operation operation) {
        collectionWriter.rename(temporary, target, true, writeTo(target, operation));
    }

    private static Operation writeTo(Namespace target, Operation operation) {
        return operation.part("insert", RawDocument.EMPTY, operation.options().ofWrite(target.database()));
    }

    @Override
    public void discard(Namespace temporary) {
        collectionWriter.discard(temporary);
    }

    @Override
    public RawDocument insert(Namespace target, List<RawDocument> documents, Operation command) {
        Fields fields = new Fields("insert", target.database(), command.request(), Map.of("documents", documents));
        return insert.run(InsertRequest.parse(fields), command);
    }

    @Override
    public RawDocument update(Namespace target, List<RawDocument> statements, Operation command) {
        Fields fields = new Fields("update", target.database(), command.request(), Map.of("updates", statements));
        return update.run(UpdateRequest.parse(fields), command);
    }

    @Override
    public List<FieldPath> shardKey(Namespace target, Operation operation) {
        return List.of();
    }

    @Override
    public boolean hasUniqueIndex(Namespace target, Set<FieldPath> fields, Operation operation) {
        return snapshots.catalog().find(target).stream()
                .flatMap(entry -> entry.indexes().stream())
                .anyMatch(index -> isUniqueOn(index, fields));
    }

    private static boolean isUniqueOn(IndexEntry index, Set<FieldPath> wanted) {
        Set<FieldPath> fields = new HashSet<>();
        index.definition().fields().stream().map(IndexField::path).forEach(fields::add);
        return index.isReady()
                && index.isUnique()
                && index.definition().partialFilter().isEmpty()
                && fields.equals(wanted);
    }
}
