package io.ostraka.wire.server;

import static java.util.Objects.requireNonNull;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.wire.message.Message;
import io.ostraka.wire.message.Reply;
import java.util.List;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;

/** Decides whether the next batch of a cursor follows without another {@code getMore}. */
@NullMarked
final class ExhaustCursor {

    private ExhaustCursor() {}

    /**
     * Whether the server repeats the request. An empty batch ends the stream, so that an idle tailable cursor does not spin.
     * The repeated request is not charged to the memory pool, so it must be small.
     */
    static boolean continues(Message request, Reply reply) {
        if (!request.has(Message.EXHAUST_ALLOWED)
                || !"getMore".equals(request.body().firstName())
                || request.body().array().length > MemoryAccount.EXEMPT_BYTES) {
            return false;
        }
        RawCursor cursor = reply.said().find("cursor");
        if (cursor == null) {
            return false;
        }
        RawCursor batch = cursor.document().find("nextBatch");
        return batch != null
                && !batch.document().isEmpty()
                && cursor.document().get("id") instanceof BsonInt64 id
                && id.getValue() != 0;
    }

    /** Returns the request that kills the cursor of a {@code getMore}. A driver ends a stream only by disconnecting. */
    static Message kill(Message getMore) {
        RawDocument body = getMore.body();
        RawBuilder kill = new RawBuilder().value("killCursors", requireNonNull(body.find("collection")));
        kill.openArray("cursors")
                .value("0", requireNonNull(body.find("getMore")))
                .close();
        for (String name : List.of("lsid", "$db")) {
            RawCursor field = body.find(name);
            if (field != null) {
                kill.element(field);
            }
        }
        return Message.of(getMore.requestId(), kill.build());
    }
}
