package io.ostraka.lab.input;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.script.Scripts;
import io.ostraka.core.time.Clock;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class QueryParserTest {
    @Test
    void aReportOnARouterDoesNotRunTheScriptOfARecordedQuery() {
        BsonDocument find = BsonDocument.parse(
                "{find: 'c', filter: {}, let: {v: {$function: {body: 'while (true) {}', args: [], lang: 'js'}}}}");
        Scripts scripts = Scripts.enabled((_, _) -> {
            throw new AssertionError("A sandbox was opened");
        });
        Operation report = Operation.ofProcess("shardKeyReport", "d", Deadline.never(Clock.SYSTEM));

        assertThatThrownBy(() -> {
                    try (var _ = scripts.open(report, () -> {})) {
                        QueryParser.parse("find", find, find);
                    }
                })
                .hasMessageContaining("$function cannot be used");
    }
}
