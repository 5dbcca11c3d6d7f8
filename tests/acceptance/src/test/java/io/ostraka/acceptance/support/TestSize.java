package io.ostraka.acceptance.support;

import io.ostraka.testing.Seeds;

/**
 * Selects the size of a test for the suite that runs it. {@code ./ostraka test --long} sets the property {@code
 * ostraka.long}. Adding {@code -Dostraka.full=true} selects the full sizes, which take many hours.
 */
public final class TestSize {
    private static final boolean FULL = Boolean.getBoolean("ostraka.full");
    private static final boolean LONG = FULL || Boolean.getBoolean("ostraka.long");

    private TestSize() {}

    public static int of(int inDefaultSuite, int inLongSuite) {
        return of(inDefaultSuite, inLongSuite, inLongSuite);
    }

    public static int of(int inDefaultSuite, int inLongSuite, int full) {
        return FULL ? full : LONG ? inLongSuite : inDefaultSuite;
    }

    /** Returns the size of a test that only the long suite runs. */
    public static int ofLong(int inLongSuite, int full) {
        return FULL ? full : inLongSuite;
    }

    /** Returns a fixed seed in the default suite, and a new one in each run of the long suite. {@code --seed} overrides both. */
    public static long seed(long inDefaultSuite) {
        return LONG ? Seeds.fresh() : Seeds.fixed(inDefaultSuite);
    }
}
