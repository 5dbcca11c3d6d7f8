package io.ostraka.node.view;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.junit.jupiter.api.Test;

class FoundRecordsTest {
    private final FoundRecords found = new FoundRecords();

    private static KeyString key(int id) {
        return KeyString.of(new BsonInt32(id));
    }

    @Test
    void tellsWhereADocumentWasFoundLast() {
        assertThat(found.guess(1, key(7))).isEmpty();
        found.found(1, key(7), RecordId.of(70));
        assertThat(found.guess(1, key(7))).contains(RecordId.of(70));
        assertThat(found.guess(2, key(7))).isEmpty();
        found.found(1, key(7), RecordId.of(71));
        assertThat(found.guess(1, key(7))).contains(RecordId.of(71));
    }

    @Test
    void keepsMostOfTenThousandSmallNumbers() {
        for (int i = 0; i < 10_000; i++) {
            found.found(1, key(i), RecordId.of(i + 1));
        }
        long kept = 0;
        for (int i = 0; i < 10_000; i++) {
            int id = i;
            kept += found.guess(1, key(i)).filter(RecordId.of(id + 1)::equals).stream()
                    .count();
        }
        assertThat(kept).isGreaterThan(8_500); // of 65 536 places 10 000 keys that are spread evenly share 7 in 100
    }

    @Test
    void recordsThatNoNumberNamesAreNotKept() {
        found.found(
                1,
                key(1),
                RecordId.of(KeyString.of(new BsonString("clustered by a text")).bytes()));
        found.found(1, key(2), RecordId.of(Long.MAX_VALUE));
        assertThat(found.guess(1, key(1))).isEmpty();
        assertThat(found.guess(1, key(2))).isEmpty();
    }
}
