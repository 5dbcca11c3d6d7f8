package io.ostraka.command.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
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
    void samplesAllPartsOfABatch() {
        var deletes = IntStream.range(0, 100)
                .mapToObj(i -> raw("{q: {part: " + i / 25 + "}}"))
                .toList();
        assertThat(log("d", "{delete: 'c'}", Map.of("deletes", deletes)).body().toString())
                .containsSubsequence(": 0", ": 1", ": 2", ": 3");
    }

    @Test
    void aLongUpdateKeepsItsFilter() {
        String update = "{$set: {b: 2, c: '" + "x".repeat(995) + "'}}";
        String shown = "{$set: {b: 2, c: ['1000 bytes omitted']}}";
        for (String command : List.of(
                "{update: 'c', updates: [{q: {a: 1}, u: #}]}", "{findAndModify: 'c', query: {a: 1}, update: [#]}")) {
            assertThat(log("d", command.replace("#", update), Map.of()).body())
                    .isEqualTo(raw(command.replace("#", shown)));
        }
        String wide = "{b: '#', c: '#'}".replace("#", "x".repeat(200));
        assertThat(log("d", "{update: 'c', updates: [{q: {a: 1}, u: " + wide + "}]}", Map.of())
                        .body())
                .isEqualTo(raw("{update: 'c', updates: [{q: {a: 1}}]}"));
    }

    @Test
    void masksPasswordHashes() {
        String command = "{updates: [{u: {user: 'u', credentials: #}}, {u: {$set: {'credentials.SCRAM-SHA-1': #}}}]}";
        assertThat(Secrets.maskCredentials("admin", raw(command.replace("#", "{storedKey: 'k'}"))))
                .isEqualTo(raw(command.replace("#", "'xxx'")));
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
