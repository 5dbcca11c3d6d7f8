package io.ostraka.core.key;

import static org.assertj.core.api.Assertions.assertThat;

import org.bson.BsonDecimal128;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.types.Decimal128;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HashedValueTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{v: 42}|-944302157085130861",
                "{v: 0}|4854801880128277513",
                "{v: 1}|5902408780260971510",
                "{v: 1.0}|5902408780260971510",
                "{v: 1.99999}|5902408780260971510",
                "{v: {$numberLong: '1'}}|5902408780260971510",
                "{v: {$numberDouble: 'NaN'}}|4854801880128277513",
                "{v: null}|2338878944348059895",
                "{v: 'a'}|2780795045148116090"
            })
    void isThePublishedHash(String document, long hash) {
        assertThat(HashedValue.of(BsonDocument.parse(document).get("v"))).isEqualTo(hash);
    }

    /** MongoDB rounds a decimal but truncates a double, so its hashed index misses one of two equal numbers. */
    @ParameterizedTest
    @ValueSource(strings = {"1.5", "7.75", "-7.75"})
    void aDecimalHasTheHashOfAnEqualDouble(String number) {
        assertThat(HashedValue.of(new BsonDecimal128(Decimal128.parse(number))))
                .isEqualTo(HashedValue.of(new BsonDouble(Double.parseDouble(number))));
    }
}
