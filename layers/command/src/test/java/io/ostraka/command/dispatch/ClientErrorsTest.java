package io.ostraka.command.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

/** The labels and words of errors that drivers act on. */
class ClientErrorsTest {
    private static RawDocument request(String json) {
        return RawDocument.of(BsonDocument.parse(json));
    }

    @Test
    void onlyAKillEndsANodeStreamQuietly() {
        RawDocument getMore = request("{getMore: 1}");
        CommandException earlierRelease =
                ErrorCode.HOST_UNREACHABLE.because("The operation was interrupted because the primary stepped down");
        assertThat(DriverPhrases.avoid(earlierRelease, getMore))
                .hasMessage("The operation was stopped because the primary stepped down");
        assertThat(DriverPhrases.avoid(ErrorCode.BAD_VALUE.because("Cannot parse 'server is closed'"), getMore))
                .hasMessageNotContaining("server is closed");
        assertThat(DriverPhrases.avoid(ErrorCode.INTERRUPTED.because("operation was interrupted"), getMore))
                .hasMessage("operation was interrupted");
    }

    @Test
    void labelsDependOnTheRequestAndTheCode() {
        RawDocument watch = request("{aggregate: 1, pipeline: [{$changeStream: {}}]}");
        ErrorCode shutdown = ErrorCode.INTERRUPTED_AT_SHUTDOWN;
        assertThat(RetryLabels.opensChangeStream(watch)).isTrue();
        assertThat(RetryLabels.opensChangeStream(request("{aggregate: 1, pipeline: [1]}")))
                .isFalse();
        assertThat(RetryLabels.of(shutdown, watch, true)).containsExactly("ResumableChangeStreamError");
        assertThat(RetryLabels.of(ErrorCode.BAD_VALUE, watch, true)).isEmpty();
        assertThat(RetryLabels.of(shutdown, request("{getMore: 1}"), false)).isEmpty();
        assertThat(RetryLabels.of(shutdown, request("{insert: 'c', txnNumber: 1}"), false))
                .containsExactly("RetryableWriteError");
        assertThat(RetryLabels.of(shutdown, request("{insert: 'c', txnNumber: 1, autocommit: false}"), false))
                .containsExactly("TransientTransactionError");
    }
}
