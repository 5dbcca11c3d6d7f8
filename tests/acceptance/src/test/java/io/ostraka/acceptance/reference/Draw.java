package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.bson.BsonDocument;

/** Seeded choices for generators. Values are written in shell syntax, which {@link #document} parses. */
final class Draw {
    private final SplittableRandom random;

    Draw(long seed) {
        random = new SplittableRandom(seed);
    }

    int below(int bound) {
        return random.nextInt(bound);
    }

    /** Both bounds are inclusive. */
    int between(int min, int max) {
        return random.nextInt(min, max + 1);
    }

    long anyLong() {
        return random.nextLong();
    }

    boolean percent(int chance) {
        return below(100) < chance;
    }

    String pick(String... choices) {
        return choices[below(choices.length)];
    }

    <T> T pick(List<T> choices) {
        return choices.get(below(choices.size()));
    }

    /** Picks one of the space-separated choices. */
    String word(String choices) {
        return pick(choices.split(" ", -1));
    }

    /** Returns the text with the given chance in percent, otherwise an empty string. */
    String maybe(int chance, String text) {
        return percent(chance) ? text : "";
    }

    <T> List<T> list(int min, int max, Supplier<T> element) {
        return Stream.generate(element).limit(between(min, max)).toList();
    }

    String join(int min, int max, Supplier<String> element) {
        return String.join(", ", list(min, max, element));
    }

    String array(int min, int max, Supplier<String> element) {
        return "[" + join(min, max, element) + "]";
    }

    /** Parses shell syntax after replacing each {@code %s} with an argument. Of repeated names the last one is kept. */
    @SuppressWarnings("AnnotateFormatMethod")
    static BsonDocument document(String template, Object... arguments) {
        return BsonDocument.parse(arguments.length == 0 ? template : String.format(Locale.ROOT, template, arguments));
    }
}
