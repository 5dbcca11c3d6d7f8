package io.ostraka.command.transaction;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The field that a shard adds to its reply to a statement with {@link ParticipantOptions}.
 *
 * @param time the cluster time of the shard's snapshot
 * @param wrote whether the transaction has changed anything on the shard
 * @param batched whether the shard has followed a {@link StatementBatch}, and has skipped all statements with write errors
 * @param relocated an updated or upserted document that the router must insert on the shard that owns its key
 */
@NullMarked
public record ParticipantReply(
        long time, boolean wrote, boolean batched, Optional<RawDocument> relocated, List<EntryChanges> entryChanges) {

    /** In the reply to a batch that stopped at a relocated document or a change of entries: the number of statements that ran. */
    public static final String PROCESSED = "nProcessed";

    public static Optional<ParticipantReply> of(RawDocument reply) {
        return Optional.ofNullable(reply.find(ParticipantOptions.FIELD))
                .map(RawCursor::document)
                .map(field -> new ParticipantReply(
                        field.find("time").int64(),
                        field.find("wrote") != null,
                        field.find("batched") != null,
                        Optional.ofNullable(field.find("relocated")).map(RawCursor::document),
                        EntryChanges.parseAll(field)));
    }

    public RawDocument addTo(RawDocument reply) {
        RawBuilder result = new RawBuilder(reply.size() + 64)
                .elements(reply)
                .openDocument(ParticipantOptions.FIELD)
                .put("time", time);
        if (wrote) {
            result.put("wrote", true);
        }
        if (batched) {
            result.put("batched", true);
        }
        relocated.ifPresent(document -> result.put("relocated", document));
        EntryChanges.putAll(result, entryChanges);
        return result.close().build();
    }
}
