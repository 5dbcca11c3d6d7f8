package io.ostraka.core.operation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class RequestHeaderTest {
    /** Every field, as release 0.8.0 and this one send them. */
    private static final String FULL = """
            {v: 1, client: {application: {name: 'shop'}}, shape: 'AB', opid: {$numberLong: '7'}, tenant: {d: 'acme'},
             now: {$numberLong: '5'}, time: {$timestamp: {t: 1, i: 2}}, writeShape: 'CD', admitted: {$timestamp: {t: 3, i: 4}},
             writeId: {$binary: {base64: 'AAAAAAAAAAEAAAAC', subType: '00'}}, noScripts: true, set: 'shard0',
             setId: {$oid: '000000000000000000000001'}, userCreatedAt: {$timestamp: {t: 5, i: 6}}, user: 'ann', db: 'admin'}""";

    private static RawDocument raw(String json) {
        return RawDocument.of(BsonDocument.parse(json));
    }

    private static RawDocument encode(RequestHeader header) {
        RawBuilder command = new RawBuilder();
        header.appendTo(command);
        return command.buildValue().document();
    }

    @Test
    void everyFieldKeepsItsNameAndValue() {
        assertThat(encode(RequestHeader.parse(raw(FULL)))).isEqualTo(raw(FULL));
        assertThat(encode(RequestHeader.NONE)).isEqualTo(raw("{v: 1}"));
    }

    @Test
    void anUnknownFieldIsIgnoredButAnotherVersionIsNot() {
        assertThat(RequestHeader.parse(raw("{v: 1, later: 2}"))).isEqualTo(RequestHeader.NONE);
        assertThatThrownBy(() -> RequestHeader.checkVersion(raw("{v: 2}"))).hasMessageContaining("only version 1");
    }
}
