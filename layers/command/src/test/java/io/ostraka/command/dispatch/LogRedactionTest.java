package io.ostraka.command.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import org.bson.BsonDocument;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogRedactionTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "{update: 'c', updates: [{q: {name: %s}, u: {$set: {token: %s, tags: [%s]}}, multi: true}], let: {limit: %s}, $db: 'd'}",
                "{find: 'c', filter: {tenant: %s}, $ostraka: {v: 1, tenant: {saas: %s}, user: 'app'}}",
                "{explain: {find: 'c', filter: {sort: {$in: [%s]}}, sort: {a: -1}, limit: 5}, verbosity: 'queryPlanner'}",
                "{bulkWrite: 1, ops: [{update: 0, filter: {a: %s}, updateMods: [{$set: {b: %s}}]}], nsInfo: [{ns: 'd.c'}]}",
                "{aggregate: 'c', pipeline: [{$match: {a: %s}}, {$group: {_id: '$b', c: {$max: {$literal: %s}}}}, {$limit: 3}]}",
                "{aggregate: 'c', pipeline: [{$lookup: {from: 'e', as: 'f', pipeline: [{$match: {a: %s, $expr: '$b'}}]}}]}"
            })
    void valuesAreReplacedAndNamesStay(String command) {
        assertThat(LogRedaction.command(BsonDocument.parse(command.replace("%s", "'$secret'")), false))
                .isEqualTo(BsonDocument.parse(command.replace("%s", "'###'")));
    }
}
