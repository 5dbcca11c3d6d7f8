package io.ostraka.acceptance.support;

import java.util.List;
import java.util.Random;

/** The values of the option {@code layout}. */
public final class Layouts {
    public static final List<String> ALL = List.of("shardKey", "insertion");

    private Layouts() {}

    public static String draw(Random random) {
        return ALL.get(random.nextInt(ALL.size()));
    }
}
