package io.ostraka.router.write;

import io.ostraka.command.transaction.ParticipantReply;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * A shard's reply to an insert, update, delete, {@code findAndModify} or commit. Positions count the statements of the request
 * that the shard received, not those of the client's batch.
 *
 * @param matched the documents that were inserted, matched, upserted or deleted
 * @param processed the number of statements that ran, if the shard stopped early to let the router write elsewhere
 * @param retriedStatements the client's IDs of the statements whose stored results were returned
 * @param participant present in a transaction
 */
@NullMarked
public record ShardWriteReply(
        long matched,
        long modified,
        OptionalInt processed,
        List<Upsert> upserts,
        List<WriteError> errors,
        Optional<BsonValue> writeConcernError,
        List<Integer> retriedStatements,
        Optional<ParticipantReply> participant) {

    /** The {@code _id} of a document that a statement inserted. */
    public record Upsert(int position, BsonValue id) {}

    /** An element of {@code writeErrors}. It is decoded on demand, because its details can be large. */
    public record WriteError(int position, RawDocument entry) {
        ErrorCode code() {
            return ErrorCode.of((int) number(entry.find("code"))).orElse(ErrorCode.LOCATION);
        }

        CommandException toException() {
            BsonDocument error = entry.toBson();
            error.remove("index");
            return CommandException.fromReply(error);
        }
    }

    /** Parses a reply with {@code ok: 1}. The document that {@code findAndModify} returns is not decoded. */
    public static ShardWriteReply parse(RawDocument reply) {
        long matched = 0;
        long modified = 0;
        OptionalInt processed = OptionalInt.empty();
        List<Upsert> upserts = List.of();
        List<WriteError> errors = List.of();
        Optional<BsonValue> concernError = Optional.empty();
        List<Integer> retried = List.of();
        for (RawCursor field = reply.cursor(); field.next(); ) {
            switch (field.name()) {
                case "n" -> matched = number(field);
                case "lastErrorObject" -> matched = parse(field.document()).matched();
                case "nModified" -> modified = number(field);
                case ParticipantReply.PROCESSED -> processed = OptionalInt.of((int) number(field));
                // In a lastErrorObject, this field is the _id itself, which is never an array.
                case "upserted" -> upserts = field.isArray() ? elements(field, ShardWriteReply::upsert) : List.of();
                case "writeErrors" -> errors = elements(field, each -> new WriteError(position(each), each.document()));
                case "writeConcernError" -> concernError = Optional.of(field.value());
                case "retriedStmtIds" -> retried = elements(field, each -> (int) number(each));
                case "retriedStmtId" -> retried = List.of((int) number(field));
                default -> {}
            }
        }
        return new ShardWriteReply(
                matched, modified, processed, upserts, errors, concernError, retried, ParticipantReply.of(reply));
    }

    private static Upsert upsert(RawCursor element) {
        return new Upsert(position(element), element.document().get("_id"));
    }

    private static int position(RawCursor element) {
        return (int) number(element.document().find("index"));
    }

    private static long number(RawCursor field) {
        return field.value().asNumber().longValue();
    }

    private static <T> List<T> elements(RawCursor array, Function<RawCursor, T> parser) {
        List<T> elements = new ArrayList<>();
        for (RawCursor element = array.document().cursor(); element.next(); ) {
            elements.add(parser.apply(element));
        }
        return elements;
    }

    boolean isRetried() {
        return !retriedStatements.isEmpty();
    }

    /** Whether the statement ran now and matched nothing, as when a concurrent write took its document. */
    boolean isMiss() {
        return matched == 0 && errors.isEmpty() && !isRetried();
    }

    /** Returns this reply, or throws its first write error. */
    ShardWriteReply orThrow() {
        if (!errors.isEmpty()) {
            throw errors.getFirst().toException();
        }
        return this;
    }
}
