package io.ostraka.command.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class LoggedCommandTest {
    private static final int MAX_BYTES = 300;
    private static final Map<String, List<RawDocument>> UPDATES =
            Map.of("updates", Collections.nCopies(50, raw("{q: {a: 1}, u: {}}")));

    private static RawDocument raw(String json) {
        return RawDocument.of(BsonDocument.parse(json));
    }

    private static LoggedCommand log(String database, String json, Map<String, List<RawDocument>> sequences) {
        String name = BsonDocument.parse(json).getFirstKey();
        return LoggedCommand.of(name, raw(json), new Fields(name, database, raw(json), sequences), MAX_BYTES);
    }

    @Test
    void showsTheStatementsThatFitAndCountsTheRest() {
        LoggedCommand logged = log("d", "{update: 'c'}", UPDATES);
        assertThat(logged.body().size()).isLessThanOrEqualTo(MAX_BYTES);
        assertThat(logged.body().toBson().getArray("updates")).isNotEmpty().hasSize(50 - logged.omittedStatements());
    }

    @Test
    void omitsStatementsThatCanHoldCredentials() {
        assertThat(log("admin", "{update: 'system.users'}", UPDATES).omittedStatements())
                .isEqualTo(50);
    }

    @Test
    void aLongInsertKeepsItsCollectionAndTransaction() {
        assertThat(log("d", "{insert: 'c', documents: [" + "{a: 1},".repeat(50) + "{}], txnNumber: 1}", Map.of())
                        .body())
                .isEqualTo(raw("{insert: 'c', txnNumber: 1}"));
    }

    @Test
    void aBulkWriteOmitsInsertedDocuments() {
        var sequences =
                Map.of("ops", List.of(raw("{insert: 0, document: {a: 1}}")), "nsInfo", List.of(raw("{ns: 'd.c'}")));
        assertThat(log("admin", "{bulkWrite: 1}", sequences).body())
                .isEqualTo(raw("{bulkWrite: 1, nsInfo: [{ns: 'd.c'}], ops: [{insert: 0}]}"));
    }
}
