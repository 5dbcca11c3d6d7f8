package io.ostraka.command.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Tenant;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TenantFieldsTest {
    private static final TenantFields FIELDS = new TenantFields(Map.of("d", "t", "nested", "org.id"));

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    d      | {find: 'c', filter: {t: 1}}                                          | 1
                    d      | {find: 'c', filter: {t: {$eq: 1.0}}}                                 | 1
                    d      | {count: 'c', query: {$and: [{a: 2}, {t: {$in: [1]}}]}}               | 1
                    d      | {find: 'c', filter: {t: {$in: [1, 2]}}}                              |
                    d      | {find: 'c', filter: {$or: [{t: 1}, {a: 1}]}}                         |
                    d      | {find: 'c', filter: {t: /1/}}                                        |
                    d      | {find: 'c', filter: {t: null}}                                       |
                    d      | {find: 'c', filter: 1}                                               |
                    other  | {find: 'c', filter: {t: 1}}                                          |
                    d      | {aggregate: 'c', pipeline: [{$match: {t: 1}}]}                       | 1
                    d      | {aggregate: 'c', pipeline: [{$set: {t: 2}}, {$match: {t: 1}}]}       |
                    d      | {insert: 'c', documents: [{t: 1}, {t: NumberLong(1)}]}               | 1
                    d      | {insert: 'c', documents: [{t: 1}, {t: 2}]}                           |
                    d      | {update: 'c', updates: [{q: {t: 1}}, {q: {}}]}                       |
                    d      | {delete: 'c', deletes: [{q: {t: 1}}]}                                | 1
                    nested | {insert: 'c', documents: [{org: {id: 1}}]}                           | 1
                    nested | {findAndModify: 'c', query: {'org.id': 1}}                           | 1
                    admin  | {bulkWrite: 1, nsInfo: [{ns: 'd.c'}], ops: [{insert: 0, document: {t: 1}}, {delete: 0, filter: {t: 1}}]} | 1
                    admin  | {bulkWrite: 1, nsInfo: [], ops: [{insert: 0, document: {t: 1}}]}     |
                    """)
    void aRequestBelongsToTheOneTenantThatItNames(String database, String json, Integer tenant) {
        RawDocument request = RawDocument.of(BsonDocument.parse(json));
        assertThat(FIELDS.tenantOf(request.firstName(), new Fields(request.firstName(), database, request, Map.of())))
                .isEqualTo(Optional.ofNullable(tenant)
                        .map(id -> Tenant.require(database.equals("admin") ? "d" : database, new BsonInt32(id))));
    }
}
