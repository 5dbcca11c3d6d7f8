package io.ostraka.undo.apply;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.text;

import com.mongodb.client.ClientSession;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.file.Durable;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Failures;
import io.ostraka.sync.client.Output;
import io.ostraka.undo.file.Io;
import io.ostraka.undo.file.RecordFile;
import io.ostraka.undo.plan.Batch;
import io.ostraka.undo.plan.Change;
import io.ostraka.undo.plan.CollectionPlan;
import io.ostraka.undo.plan.Meter;
import io.ostraka.undo.plan.Plan;
import io.ostraka.undo.source.Deployment;
import io.ostraka.undo.source.Scope;
import io.ostraka.undo.source.StateReader;
import io.ostraka.undo.source.UndoException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.bson.BsonDocument;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Applies a plan, or resumes it. Single-use. */
@NullMarked
public final class Applier {
    private static final String SESSION = "session";
    private static final String CREATED = "created";

    private final Deployment deployment;
    private final Plan plan;
    private final boolean bypassValidation;
    private final Meter meter;
    private final Output output;

    public Applier(Deployment deployment, Plan plan, boolean bypassValidation, Meter meter, Output output) {
        this.deployment = deployment;
        this.plan = plan;
        this.bypassValidation = bypassValidation;
        this.meter = meter;
        this.output = output;
    }

    /** Aborts the transaction of a process that was killed, which would lock its documents for a minute. */
    public static void abortInterrupted(Deployment deployment, Plan plan) {
        Path path = plan.directory().resolve(SESSION);
        if (Files.exists(path)) {
            BsonDocument kill = doc(
                    "killSessions",
                    List.of(new RawBsonDocument(RecordFile.readAll(path).getFirst())));
            var _ = deployment
                    .workers()
                    .retry(() -> Failures.rejection(() -> deployment.endpoint().admin(kill)));
        }
    }

    /** Returns a line for each index that could not be built. */
    public List<String> run() {
        abortInterrupted(deployment, plan);
        try (ClientSession session = deployment.endpoint().client().startSession()) {
            RecordFile.write(
                    plan.directory().resolve(SESSION),
                    file -> file.append(
                            Bsons.raw(Bsons.encode(session.getServerSession().getIdentifier()))
                                    .toByteArray()));
            plan.collections().stream()
                    .sorted(Comparator.comparing(Applier::followsAnother))
                    .forEach(each -> create(each, session));
            for (CollectionPlan collection : plan.collections()) {
                deployment.workers().retryStep(new PlacementRestorer(deployment, collection, output)::forbidMigrations);
                if (!collection.collection().isView()) {
                    checkExists(collection);
                    write(collection, session, _ -> true);
                }
            }
        }
        return plan.collections().stream()
                .flatMap(each ->
                        deployment.workers().retry(new SchemaRestorer(deployment, each, output)::buildIndexes).stream())
                .toList();
    }

    private static boolean followsAnother(CollectionPlan collection) {
        return collection.schema().layout().group().stream()
                .limit(1)
                .anyMatch(leader -> !text(leader, "_id").equals(collection.namespace()));
    }

    private void create(CollectionPlan collection, ClientSession session) {
        if (collection.schema().preparesCollection() && !Files.exists(collection.file(CREATED))) {
            if (!collection.collection().isView() && exists(collection)) {
                // The application has created it again, and its documents can violate a unique index or the shard key.
                write(collection, session, batch -> batch.changes().getFirst().kind() != Change.Kind.INSERT);
            }
            deployment.workers().retryStep(new SchemaRestorer(deployment, collection, output)::create);
            RecordFile.write(collection.file(CREATED), _ -> {});
        }
    }

    private boolean exists(CollectionPlan collection) {
        Scope own = new Scope(List.of(collection.namespace()), RawDocument.EMPTY);
        return !deployment.present(own).read(StateReader::collections).isEmpty();
    }

    private void checkExists(CollectionPlan collection) {
        if (!exists(collection)) {
            throw new UndoException(
                    collection.namespace()
                            + " was dropped or renamed during the undo. To start another, repeat the command with a new --dir.");
        }
    }

    /** Writes the unfinished batches, up to the first that is not selected. */
    private void write(CollectionPlan collection, ClientSession session, Predicate<Batch> selected) {
        Statements statements = new Statements(
                deployment.endpoint(),
                session,
                collection.collection(),
                bypassValidation || bypassesOwnValidator(collection));
        BatchWriter writer = collection.collection().allowsTransactions()
                ? new TransactionalWriter(statements, session, deployment.workers())
                : new FilteredWriter(statements, deployment.workers());
        meter.begin("Writing " + collection.namespace(), collection.bytes());
        try (Journal journal = new Journal(collection)) {
            Io.run(() -> Durable.sync(plan.directory()));
            collection.forEachBatch(number -> number == journal.finishedBatches(), (batch, _) -> {
                if (selected.test(batch)) {
                    journal.record(writer.write(batch));
                    meter.transfer(
                            batch.changes().stream().mapToLong(Change::bytes).sum());
                }
            });
        }
    }

    /** A dropped collection can have held documents from before its validator. They return if the user may bypass it. */
    private boolean bypassesOwnValidator(CollectionPlan collection) {
        if (!collection.schema().creates() || !collection.collection().options().containsKey("validator")) {
            return false;
        }
        BsonDocument nothing =
                doc("q", doc("_id", doc("$in", List.of())), "u", doc("$unset", doc("unused", 1)), "multi", true);
        BsonDocument trial = doc("updates", List.of(nothing), "bypassDocumentValidation", true);
        return deployment
                .workers()
                .retry(() ->
                        Failures.rejection(() -> deployment.endpoint().write("update", collection.namespace(), trial)))
                .isEmpty();
    }
}
