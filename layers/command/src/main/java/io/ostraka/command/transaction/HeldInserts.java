package io.ostraka.command.transaction;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import java.util.BitSet;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Marks the upserts of a request that may update a document but not insert one, because the router must first look for their
 * {@code _id} on the other shards.
 */
@NullMarked
public final class HeldInserts {
    /** Every release accepts this field on any command, so a shard that does not know the marks ignores them. */
    private static final String OPTIONS = "$queryOptions";

    private static final String FIELD = "heldInserts";

    private HeldInserts() {}

    /** Marks statements by their positions in the command. */
    public static RawDocument addTo(RawDocument command, BitSet positions) {
        return new RawBuilder(command.size() + 64)
                .elements(command)
                .openDocument(OPTIONS)
                .put(FIELD, new BsonBinary(positions.toByteArray()))
                .close()
                .build();
    }

    /** Returns the positions of the marked statements. */
    public static BitSet of(Operation operation) {
        RawCursor options = operation.client().ofCluster() ? operation.request().find(OPTIONS) : null;
        return options != null && options.isDocument() && options.document().get(FIELD) instanceof BsonBinary marks
                ? BitSet.valueOf(marks.getData())
                : new BitSet();
    }

    /** Returns the error of a marked statement that matches nothing. */
    public static CommandException error() {
        return ErrorCode.WOULD_CHANGE_OWNING_SHARD
                .because("The upsert cannot insert until the router has looked for its _id on the other shards")
                .with(new BsonDocument(FIELD, BsonBoolean.TRUE));
    }

    public static boolean isCauseOf(CommandException error) {
        return error.extra().containsKey(FIELD);
    }
}
