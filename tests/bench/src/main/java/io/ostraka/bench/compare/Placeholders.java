package io.ostraka.bench.compare;

import java.util.Base64;
import java.util.Collections;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Fills in the placeholders of one round of a case. Equal arguments give both sides equal values. Not thread-safe. */
@NullMarked
final class Placeholders {
    private static final Pattern NAME = Pattern.compile("@(\\w+)(?:\\((\\d+)\\))?");
    private static final Pattern LIST = Pattern.compile("@(\\d+)<<(.*?)>>");
    private static final int IDS_PER_ROUND = 20_000;

    private final long seed;
    private final int size;
    private final int round;
    private final SplittableRandom random;
    private final UnaryOperator<String> ofSide;
    private int nextId;

    /** {@code ofSide} gives the values that differ between the sides, such as addresses. */
    Placeholders(long seed, int size, int round, UnaryOperator<String> ofSide) {
        this.seed = seed;
        this.size = size;
        this.round = round;
        this.ofSide = ofSide;
        random = new SplittableRandom(31 * seed + round);
        nextId = size + round * IDS_PER_ROUND;
    }

    String fill(String text) {
        String expanded = LIST.matcher(text)
                .replaceAll(list ->
                        Matcher.quoteReplacement(Collections.nCopies(Integer.parseInt(list.group(1)), list.group(2))
                                .toString()));
        return NAME.matcher(expanded)
                .replaceAll(name -> Matcher.quoteReplacement(value(name).toString()));
    }

    private Object value(MatchResult placeholder) {
        return switch (placeholder.group(1)) {
            case "id" -> random.nextInt(size);
            case "customer" -> random.nextInt(size / Orders.PER_CUSTOMER);
            case "random" -> random.nextInt(Integer.parseInt(placeholder.group(2)));
            case "percent" -> (long) size * Integer.parseInt(placeholder.group(2)) / 100;
            case "round" -> round;
            case "new" -> nextId++;
            case "last" -> nextId - 1;
            case "order" -> Orders.order(nextId++, size, seed).toJson();
            case "person" -> Orders.customer(nextId++, seed).toJson();
            case "reading" -> Orders.reading(nextId++, seed).toJson();
            case "bytes" -> {
                byte[] bytes = new byte[Integer.parseInt(placeholder.group(2))];
                random.nextBytes(bytes);
                yield "BinData(0, '" + Base64.getEncoder().encodeToString(bytes) + "')";
            }
            default -> ofSide.apply(placeholder.group(1));
        };
    }
}
