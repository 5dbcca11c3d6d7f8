package io.ostraka.acceptance.simulation;

import java.util.Arrays;
import java.util.function.IntToDoubleFunction;
import org.jspecify.annotations.NullMarked;

/** An order of growth of an operation's {@link Cost}, from the lowest to the highest. */
@NullMarked
enum Growth {
    CONSTANT("1", 0, 0, 0),
    /** Only the size of log entries grows linearly. */
    LINEAR_LOG_BYTES("log bytes", 0, 0, 1),
    /** Sizes grow linearly. The numbers of messages and log entries grow only by one for each batch. */
    LINEAR_BYTES("bytes", 0, 1, 1),
    LINEAR("n", 1, 1, 1),
    QUADRATIC("n^2", 2, 2, 2);

    private record Margin(double factor, int count, int bytes) {}

    /** Allows for the order of threads, which changes the number of polls and the size of batches. */
    private static final Margin WIDE = new Margin(1.3, 2, 500);

    /** Allows only for longer names and numbers. */
    private static final Margin NARROW = new Margin(1.02, 0, 0);

    private static final int BATCH_BYTES = 64 << 10;

    private final String symbol;
    private final int countExponent;
    private final int messageBytesExponent;
    private final int logBytesExponent;

    Growth(String symbol, int countExponent, int messageBytesExponent, int logBytesExponent) {
        this.symbol = symbol;
        this.countExponent = countExponent;
        this.messageBytesExponent = messageBytesExponent;
        this.logBytesExponent = logBytesExponent;
    }

    static Growth parse(String symbol) {
        return Arrays.stream(values())
                .filter(growth -> growth.symbol.equals(symbol))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("Unknown order of growth: " + symbol));
    }

    String symbol() {
        return symbol;
    }

    /** Whether a cost grew by at most this order, when the cluster grew by a ratio. */
    boolean allows(Cost small, Cost large, double ratio) {
        return allows(small, large, ratio, WIDE);
    }

    /** Whether a cost grew by more than each lower order. Otherwise this order would hide a regression. */
    boolean isTight(Cost small, Cost large, double ratio) {
        return Arrays.stream(values())
                .takeWhile(growth -> growth != this)
                .noneMatch(lower -> lower.allows(small, large, ratio, NARROW));
    }

    private boolean allows(Cost small, Cost large, double ratio, Margin margin) {
        IntToDoubleFunction limit = exponent -> margin.factor * Math.pow(ratio, exponent);
        long extra = margin.count + (this == LINEAR_BYTES ? large.messageBytes() / BATCH_BYTES : 0);
        return large.messages() <= small.messages() * limit.applyAsDouble(countExponent) + extra
                && large.entries() <= small.entries() * limit.applyAsDouble(countExponent) + extra
                && large.messageBytes()
                        <= small.messageBytes() * limit.applyAsDouble(messageBytesExponent) + margin.bytes
                && large.logBytes() <= small.logBytes() * limit.applyAsDouble(logBytesExponent) + margin.bytes;
    }
}
