package io.ostraka.node.command.support;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.cursor.OpenCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.OperationStats;
import io.ostraka.core.operation.QueryTime;
import io.ostraka.core.operation.RequestShape;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Work;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.bson.BsonArray;

/**
 * A cursor over a document stream. It keeps its snapshot, so it returns each document once despite concurrent writes.
 */
public final class DocumentCursor implements OpenCursor {
    /** Forwards a stream's interrupt checks and statistics to the current operation. */
    public static final class Puller implements RunContext.Interruption {
        private volatile Operation operation;
        private final long openerId;
        private final List<Work> running = new ArrayList<>();

        public Puller(Operation opener) {
            operation = opener;
            openerId = opener.id();
        }

        @Override
        public OptionalLong clientOperation() {
            Operation current = operation;
            if (current.client().connectionId() == 0 || current.command().startsWith("_") || current.isAnalysis()) {
                return OptionalLong.empty();
            }
            long onRouter = current.client().header().operationId();
            return OptionalLong.of(onRouter == 0 ? openerId : -onRouter);
        }

        @Override
        public Optional<String> shapeHash() {
            Operation current = operation;
            String ofWrite = current.client().header().writeShapeHash();
            return ofWrite != null
                    ? Optional.of(ofWrite)
                    : current.examined().shape().map(RequestShape::hash);
        }

        @Override
        public boolean isRepeatable() {
            return operation.isAnalysis();
        }

        @Override
        public BsonArray userRoles() {
            return operation.client().user().roleArray();
        }

        @Override
        public Optional<QueryTime> queryTime() {
            return QueryTime.sentWith(operation);
        }

        /** Attaches the stream to the next operation. */
        public synchronized void pulledBy(Operation next) {
            if (next.examined() != operation.examined()) {
                running.removeIf(Work::isOver);
                running.forEach(work -> next.examined().add(new Since(work, work.keysExamined(), work.docsExamined())));
            }
            operation = next;
        }

        @Override
        public synchronized void began(Work work) {
            running.removeIf(Work::isOver);
            running.add(work);
            operation.examined().add(new Since(work, 0, 0));
        }

        @Override
        public void check() {
            operation.checkAlive();
        }
    }

    /** The part of a plan's work that belongs to one operation. */
    private record Since(Work work, long keysBefore, long documentsBefore) implements OperationStats.Part {
        @Override
        public String plan() {
            return work.plan();
        }

        @Override
        public boolean sorts() {
            return work.sorts();
        }

        @Override
        public long keys() {
            return work.keysExamined() - keysBefore;
        }

        @Override
        public long documents() {
            return work.docsExamined() - documentsBefore;
        }

        @Override
        public boolean isOver() {
            return work.isOver();
        }
    }

    private final DocumentStream documents;
    private final AutoCloseable view;
    private final Puller puller;
    private RawDocument kept;

    /**
     * Creates a cursor that owns the stream and the snapshot. The stream must have been created with {@code puller}.
     */
    public DocumentCursor(DocumentStream documents, AutoCloseable view, Puller puller) {
        this.documents = documents;
        this.view = view;
        this.puller = puller;
    }

    @Override
    public boolean fill(BatchReply batch, Operation operation) {
        puller.pulledBy(operation);
        if (kept == null) {
            if (batch.isFull()) {
                return false;
            }
            kept = documents.next();
        }
        while (kept != null) {
            if (!batch.add(kept)) {
                return false;
            }
            kept = null;
            if (batch.endsEarly()) {
                return false;
            }
            if (batch.isFull() && batch.count() >= batch.maxDocuments()) {
                // Reads ahead, so that the cursor does not end with an empty batch.
                kept = documents.next();
                return kept == null;
            }
            operation.checkAlive();
            kept = documents.next();
        }
        return true;
    }

    /** Returns the underlying stream. Closing it closes this cursor. */
    public DocumentStream documents() {
        return new DocumentStream() {
            @Override
            public RawDocument next() {
                return documents.next();
            }

            @Override
            public void close() {
                DocumentCursor.this.close();
            }
        };
    }

    @Override
    public void close() {
        try (AutoCloseable _ = view) {
            documents.close();
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public long bufferedBytes() {
        return kept == null ? 0 : kept.size();
    }
}
