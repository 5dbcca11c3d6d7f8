package io.ostraka.desugar;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.IntToLongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** Evaluates every form of call site that the build step replaces or must leave alone. */
public class Samples implements Supplier<List<Object>> {

    private record Mixed(boolean z, byte b, char c, short s, int i, long l, float f, double d, String text) {}

    private record Empty() {}

    private interface Greeter {
        // Initializes through a lambda of its own type, from another class.
        Greeter SHARED = greeter();

        String name();

        @SuppressWarnings("UnnecessaryLambda")
        default Supplier<String> greeting() {
            return () -> prefix() + name();
        }

        private String prefix() {
            return "Hello, ";
        }

        static int kind(Object value) {
            return switch (value) {
                case String _ -> 1;
                default -> 2;
            };
        }
    }

    private final class Inner {
        Supplier<String> outer() {
            return Samples.this::secret;
        }
    }

    private static final class Derived extends Samples {
        @Override
        String visible() {
            Supplier<String> inherited = super::visible;
            return "derived " + inherited.get();
        }
    }

    private static Greeter greeter() {
        return () -> "world";
    }

    private String secret() {
        return "secret";
    }

    String visible() {
        Supplier<String> own = () -> "base " + secret();
        return own.get();
    }

    @Override
    public List<Object> get() {
        List<Object> results = new ArrayList<>();
        lambdas(results);
        conversions(results);
        records(results);
        Stream.of(null, "", "text", 1, -1, 2L, new Empty(), new int[0], TimeUnit.DAYS)
                .forEach(value -> results.addAll(List.of(classify(value), unit(value))));
        return results;
    }

    private void lambdas(List<Object> results) {
        long wide = results.size() + 5_000_000_000L;
        double half = wide / 2.0;
        int narrow = results.size() + 3;
        BiFunction<Long, Integer, String> captures = (a, b) -> wide + " " + half + " " + narrow + a + b + secret();
        Function<String, StringBuilder> constructor = StringBuilder::new;
        IntFunction<int[]> array = int[]::new;
        Function<List<String>, Integer> unbound = List::size;
        Function<Samples, String> virtual = Samples::visible;
        Supplier<Empty> hidden = Empty::new;
        Supplier<String> serializable = (Supplier<String> & Serializable) () -> "serializable";
        results.addAll(List.of(
                captures.apply(1L, 2),
                constructor.apply("built").toString(),
                array.apply(4).length,
                unbound.apply(List.of("one")),
                virtual.apply(new Derived()),
                hidden.get().toString(),
                serializable.get() + (serializable instanceof Serializable),
                greeter().greeting().get() + Greeter.SHARED.name() + Greeter.kind("") + Greeter.kind(1),
                new Inner().outer().get()));
    }

    private static void conversions(List<Object> results) {
        IntToLongFunction widens = Long::reverse;
        ToLongFunction<Integer> unboxesAndWidens = Long::reverse;
        ToIntFunction<Character> character = Integer::reverse;
        Function<String, Character> boxes = Samples::first;
        Predicate<Boolean> generic = Samples::same;
        ToLongFunction<Short> genericNumber = Samples::same;
        DoubleSupplier widensResult = "four"::length;
        AtomicLong counter = new AtomicLong();
        Consumer<Long> discardsResult = counter::addAndGet;
        discardsResult.accept(7L);
        results.addAll(List.of(
                widens.applyAsLong(-3),
                unboxesAndWidens.applyAsLong(-3),
                character.applyAsInt('\uffee'),
                boxes.apply("xy"),
                generic.test(true),
                genericNumber.applyAsLong((short) -2),
                widensResult.getAsDouble(),
                counter.get()));
    }

    private static char first(String text) {
        return text.charAt(0);
    }

    private static <T> T same(T value) {
        return value;
    }

    private static void records(List<Object> results) {
        List<Object> values = List.of(
                new Mixed(true, (byte) -1, 'c', (short) -2, 3, 1L << 40, Float.NaN, 0.0, "text"),
                new Mixed(true, (byte) -1, 'c', (short) -2, 3, 1L << 40, Float.NaN, 0.0, "text"),
                new Mixed(true, (byte) -1, 'c', (short) -2, 3, 1L << 40, Float.NaN, -0.0, "text"),
                new Mixed(true, (byte) -1, 'c', (short) -2, 3, 1L << 40, Float.NaN, 0.0, null),
                new Mixed(false, (byte) -1, 'c', (short) -2, 3, 1L << 40, Float.NaN, 0.0, "text"),
                new Empty(),
                new Empty());
        for (Object value : values) {
            results.addAll(List.of(value.hashCode(), value.toString()));
            Stream.concat(values.stream(), Stream.of(null, "other")).forEach(other -> results.add(value.equals(other)));
        }
    }

    private static String classify(Object value) {
        return switch (value) {
            case null -> "null";
            case String text when text.isEmpty() -> "empty";
            case String _ -> "string";
            case Integer number when number > 0 -> "positive";
            case Number _ -> "number";
            case Empty() -> "record";
            case int[] _ -> "array";
            default -> "other";
        };
    }

    private static String unit(Object value) {
        return switch (value) {
            case TimeUnit.DAYS -> "days";
            case null, default -> "other";
        };
    }
}
