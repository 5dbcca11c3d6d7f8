package io.ostraka.acceptance.combination;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;

/**
 * Draws the steps of one seed. Each seed omits some actions and favors a few, and steps are often repeated, so that short runs
 * go back and forth along the same paths.
 */
final class StepGenerator {
    private static final int FAVORITE_FACTOR = 6;
    private static final int FREQUENT_WEIGHT = 4;

    /** The actions that can undo each other. A move is undone by another move. */
    private static final Map<String, String> OPPOSITES = Map.of(
            "move a chunk", "move a chunk",
            "move the collection", "move the collection",
            "move the database", "move the database",
            "remove a shard", "add a shard",
            "drain a shard", "add a shard",
            "shard", "unshard",
            "reshard reversibly", "revert",
            "split", "merge",
            "create indexes", "drop an index");

    private final Random random;
    private final Deque<Step> planned = new ArrayDeque<>();
    private final List<Action> weighted = new ArrayList<>();
    private final List<Step> earlier = new ArrayList<>();

    StepGenerator(long seed) {
        random = Setup.randomOf(~seed);
        for (Action action : Action.all()) {
            int draw = random.nextInt(10);
            int factor = draw == 0 ? FAVORITE_FACTOR : draw < 7 || action.equals(ShapeActions.CREATE) ? 1 : 0;
            weighted.addAll(Collections.nCopies(action.weight() * factor, action));
        }
    }

    /** Returns the steps that every run starts with. The largest collection comes last, so it is read least often. */
    List<Step> opening() {
        return Slot.ALL.reversed().stream()
                .flatMap(slot -> List.of(
                        new Step(ShapeActions.CREATE, slot, random.nextLong()),
                        new Step(ShapeActions.CREATE_INDEX, slot, random.nextLong()))
                        .stream())
                .toList();
    }

    Step next(Predicate<Step> applies) {
        while (!planned.isEmpty()) {
            Step step = planned.removeFirst();
            if (applies.test(step)) {
                return step;
            }
        }
        Step step = draw();
        while (!applies.test(step)) {
            step = draw();
        }
        earlier.add(step);
        if (random.nextBoolean()) {
            planReturn(step);
        }
        return step;
    }

    /** Plans to go back from a step that has an opposite, to write, and to take the step again. */
    private void planReturn(Step step) {
        String opposite = OPPOSITES.get(step.action().name());
        if (opposite != null) {
            Action back = Action.all().stream()
                    .filter(action -> action.name().equals(opposite))
                    .findFirst()
                    .orElseThrow();
            planned.add(new Step(back, step.slot(), random.nextLong()));
            planned.add(new Step(WriteActions.MIXED, step.slot(), random.nextLong()));
            planned.add(step);
        }
    }

    /** Returns a step of one of the wanted actions, or of a frequent one, which may change the state so that they succeed. */
    Step toward(List<Action> wanted, Predicate<Step> applies) {
        List<Action> frequent = Action.all().stream()
                .filter(action -> action.weight() >= FREQUENT_WEIGHT)
                .toList();
        while (true) {
            List<Action> choices = random.nextInt(10) > 0 ? wanted : frequent;
            Action action = choices.get(random.nextInt(choices.size()));
            Step step = new Step(action, Slot.ALL.get(random.nextInt(Slot.ALL.size())), random.nextLong());
            if (applies.test(step)) {
                return step;
            }
        }
    }

    private Step draw() {
        if (!earlier.isEmpty() && random.nextInt(4) == 0) {
            return earlier.get(random.nextInt(earlier.size()));
        }
        Slot slot = Slot.ALL.get(Math.max(0, random.nextInt(Slot.ALL.size() + 1) - 1));
        return new Step(weighted.get(random.nextInt(weighted.size())), slot, random.nextLong());
    }
}
