package io.ostraka.node.command.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonDocument;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MirroredQueryTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            {find: 'c', filter: {a: 1}, tailable: true, lsid: {}, txnNumber: 1}  | {find: 'c', filter: {a: 1}, $db: 'd'}
            {aggregate: 'c', pipeline: [{$match: {a: 1}}, {$out: 'x'}], cursor: {}} | {aggregate: 'c', pipeline: [{$match: {a: 1}}], $db: 'd'}
            {aggregate: 'c', pipeline: [{$changeStream: {}}], cursor: {}} |
            {aggregate: 1, pipeline: [{$match: {}}], cursor: {}} |
            {update: 'c', updates: [{q: {a: 1}, u: {b: 1}, hint: 'a', multi: true}]} | {find: 'c', limit: 1, filter: {a: 1}, hint: 'a', $db: 'd'}
            {findAndModify: 'c', query: {a: 1}, sort: {b: 1}, remove: true} | {find: 'c', limit: 1, filter: {a: 1}, sort: {b: 1}, $db: 'd'}
            {bulkWrite: 1, ops: [{delete: 1, filter: {a: 1}}], nsInfo: [{ns: 'x.y'}, {ns: 'e.f'}]} | {find: 'f', limit: 1, filter: {a: 1}, $db: 'e'}
            {bulkWrite: 1, ops: [{insert: 0, document: {}}], nsInfo: [{ns: 'x.y'}]} |
            """)
    void onlyTheQueryIsMirrored(String request, String expected) {
        RawDocument body = RawDocument.of(BsonDocument.parse(request));

        assertThat(MirroredQuery.of(body.firstName(), new Fields(body.firstName(), "d", body, Map.of()))
                        .map(RawDocument::toBson))
                .isEqualTo(Optional.ofNullable(expected).map(BsonDocument::parse));
    }
}
