package io.ostraka.undo.apply;

import static io.ostraka.sync.client.Bsons.text;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoCursor;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.Failures;
import io.ostraka.undo.plan.Batch;
import io.ostraka.undo.plan.Change;
import io.ostraka.undo.plan.Identity;
import io.ostraka.undo.plan.StoredDocuments;
import io.ostraka.undo.source.CollectionInfo;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Sends the reads and writes of one collection in a session, with the documents' bytes unchanged. */
@NullMarked
final class Statements {
    /** The server rejected a document, for a reason that a retry does not change. */
    static final class RejectedException extends RuntimeException {
        RejectedException(String reason) {
            super(reason);
        }

        String reason() {
            return "the server rejected it: " + getMessage();
        }
    }

    private final Endpoint endpoint;
    private final ClientSession session;
    private final Namespace namespace;
    private final Identity identity;
    private final boolean bypassValidation;

    Statements(Endpoint endpoint, ClientSession session, CollectionInfo collection, boolean bypassValidation) {
        this.endpoint = endpoint;
        this.session = session;
        this.bypassValidation = bypassValidation;
        namespace = Namespace.parse(collection.namespace());
        identity = new Identity(collection);
    }

    Identity identity() {
        return identity;
    }

    /** Reads what is stored where changes would write. */
    StoredDocuments read(List<Change> changes) {
        RawDocument filter = identity.filter(
                changes.stream().flatMap(change -> change.documents().stream()).toList(), true);
        MongoCursor<RawBsonDocument> cursor = endpoint.collection(namespace.toString())
                .find(session, new RawBsonDocument(filter.toByteArray()), RawBsonDocument.class)
                .batchSize(changes.size() + 1)
                .cursor();
        return new StoredDocuments(
                identity,
                Stream.iterate(cursor, MongoCursor::hasNext, same -> same)
                        .map(MongoCursor::next)
                        .map(Bsons::raw)
                        .onClose(cursor::close));
    }

    /** Returns the value of an expression for the first document that matches. */
    Optional<BsonValue> evaluate(RawDocument filter, BsonDocument expression) {
        return Optional.ofNullable(endpoint.collection(namespace.toString())
                        .find(session, new RawBsonDocument(filter.toByteArray()))
                        .projection(Bsons.doc("_id", 0, "value", expression))
                        .first())
                .map(found -> found.get("value"));
    }

    /** Returns the number of documents that it deleted. */
    long delete(List<RawDocument> filters) {
        return write(
                "delete",
                "deletes",
                filters.stream()
                        .map(filter -> new RawBuilder()
                                .put("q", filter)
                                .put("limit", 1)
                                .build())
                        .toList());
    }

    /** Takes statements with {@code q} and {@code u}, and returns the number of documents that matched. */
    long update(List<RawDocument> statements) {
        return write("update", "updates", statements);
    }

    long insert(List<RawDocument> documents) {
        return write("insert", "documents", documents);
    }

    private long write(String command, String field, List<RawDocument> statements) {
        long count = 0;
        for (int next = 0; next < statements.size(); ) {
            RawBuilder request = new RawBuilder().put(command, namespace.collection());
            if (!command.equals("delete")) {
                request.put("bypassEmptyTsReplacement", true).put("bypassDocumentValidation", bypassValidation);
            }
            request.openArray(field);
            int first = next;
            do {
                request.put(Integer.toString(next - first), statements.get(next));
                next++;
            } while (next < statements.size()
                    && request.size() + statements.get(next).size() <= Batch.MAX_BYTES);
            count += run(request.close().build());
        }
        return count;
    }

    private long run(RawDocument command) {
        BsonDocument reply = endpoint.client()
                .getDatabase(namespace.database())
                .runCommand(
                        session,
                        new RawBsonDocument(command.array(), command.offset(), command.size()),
                        BsonDocument.class);
        for (BsonDocument error : Bsons.documents(reply, "writeErrors")) {
            throw Failures.concernsDocument(error.getNumber("code").intValue())
                    ? new RejectedException(text(error, "errmsg"))
                    : Failures.of(error);
        }
        return Bsons.number(reply, "n");
    }
}
