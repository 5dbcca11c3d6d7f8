package io.ostraka.query.value;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.Views;
import io.ostraka.core.column.Column;
import java.math.BigDecimal;
import java.math.BigInteger;
import org.bson.BsonDecimal128;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.bson.types.Decimal128;

/**
 * A sum whose whole numbers are exact, whose doubles carry their rounding error along, and whose type is the
 * widest of what came. One thread.
 */
public final class Total {
    private static final int LONG_DIGITS = 18;
    private static final RawDocument NO_DECIMALS = new RawBuilder()
            .put("m", new BsonDecimal128(Decimal128.POSITIVE_ZERO))
            .put("n", false)
            .put("s", BsonNull.VALUE)
            .build();

    private BigInteger whole = BigInteger.ZERO;
    /** Integers that are not yet in {@code whole}. */
    private long pending;

    private boolean anyLong;
    private double real;
    private double error;
    private boolean anyDouble;
    private BigDecimal decimal = BigDecimal.ZERO;
    private BsonValue special;
    private boolean anyDecimal;

    /** Takes in one number. */
    public void add(BsonValue number) {
        switch (number.getBsonType()) {
            case INT32 -> addInteger(number.asInt32().getValue());
            case INT64 -> {
                anyLong = true;
                addInteger(number.asInt64().getValue());
            }
            case DOUBLE -> {
                anyDouble = true;
                addDouble(number.asDouble().getValue());
            }
            default -> {
                anyDecimal = true;
                if (Arithmetic.isFinite(number)) {
                    decimal = decimal.add(Arithmetic.toBigDecimal(number), Arithmetic.DECIMAL);
                } else {
                    special = special == null ? number : Arithmetic.add(special, number);
                }
            }
        }
    }

    /** Adds the numbers among some rows of a column, and returns how many there were. */
    public int addRows(Column column, int[] rows, int from, int to) {
        byte[] types = column.types();
        long[] codes = column.codes();
        int count = to - from;
        for (int i = from; i < to; i++) {
            int row = rows[i];
            if (types[row] == Column.DOUBLE) {
                anyDouble = true;
                addDouble(Double.longBitsToDouble(codes[row]));
            } else if (types[row] == Column.INT32 || types[row] == Column.INT64) {
                anyLong |= types[row] == Column.INT64;
                addInteger(codes[row]);
            } else if (ColumnValues.get(column, row) instanceof BsonDecimal128 number) {
                add(number);
            } else {
                count--;
            }
        }
        return count;
    }

    private void addInteger(long value) {
        long sum = pending + value;
        boolean overflows = ((pending ^ sum) & (value ^ sum)) < 0;
        if (overflows) {
            carry();
        }
        pending += value;
    }

    private void carry() {
        whole = whole.add(BigInteger.valueOf(pending));
        pending = 0;
    }

    private void addDouble(double value) {
        double sum = real + value;
        if (!Double.isInfinite(sum) && !Double.isNaN(sum)) {
            error += Math.abs(real) >= Math.abs(value) ? real - sum + value : value - sum + real;
        }
        real = sum;
    }

    /** The sum so far; int32 zero of nothing. */
    public BsonValue value() {
        if (!anyDecimal && whole.signum() == 0 && (!anyDouble || pending == 0)) {
            return anyDouble
                    ? new BsonDouble(real + error)
                    : anyLong ? new BsonInt64(pending) : Values.integer(pending);
        }
        carry();
        if (anyDecimal) {
            BsonValue sum = Double.isFinite(real) ? decimalSum() : Arithmetic.toDecimal(real);
            return special == null ? sum : Decimals.add(sum, special);
        }
        if (anyDouble) {
            return new BsonDouble(
                    whole.signum() == 0 || !Double.isFinite(real)
                            ? real + error
                            : binarySum().doubleValue());
        }
        if (whole.bitLength() > 63) {
            return new BsonDouble(whole.doubleValue());
        }
        return anyLong ? new BsonInt64(whole.longValue()) : Values.integer(whole.longValue());
    }

    /** MongoDB's last digit results from adding the binary sum as two doubles, the larger one first. */
    private BsonValue decimalSum() {
        BigDecimal exact = binarySum();
        double high = exact.doubleValue();
        BsonValue sum = Decimals.add(Arithmetic.toDecimal(decimal), Decimals.precise(high));
        return Double.isFinite(high)
                ? Decimals.add(
                        sum,
                        Decimals.precise(exact.subtract(new BigDecimal(high)).doubleValue()))
                : sum;
    }

    /** The exact sum of the integers and the finite doubles. */
    private BigDecimal binarySum() {
        return new BigDecimal(whole).add(new BigDecimal(real)).add(new BigDecimal(error));
    }

    /** Returns the state for {@link #combine}. A group by many keys encodes and decodes one for each key and shard. */
    public BsonDocument toBson() {
        String integers = whole.signum() == 0
                ? Long.toString(pending)
                : whole.add(BigInteger.valueOf(pending)).toString();
        RawBuilder state = new RawBuilder(96)
                .put("w", integers)
                .put("l", anyLong)
                .put("r", real)
                .put("e", error)
                .put("d", anyDouble);
        if (anyDecimal) {
            state.put("m", Arithmetic.toDecimal(decimal))
                    .put("n", true)
                    .put("s", special == null ? BsonNull.VALUE : special);
        } else {
            state.elements(NO_DECIMALS);
        }
        return Views.of(state.build());
    }

    /** Adds a result of {@link #toBson}, which is fastest as a view. */
    public void combine(BsonDocument other) {
        String integers = other.get("w").asString().getValue();
        if (integers.length() <= LONG_DIGITS) {
            addInteger(Long.parseLong(integers));
        } else {
            whole = whole.add(new BigInteger(integers));
        }
        anyLong |= other.get("l").asBoolean().getValue();
        if (other.get("d").asBoolean().getValue()) {
            anyDouble = true;
            addDouble(other.get("r").asDouble().getValue());
            error += other.get("e").asDouble().getValue();
        }
        if (other.get("n").asBoolean().getValue()) {
            anyDecimal = true;
            decimal = decimal.add(Arithmetic.toBigDecimal(other.get("m")), Arithmetic.DECIMAL);
            if (!other.get("s").isNull()) {
                special = special == null ? other.get("s") : Arithmetic.add(special, other.get("s"));
            }
        }
    }
}
