package io.ostraka.acceptance.security;

import static io.ostraka.acceptance.security.WireClient.code;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Sends single values that could fill a 512 MB heap, or occupy a thread without a check for interruption. */
@Tag("long")
@Timeout(120)
class AmplifiedValueTest extends SmallServersFixture {
    private static final int MAX_TIME_MS_EXPIRED = 50;
    private static final String DEEP_PATH = "'deep" + ".0".repeat(110) + "'";
    private static final String MARKS = "'a" + "\u0301\u0316".repeat(400_000) + "'";

    @BeforeAll
    void createCollections() throws IOException {
        for (String setup : List.of(
                "{createIndexes: 'texts', indexes: [{key: {t: 'text'}, name: 't'}]}",
                "{insert: 'values', documents: [{a: [" + "1,".repeat(200_000) + "], deep: " + "[{'0': ".repeat(60) + 1
                        + "}]".repeat(60) + "," + join(150_000, i -> "k" + i + ": 1") + "}]}")) {
            assertThat(send(setup).toBson()).doesNotContainKeys("code", "writeErrors");
        }
    }

    @Test
    void smallBinaryMasksAreChargedBeforeParsing() throws IOException {
        assertReplyContains(
                "Parsing the request needs",
                "{find: 'values', filter: {" + join(3_000, i -> "k" + i + ": {$bitsAnySet: " + mask(1_000) + "}")
                        + "}}");
    }

    @Test
    void aLargeBinaryMaskIsNotExpanded() throws IOException {
        assertReplyContains("\"n\": 1", "{count: 'values', query: {k1: {$bitsAnySet: " + mask(4_000_000) + "}}}");
        assertReplyContains("\"n\": 0", "{count: 'values', query: {k1: {$bitsAllSet: " + mask(4_000_000) + "}}}");
    }

    private static String mask(int base64Characters) {
        return "{$binary: {subType: '00', base64: '" + "/".repeat(base64Characters) + "'}}";
    }

    @Test
    void aCollationKeyIsChargedBeforeItIsBuilt() throws IOException {
        assertThat(code(send("{find: 'values', filter: {a: '" + "\uFDFA".repeat(4_000_000)
                        + "'}, collation: {locale: 'en', strength: 5}}")))
                .isEqualTo(EXCEEDED_MEMORY_LIMIT);
    }

    @Test
    void aLongNumericPathIsResolved() throws IOException {
        assertReplyContains("\"n\": 0", "{count: 'values', query: {" + DEEP_PATH + ": 5}}");
        assertReplyContains("\"n\": 1", "{count: 'values', query: {" + DEEP_PATH + ": 1}}");
    }

    @Test
    void longRunsOfMarksAreIndexedButNotCollated() throws IOException {
        assertReplyContains("\"n\": 1", "{insert: 'texts', documents: [{t: " + MARKS + "}]}");
        assertReplyContains(
                "combining marks", "{find: 'values', filter: {a: " + MARKS + "}, collation: {locale: 'vi'}}");
        assertReplyContains("non-ASCII", "{createUser: 'marks', roles: [], pwd: " + MARKS + "}");
    }

    @Test
    void slowStringsCanBeIndexedAndDeleted() throws IOException {
        assertReplyContains(
                "\"numIndexesAfter\": 3",
                "{createIndexes: 'slow', indexes: [{key: {t: 'text'}, name: 't'}, {key: {c: 1}, name: 'c', collation: {locale: 'vi'}}]}");
        assertReplyContains(
                "\"n\": 1",
                "{insert: 'slow', documents: [{language: 'de', t: '" + "ae".repeat(140_000) + "', c: 'a"
                        + "\u0301\u0316".repeat(10_000) + "'}]}");
        assertReplyContains("\"n\": 1", "{delete: 'slow', deletes: [{q: {}, limit: 0}]}");
    }

    @Test
    void aWordThatTakesTooLongToStemIsRejected() throws IOException {
        assertReplyContains(
                "Cannot stem", "{insert: 'texts', documents: [{language: 'de', t: '" + "ae".repeat(2_000_000) + "'}]}");
    }

    @Test
    void longStringsChangeCase() throws IOException {
        assertReplyContains("\"n\": 1", "{insert: 'texts', documents: [{t: '" + "Σ".repeat(100_000) + "'}]}");
        assertReplyContains(
                "day of a week",
                "{find: 'values', filter: {$expr: {$dateTrunc: {date: '$$NOW', unit: 'week', startOfWeek: '"
                        + "ß".repeat(2_000_000) + "'}}}}");
    }

    @Test
    void workOnOneDocumentCanTimeOut() throws IOException {
        for (String query : List.of(
                "filter: {$jsonSchema: {required: ['deep" + ".0".repeat(110) + ".x']}}",
                "filter: {$jsonSchema: {required: [" + join(150_000, i -> "'k" + i + "'") + "]}}",
                "filter: {a: {$bitsAnySet: [" + "9,".repeat(300_000) + "]}}",
                "filter: {a: {$in: [" + join(30_000, i -> "/x" + i + "/") + "]}}",
                "projection: {" + join(50_000, i -> "z" + i + ": {$max: '$a'}") + "}")) {
            // A router would report the timeout even if the member kept working.
            try (WireClient client = new WireClient(servers.member, "root")) {
                assertThat(code(client.send(WireClient.command("{find: 'values', maxTimeMS: 1000, " + query + "}"))))
                        .isEqualTo(MAX_TIME_MS_EXPIRED);
            }
        }
    }

    private void assertReplyContains(String expected, String command) throws IOException {
        assertThat(send(command).toBson().toJson()).contains(expected);
    }
}
