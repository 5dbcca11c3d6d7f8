package io.ostraka.acceptance.routing;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.IntConsumer;
import java.util.stream.Stream;

/** Generates valid combinations. */
final class Combinations {
    private static final List<Enum<?>> VALUES =
            Combination.DIMENSIONS.stream().flatMap(List::stream).toList();
    private static final int MAX_VALUES_PER_DIMENSION = 32;
    private static final int VALUE_BITS = 8;

    private Combinations() {}

    static List<Combination> sample(Random random, int count) {
        return Stream.generate(() -> any(random))
                .filter(Combination::isValid)
                .limit(count)
                .toList();
    }

    private static Combination any(Random random) {
        Combination combination = Combination.of(Command.FIND, Missing.NOTHING);
        for (List<Enum<?>> dimension : Combination.DIMENSIONS) {
            combination = combination.with(dimension.get(random.nextInt(dimension.size())));
        }
        // Without this, few reads would be valid.
        combination = combination.command().updates ? combination : combination.with(UpdateForm.NONE);
        return combination;
    }

    /** Returns combinations in which every two values meet that can. The random generator chooses the other values. */
    static List<Combination> coveringAllPairs(Random random) {
        List<Map.Entry<Integer, Combination>> required =
                new ArrayList<>(witnesses().entrySet());
        Collections.shuffle(required, random);
        BitSet covered = new BitSet();
        List<Combination> all = new ArrayList<>();
        for (Map.Entry<Integer, Combination> witness : required) {
            if (!covered.get(witness.getKey())) {
                all.add(improve(witness.getValue(), witness.getKey(), covered, random));
                forEachPair(all.getLast(), covered::set);
            }
        }
        return all;
    }

    /** Returns a valid combination for each pair that has one. */
    private static Map<Integer, Combination> witnesses() {
        List<Enum<?>> others = VALUES.stream()
                .filter(value -> !(value instanceof Command || value instanceof Missing))
                .toList();
        Map<Integer, Combination> witnesses = new TreeMap<>();
        BitSet seen = new BitSet();
        for (Command command : Command.values()) {
            for (Missing missing : Missing.values()) {
                for (int i = 0; i < others.size(); i++) {
                    for (Enum<?> second : others.subList(i, others.size())) {
                        Combination plain = Combination.of(command, missing)
                                .with(others.get(i))
                                .with(second);
                        Combination witness = plain.isValid() ? plain : plain.with(Option.SORT);
                        if (witness.isValid()) {
                            forEachPair(witness, pair -> {
                                if (!seen.get(pair)) {
                                    seen.set(pair);
                                    witnesses.put(pair, witness);
                                }
                            });
                        }
                    }
                }
            }
        }
        return witnesses;
    }

    /** Changes one value at a time to cover more new pairs, and keeps the given pair. */
    private static Combination improve(Combination start, int pair, BitSet covered, Random random) {
        List<Enum<?>> values = new ArrayList<>(VALUES);
        Combination best = start;
        int bestGain = gain(start, pair, covered);
        for (int round = 0; round < 3; round++) {
            Collections.shuffle(values, random);
            for (Enum<?> value : values) {
                Combination changed = best.with(value);
                int gain = changed.isValid() ? gain(changed, pair, covered) : 0;
                if (gain >= bestGain) {
                    best = changed;
                    bestGain = gain;
                }
            }
        }
        return best;
    }

    /** Counts the new pairs of a combination, or returns 0 if it lacks the required pair. */
    private static int gain(Combination combination, int required, BitSet covered) {
        int[] counts = new int[2];
        forEachPair(combination, pair -> {
            counts[0] += pair == required ? 1 : 0;
            counts[1] += covered.get(pair) ? 0 : 1;
        });
        return counts[0] * counts[1];
    }

    /**
     * Lists the pairs that a combination covers, as numbers. A request that meets no document tests little, so it covers
     * only the pairs with what is missing. An upsert that inserts takes its own path, so its pairs count separately.
     */
    private static void forEachPair(Combination combination, IntConsumer action) {
        boolean inserts = combination.missing().isDocument() && combination.command().upserts;
        boolean meetsNothing = !inserts
                && (combination.missing().isDocument() || combination.missing().isNamespace());
        List<Enum<?>> values = combination.values();
        for (int second = meetsNothing ? values.size() - 1 : 1; second < values.size(); second++) {
            for (int first = 0; first < second; first++) {
                int pair = (number(values, first) << VALUE_BITS) | number(values, second);
                action.accept(2 * pair + (inserts ? 1 : 0));
            }
        }
    }

    @SuppressWarnings("EnumOrdinal") // The numbers are not stored.
    private static int number(List<Enum<?>> values, int dimension) {
        int ordinal = values.get(dimension).ordinal();
        if (ordinal >= MAX_VALUES_PER_DIMENSION) {
            throw new IllegalStateException("Too many values in the dimension of " + values.get(dimension));
        }
        return dimension * MAX_VALUES_PER_DIMENSION + ordinal;
    }
}
