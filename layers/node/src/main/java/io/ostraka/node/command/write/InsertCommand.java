package io.ostraka.node.command.write;

import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.write.Bypass;
import io.ostraka.command.request.write.InsertRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Buckets;
import io.ostraka.node.crud.Inserter;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.session.HeldSession;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.session.StatementRecorder;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.InsertOutcome;
import io.ostraka.node.write.WriteError;
import io.ostraka.query.timeseries.BucketInsert;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Implements {@code insert}.
 *
 * <pre>{ insert: name, documents: [ … ], ordered? }  →  { n, writeErrors? }</pre>
 *
 * An ordered insert stops at its first error. A missing collection is created.
 */
public final class InsertCommand extends DeclaredCommand<InsertRequest> {
    private static final RawDocument ONE = new RawBuilder().put("n", 1).build();

    private final Snapshots snapshots;
    private final PlacementGuard guard;
    private final Function<Bypass, Inserter> inserters;
    private final SessionWriter sessions;
    private final RestoredBuckets restored = new RestoredBuckets();

    public InsertCommand(
            Snapshots snapshots, PlacementGuard guard, Function<Bypass, Inserter> inserters, SessionWriter sessions) {
        super(CrudSpecs.INSERT);
        this.snapshots = snapshots;
        this.guard = guard;
        this.inserters = inserters;
        this.sessions = sessions;
    }

    @Override
    public RawDocument run(InsertRequest request, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        operation.writes().declareStatements(request.documents().size());
        guard.arrive(operation, namespace);
        Optional<Buckets> buckets = Buckets.of(snapshots.catalog(), namespace);
        if (buckets.isPresent()) {
            return unpacked(request, buckets.get(), operation);
        }
        return sessions.held(operation, session -> {
            if (!session.isRetryable()) {
                InsertOutcome outcome = inserters
                        .apply(request.bypass())
                        .insert(namespace, request.documents(), request.ordered(), operation);
                return WriteReply.finish(new RawBuilder().put("n", outcome.inserted()), outcome.errors());
            }
            return numbered(request, namespace, session, operation);
        });
    }

    /** Unpacks time series buckets from a dump. A retry fails on duplicate {@code _id} values. */
    private RawDocument unpacked(InsertRequest request, Buckets buckets, Operation operation) {
        Namespace series = buckets.series().namespace();
        if (buckets.series().ownership().isPresent()) {
            throw ILLEGAL_OPERATION.because("%s is sharded: insert its buckets through a router", series);
        }
        markIfEmpty(buckets);
        request.documents().forEach(bucket -> restored.put(buckets.series().ident(), bucket));
        return BucketInsert.run(buckets.layout(), request.documents(), request.ordered(), measurements -> {
            InsertOutcome outcome =
                    inserters.apply(request.bypass()).insert(series, measurements, request.ordered(), operation);
            return WriteReply.finish(new RawBuilder(), outcome.errors());
        });
    }

    /** Returns the buckets that inserts have unpacked, for replaying the oplog of this time series. */
    RestoredBuckets restoredBuckets(Buckets buckets) {
        markIfEmpty(buckets);
        return restored;
    }

    private void markIfEmpty(Buckets buckets) {
        try (Snapshot snapshot = snapshots.open()) {
            if (snapshot.totals(buckets.series()).documents() == 0) {
                restored.markEmpty(buckets.series().ident());
            }
        }
    }

    private RawDocument numbered(InsertRequest request, Namespace namespace, HeldSession session, Operation operation) {
        Operation.Options options = operation.options();
        List<Integer> places = new ArrayList<>();
        List<Integer> retried = new ArrayList<>();
        List<RawDocument> documents = new ArrayList<>();
        for (int i = 0; i < request.documents().size(); i++) {
            if (session.first(options.statement(i)).isPresent()) {
                retried.add(options.statement(i));
            } else {
                places.add(i);
                documents.add(request.documents().get(i));
            }
        }
        StatementRecorder recorded =
                new StatementRecorder(session, place -> options.statement(places.get(place)), _ -> ONE);
        InsertOutcome outcome;
        try {
            outcome = inserters
                    .apply(request.bypass())
                    .insert(namespace, documents, request.ordered(), recorded, operation);
        } catch (CommandException error) {
            if (retried.isEmpty() || documents.isEmpty() || !Inserter.isRejection(error, operation)) {
                throw error;
            }
            // The reply must count the documents of earlier attempts.
            outcome = new InsertOutcome(
                    0, Optional.empty(), WriteError.ofRemaining(0, documents.size(), request.ordered(), error));
        }
        List<WriteError> errors = new ArrayList<>();
        for (WriteError error : outcome.errors()) {
            errors.add(error.withIndex(places.get(error.index())));
        }
        RawBuilder reply = new RawBuilder().put("n", outcome.inserted() + retried.size());
        WriteReply.retried(reply, retried);
        return WriteReply.finish(reply, errors);
    }
}
