package io.ostraka.command.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Connection;
import io.ostraka.core.operation.User;
import java.util.Optional;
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
    void driversWithoutHelloOkAreToldNotMaster() {
        Client driver = new Client(1, "driver", Optional.empty(), User.NOBODY, false, new Connection());
        Client router = new Client(2, "router", Optional.empty(), User.CLUSTER, true, new Connection());
        CommandException secondary = ErrorCode.NOT_PRIMARY_NO_SECONDARY_OK.because("not primary and secondaryOk=false");

        assertThat(DriverPhrases.forClient(secondary, driver)).hasMessage("not master and slaveOk=false");
        assertThat(DriverPhrases.forClient(ErrorCode.NOT_WRITABLE_PRIMARY.because("stepped down"), driver))
                .hasMessage("not master: stepped down");
        assertThat(DriverPhrases.forClient(ErrorCode.BAD_VALUE.because("not primary"), driver))
                .hasMessage("not primary");
        assertThat(DriverPhrases.forClient(secondary, router)).isSameAs(secondary);

        driver.connection().markHelloOk();
        assertThat(DriverPhrases.forClient(secondary, driver)).isSameAs(secondary);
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
