package io.ostraka.status;

import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** A connection to the routers of a cluster. */
@NullMarked
interface OverviewSource extends AutoCloseable {
    String COMMAND = "clusterOverview";

    /** The time in which one of the routers must accept a connection. */
    int CONNECT_MILLIS = 10_000;

    /** Exceeds the sum of the timeouts with which a router probes frozen processes. */
    int REPLY_MILLIS = 30_000;

    /** Returns the reply of {@code clusterOverview} from any router that runs. */
    BsonDocument read() throws Unavailable;

    @Override
    void close();

    /** No router has returned an overview. */
    final class Unavailable extends Exception {
        private static final long serialVersionUID = 1;

        private final boolean retryable;

        Unavailable(String message, boolean retryable, Throwable cause) {
            super(message, cause);
            this.retryable = retryable;
        }

        static Unavailable notARouter(Throwable cause) {
            return new Unavailable(
                    "The server is not an Ostraka router. Name the --port of 'ostraka start' or of mongos.",
                    false,
                    cause);
        }

        boolean isRetryable() {
            return retryable;
        }
    }
}
