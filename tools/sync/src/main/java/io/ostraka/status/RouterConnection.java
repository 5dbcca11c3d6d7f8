package io.ostraka.status;

import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** A connection to the routers of a cluster. */
@NullMarked
interface RouterConnection extends AutoCloseable {
    /** The time in which one of the routers must accept a connection. */
    int CONNECT_MILLIS = 10_000;

    /**
     * What differs between the tools.
     *
     * @param role the role that its user needs
     * @param replyMillis the longest wait for a reply
     */
    record Tool(String name, String role, long replyMillis) {}

    /** Runs an administrative command on any router that replies. */
    BsonDocument run(BsonDocument command) throws Unavailable;

    @Override
    void close();

    /** No router has run the command. */
    final class Unavailable extends Exception {
        private static final long serialVersionUID = 1;

        private final boolean retryable;

        Unavailable(String message, boolean retryable, Throwable cause) {
            super(message, cause);
            this.retryable = retryable;
        }

        static Unavailable notARouter(Throwable cause) {
            return new Unavailable(
                    "The server is not an Ostraka router, or runs an earlier release. Name the --port of 'ostraka start' or of mongos.",
                    false,
                    cause);
        }

        boolean isRetryable() {
            return retryable;
        }
    }
}
