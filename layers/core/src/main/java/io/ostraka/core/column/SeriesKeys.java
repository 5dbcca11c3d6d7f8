package io.ostraka.core.column;

import io.ostraka.core.bson.Bytes;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import java.util.Arrays;
import org.bson.BsonDateTime;
import org.jspecify.annotations.NullMarked;

/** Takes apart and builds the record IDs of measurements: the KeyString of the metadata, if any, and the time, and then a number. */
@NullMarked
public final class SeriesKeys {
    private static final byte[] TIME = KeyString.of(new BsonDateTime(0)).bytes();

    private SeriesKeys() {}

    /** Returns the encoded metadata. */
    public static byte[] series(RecordId id) {
        byte[] key = id.orderKey();
        return Arrays.copyOf(key, key.length - TIME.length);
    }

    public static long time(RecordId id) {
        byte[] key = id.orderKey();
        return Long.reverseBytes(Bytes.getLong(key, key.length - TIME.length + 1)) ^ Long.MIN_VALUE;
    }

    public static RecordId id(byte[] series, long time, long number) {
        return RecordId.of(before(series, time), number);
    }

    /** Returns a bound just before a series' records of a time, which is also their order key. */
    public static byte[] before(byte[] series, long time) {
        byte[] key = Arrays.copyOf(series, series.length + TIME.length);
        System.arraycopy(TIME, 0, key, series.length, TIME.length);
        Bytes.putLong(key, series.length + 1, Long.reverseBytes(time ^ Long.MIN_VALUE));
        return key;
    }

    /** Returns a bound just after a series' records of a time. */
    public static byte[] after(byte[] series, long time) {
        byte[] key = before(series, time);
        key[key.length - 1]++;
        return key;
    }
}
