package io.ostraka.storage.column;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.column.SeriesKeys;
import io.ostraka.core.key.RecordId;
import io.ostraka.storage.RecordStore;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Test;

class BlockTest {
    private static final List<BsonValue> ODD_VALUES = BsonArray.parse("""
[null, true, false, {$minKey: 1}, {$maxKey: 1}, {$undefined: true}, NaN, -0.0, Infinity, 4.9e-324, 1, 1.0, '', 'é', [], {},
{$numberLong: '-9223372036854775808'}, {$numberLong: '9223372036854775807'}, {$numberDecimal: '1.00'}, /a/i,
{$timestamp: {t: 1, i: 2}}, {$date: -1}, [1, [2.5, {a: [{b: [[3]]}]}]], {_id: 1, a: 2}, {a: 2, _id: 1}]
""");

    private static BsonValue value(int kind, int row, Random random) {
        return switch (kind) {
            case 0 -> new BsonInt64(random.nextLong() >> random.nextInt(64));
            case 1 -> new BsonDouble(Double.longBitsToDouble(random.nextLong()));
            case 2 -> new BsonDouble(random.nextInt(9_999) / 100.0);
            case 3 -> new BsonInt32(7 * row * row);
            case 4 ->
                new BsonObjectId(new ObjectId(ByteBuffer.allocate(12)
                        .putLong(random.nextLong())
                        .putInt(-row)
                        .array()));
            case 5 -> new BsonString("s" + random.nextInt(9));
            case 6 -> new BsonDouble(Math.PI * random.nextInt(9));
            case 7 -> new BsonInt64(Long.MIN_VALUE * random.nextInt(2));
            case 8 -> new BsonDocument("k" + random.nextInt(900), value(random.nextInt(9), row, random));
            case 9 -> BsonBoolean.TRUE;
            default -> ODD_VALUES.get(random.nextInt(ODD_VALUES.size()));
        };
    }

    private static List<Block.Entry> measurements(long seed, int rows) {
        Random random = new Random(seed);
        int[] kinds = random.ints(5, 0, 11).toArray();
        int oddPercent = List.of(0, 2, 60).get(random.nextInt(3));
        return IntStream.range(0, rows)
                .mapToObj(row -> {
                    RawBuilder document = new RawBuilder().put("_id", value(kinds[0], row, random));
                    for (int kind : kinds) {
                        if (random.nextInt(100) < oddPercent) {
                            document.put("f" + random.nextInt(300), value(10, row, random));
                        }
                        // A kind that occurs twice repeats its field name.
                        document.put("f" + kind, value(random.nextInt(100) < oddPercent ? 10 : kind, row, random));
                    }
                    RecordId id = SeriesKeys.id(
                            new byte[] {20}, 1_000L * row + random.nextInt(900) - 5_000, 1 + random.nextInt(1 << 30));
                    return new Block.Entry(
                            new RecordStore(1).key(id), document.build().toByteArray());
                })
                .toList();
    }

    @Test
    void valuesKeepTheirTypesBitsAndOrder() {
        for (int seed = 0; seed < 60; seed++) {
            List<Block.Entry> entries =
                    measurements(seed, List.of(1, 2, 3, 50, 700).get(seed % 5));
            List<Block.Entry> decoded = RecordBlock.encode(entries).stream()
                    .flatMap(block -> block.entries().stream())
                    .toList();
            assertThat(flatten(decoded)).as("seed %d", seed).isEqualTo(flatten(entries));
        }
    }

    private static List<ByteBuffer> flatten(List<Block.Entry> entries) {
        return entries.stream()
                .flatMap(entry -> Stream.of(entry.key(), entry.value()))
                .map(ByteBuffer::wrap)
                .toList();
    }

    @Test
    void everyFlippedBitIsDetected() {
        Block block = RecordBlock.encode(measurements(1, 10)).getFirst();
        for (int at = 0; at < block.encoded().length; at++) {
            byte[] damaged = block.encoded().clone();
            damaged[at] ^= (byte) (1 << (at % 8));
            assertThatThrownBy(() -> Block.open(block.lastKey(), damaged)).hasMessageContaining("checksum");
        }
    }
}
