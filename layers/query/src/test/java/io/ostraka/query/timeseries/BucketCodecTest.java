package io.ostraka.query.timeseries;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The resource holds columns that MongoDB 8.0 compressed, each with the values that were inserted, one per second. */
class BucketCodecTest {
    private static final TimeSeries SERIES = new TimeSeries("t", Optional.of("m"), 60);
    private static final long START_MILLIS = 1_704_067_200_000L;

    static Stream<Named<BsonDocument>> samples() throws IOException {
        try (InputStream in = BucketCodecTest.class.getResourceAsStream("/compressed-columns.jsonl")) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .map(BsonDocument::parse)
                    .map(sample -> Named.of(sample.getString("name").getValue(), sample));
        }
    }

    @ParameterizedTest
    @MethodSource("samples")
    void unpacksCompressedBuckets(BsonDocument sample) {
        assertThat(unpack(sample)).map(RawDocument::toBson).isEqualTo(expected(sample));
    }

    @ParameterizedTest
    @MethodSource("samples")
    void rejectsTruncatedColumns(BsonDocument sample) {
        byte[] column = sample.getDocument("data").getBinary("v").getData();
        for (int length = 0; length < column.length; length++) {
            setColumn(sample, Arrays.copyOf(column, length));
            assertThatThrownBy(() -> unpack(sample)).isInstanceOf(CommandException.class);
        }
    }

    @ParameterizedTest
    @MethodSource("samples")
    void damagedColumnsGiveValidDocumentsOrAUserError(BsonDocument sample) {
        byte[] column = sample.getDocument("data").getBinary("v").getData();
        Random random = new Random(1);
        for (int i = 0; i < 200; i++) {
            byte[] damaged = column.clone();
            damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
            setColumn(sample, damaged);
            try {
                assertThat(unpack(sample)).allMatch(row -> row.toBson().isDateTime("t"));
            } catch (CommandException rejected) {
                assertThat(rejected.code().kind()).isEqualTo(ErrorCode.Kind.USER);
            }
        }
    }

    @Test
    void bucketIdHoldsTheRoundedMinimumTime() {
        BsonDocument measurement = BsonDocument.parse("{_id: 1, t: {$date: 125500}, m: 'a', v: 1}");
        BsonDocument bucket = BucketCodec.pack(SERIES, measurement);
        assertThat(bucket.getObjectId("_id").getValue().getTimestamp()).isEqualTo(120);
        assertThat(bucket.getDocument("control")
                        .getDocument("min")
                        .getDateTime("t")
                        .getValue())
                .isEqualTo(120_000);
        assertThat(BucketCodec.unpack(SERIES, RawDocument.of(bucket))).containsExactly(RawDocument.of(measurement));
    }

    private static void setColumn(BsonDocument sample, byte[] column) {
        sample.getDocument("data").put("v", new BsonBinary((byte) CompressedColumn.SUBTYPE, column));
    }

    private static List<RawDocument> unpack(BsonDocument sample) {
        BsonDocument control = new BsonDocument("version", new BsonInt32(2))
                .append("count", new BsonInt32(expected(sample).size()));
        return BucketCodec.unpack(
                SERIES, RawDocument.of(new BsonDocument("control", control).append("data", sample.get("data"))));
    }

    private static List<BsonDocument> expected(BsonDocument sample) {
        List<BsonDocument> rows = new ArrayList<>();
        for (BsonValue run : sample.getArray("expected")) {
            BsonDocument row = run.asDocument().clone();
            for (int times = row.remove("times").asInt32().getValue(); times > 0; times--) {
                rows.add(row.clone()
                        .append("_id", new BsonInt32(rows.size()))
                        .append("t", new BsonDateTime(START_MILLIS + rows.size() * 1_000L)));
            }
        }
        return rows;
    }
}
