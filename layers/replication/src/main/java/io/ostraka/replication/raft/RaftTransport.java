package io.ostraka.replication.raft;

import io.ostraka.replication.LogPosition;
import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** Carries requests to another member's {@link RaftGroup#answer}. Thread-safe. */
@NullMarked
public interface RaftTransport {
    /**
     * Sends a small request and waits for its reply. It does not queue behind a channel's requests.
     *
     * @param address the member's {@code host:port} in the Raft configuration
     * @throws RaftTransport.RefusedException if no process listens there
     */
    byte[] call(UUID member, String address, byte[] request, long timeoutMillis) throws IOException;

    Channel open(UUID member, String address) throws IOException;

    /** Whether this member may request or grant votes for a candidate whose log ends at a position. */
    default boolean allowsCandidate(LogPosition logEnd) {
        return true;
    }

    /** Whether this voter must stop instead of truncating entries of a term, even if it has not learned of their commit. */
    default boolean keepsEntriesOf(long term) {
        return false;
    }

    /** The member's host reports that no process listens at its address. */
    final class RefusedException extends IOException {
        private static final long serialVersionUID = 1;

        public RefusedException(Throwable cause) {
            super(cause.getMessage(), cause);
        }
    }

    /** Delivers requests in order, without waiting for earlier replies. Thread-safe. */
    interface Channel extends AutoCloseable {
        /** Sends a request. It blocks while the network is congested. */
        CompletableFuture<byte[]> send(byte[] request);

        /** Fails the requests that have no reply. */
        @Override
        void close();
    }
}
