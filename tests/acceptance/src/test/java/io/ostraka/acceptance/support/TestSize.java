package io.ostraka.acceptance.support;

/** Sizes of tests that run in both suites. {@code ./ostraka test --long} sets the property {@code ostraka.long}. */
public final class TestSize {
    private TestSize() {}

    public static int of(int inDefaultSuite, int inLongSuite) {
        return Boolean.getBoolean("ostraka.long") ? inLongSuite : inDefaultSuite;
    }
}
