package io.ostraka.core.key;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigInteger;
import org.bson.BsonDecimal128;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.bson.types.Decimal128;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class NonCanonicalDecimalTest {
    @Test
    void keepsTheKeyAndHashThatEarlierReleasesStored() {
        BsonValue decimal = decimal(0, -30);
        BsonValue faceValue = new BsonInt32(10_000);
        assertThat(KeyString.of(decimal).bytes())
                .isEqualTo(KeyString.of(faceValue).bytes());
        assertThat(HashedValue.of(decimal)).isEqualTo(HashedValue.of(faceValue));
    }

    @Test
    void decodesToAValueWithTheSameKey() {
        for (int exponent : new int[] {-6176, -40, -34, -30, 0, 6111}) {
            KeyString key = KeyString.of(decimal(17, exponent));
            assertThat(KeyString.of(key.decode(false).getFirst())).isEqualTo(key);
        }
    }

    private static BsonValue decimal(int lastDigits, int exponent) {
        BigInteger coefficient = BigInteger.TEN.pow(34).add(BigInteger.valueOf(lastDigits));
        long high = (exponent + 6176L) << 49 | coefficient.shiftRight(64).longValue();
        return new BsonDecimal128(Decimal128.fromIEEE754BIDEncoding(high, coefficient.longValue()));
    }
}
