package io.ostraka.testing;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * The source of seeds for random tests. {@code ./ostraka test --seed} overrides it, and a failure prints the seed that
 * its test class took from here. Thread-safe.
 */
@NullMarked
public final class Seeds {
    /** {@code --seed} sets the first. The others are earlier names for it. */
    private static final List<String> PROPERTIES = List.of(
            "ostraka.seed",
            "combination.seed",
            "differential.seed",
            "ostraka.fuzz.seed",
            "ostraka.input.seed",
            "power.seed",
            "raft.seed",
            "reference.seed",
            "search.seed",
            "seed",
            "simulation.seed",
            "sizes.seed");

    private static final long FRESH = System.nanoTime() & Long.MAX_VALUE;
    private static final Set<String> CLASSES_WITH_FRESH_SEED = ConcurrentHashMap.newKeySet();
    private static final Map<String, Long> FAILED_SEEDS = new ConcurrentHashMap<>();

    private Seeds() {}

    /** Returns the seed from the command line. A test of many seeds must then run that one alone. */
    public static Optional<Long> given() {
        return PROPERTIES.stream().map(Long::getLong).filter(Objects::nonNull).findFirst();
    }

    /** Returns the given seed, or else the fixed one. */
    public static long fixed(long seed) {
        return given().orElse(seed);
    }

    /** Returns the given seed, or else one that is new in each JVM. */
    public static long fresh() {
        CLASSES_WITH_FRESH_SEED.addAll(callers());
        return fixed(FRESH);
    }

    static long freshFor(Class<?> testClass) {
        CLASSES_WITH_FRESH_SEED.add(outermost(testClass.getName()));
        return fixed(FRESH);
    }

    /** Names the seed that failed in a test of many seeds. The first call of a test counts. */
    public static void failed(long seed) {
        callers().forEach(caller -> FAILED_SEEDS.putIfAbsent(caller, seed));
    }

    /** Returns the seed that repeats the test of this class that has just ended, if it needs one. */
    static Optional<Long> takeSeedOf(String testClass) {
        return Optional.ofNullable(FAILED_SEEDS.remove(testClass))
                .or(Seeds::given)
                .or(() -> Optional.of(FRESH).filter(_ -> CLASSES_WITH_FRESH_SEED.contains(testClass)));
    }

    static String outermost(String className) {
        return className.replaceFirst("\\$.*", "");
    }

    private static List<String> callers() {
        return StackWalker.getInstance()
                .walk(frames ->
                        frames.map(frame -> outermost(frame.getClassName())).toList());
    }
}
