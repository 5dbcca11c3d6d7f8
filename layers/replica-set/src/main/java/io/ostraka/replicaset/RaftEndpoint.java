package io.ostraka.replicaset;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Client;
import io.ostraka.replication.raft.RaftFailure;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.storage.StorageFailure;
import io.ostraka.wire.message.ClusterProtocol;
import io.ostraka.wire.message.Compressor;
import io.ostraka.wire.message.Message;
import io.ostraka.wire.message.Reply;
import io.ostraka.wire.server.RequestHandler;
import io.ostraka.wire.transport.FrameBounds;
import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the Raft messages of other members straight to Raft, and all other requests to the dispatcher. The connection was
 * authenticated once, and Raft limits its own messages, so they need no operation, admission or statistics. Thread-safe.
 *
 * <pre>{ _ostrakaRaft: 1, body, size? }  →  { body, snappy: true, superseded? }</pre>
 *
 * If {@code size} is present, Snappy has compressed the body from that size.
 */
@NullMarked
public final class RaftEndpoint implements RequestHandler {
    /** The reply field by which a member accepts compressed messages. */
    static final String SNAPPY = "snappy";

    private static final Logger LOG = LoggerFactory.getLogger(RaftEndpoint.class);

    private static final String BODY = "body";

    /** The length and the subtype of a binary value. */
    private static final int BINARY_HEADER_BYTES = 5;

    /** Fits the fields beside the body. */
    private static final int FIELD_BYTES = 80;

    private final ReplicaSet set;
    private final RequestHandler others;

    public RaftEndpoint(ReplicaSet set, RequestHandler others) {
        this.set = set;
        this.others = others;
    }

    /** Starts the request for a Raft message. */
    static RawBuilder request(byte[] message, boolean compress) {
        byte[] body = compress ? Compressor.SNAPPY.compress(message, 0, message.length) : message;
        RawBuilder request = new RawBuilder(body.length + FIELD_BYTES).put(ClusterProtocol.RAFT, 1);
        request.reserveBinary(BODY, body.length).put(body);
        return compress ? request.put("size", message.length) : request;
    }

    /** Returns the Raft message in a request or a reply, which is empty if there is none. */
    static byte[] messageOf(RawDocument carrier) {
        RawCursor body = carrier.find(BODY);
        if (body == null || body.type() != BsonType.BINARY) {
            return new byte[0];
        }
        int start = body.valueOffset() + BINARY_HEADER_BYTES;
        int length = body.valueSize() - BINARY_HEADER_BYTES;
        RawCursor size = carrier.find("size");
        if (size == null || size.type() != BsonType.INT32) {
            return Arrays.copyOfRange(body.array(), start, start + length);
        }
        byte[] message = new byte[Math.clamp(size.int32(), 0, FrameBounds.DEFAULT.maxBytes())];
        Compressor.SNAPPY.decompress(body.array(), start, length, message, 0);
        return message;
    }

    @Override
    public Reply run(Message message, Client client, CompletableFuture<CommandException> killed) throws IOException {
        if (!client.ofCluster() || !message.body().startsWith(ClusterProtocol.RAFT)) {
            return others.run(message, client, killed);
        }
        try {
            byte[] answer = set.answer(messageOf(message.body()));
            RawBuilder reply = new RawBuilder(answer.length + FIELD_BYTES);
            reply.reserveBinary(BODY, answer.length).put(answer);
            if (!RaftGroup.isAnswer(answer)) {
                reply.put(SupersededGroups.FIELD, set.superseded().all());
            }
            return Reply.of(reply.put(SNAPPY, true).put("ok", 1.0).buildShortLived());
        } catch (CommandException error) {
            return Reply.of(RawDocument.of(error.toReply()));
        } catch (RaftFailure | StorageFailure failed) {
            return failure(failed);
        } catch (RuntimeException | OutOfMemoryError unexpected) {
            // Throwing would close a connection that other requests share.
            LogEvent.log(LOG.atError(), 20_009_139, "A Raft message failed unexpectedly", unexpected);
            return failure(unexpected);
        }
    }

    private static Reply failure(Throwable cause) {
        return Reply.of(RawDocument.of(ErrorCode.INTERNAL_ERROR
                .because("%s", String.valueOf(cause.getMessage()))
                .toReply()));
    }
}
