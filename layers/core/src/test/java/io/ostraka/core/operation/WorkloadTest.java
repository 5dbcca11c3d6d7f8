package io.ostraka.core.operation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.time.Clock;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class WorkloadTest {
    private static Workload of(String application, String request) {
        Client client = new Client(
                1,
                "host",
                Optional.of(RawDocument.of(BsonDocument.parse("{application: {name: '" + application + "'}}"))),
                User.CLUSTER,
                false);
        RawDocument body = RawDocument.of(BsonDocument.parse(request));
        return Workload.of(new Operation(
                1, client, body.firstName(), body, Operation.Options.of("d"), Deadline.never(Clock.SYSTEM), 0));
    }

    @Test
    void valuesAndSessionsDoNotDivideAWorkload() {
        Workload workload = of("shop", "{find: 'c', filter: {tenant: 1, a: {$in: [1]}}}");

        assertThat(of("shop", "{find: 'c', filter: {tenant: 'x', a: {$in: [1, 2]}}, lsid: {id: 1}, maxTimeMS: 5}"))
                .isEqualTo(workload);
        assertThat(List.of(
                        of("report", "{find: 'c', filter: {tenant: 1, a: {$in: [1]}}}"),
                        of("shop", "{find: 'other', filter: {tenant: 1, a: {$in: [1]}}}"),
                        of("shop", "{find: 'c', filter: {tenant: 1, b: {$in: [1]}}}"),
                        of("shop", "{count: 'c', query: {tenant: 1, a: {$in: [1]}}}")))
                .doesNotContain(workload);
    }
}
