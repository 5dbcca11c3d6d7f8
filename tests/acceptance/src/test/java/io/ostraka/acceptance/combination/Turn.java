package io.ostraka.acceptance.combination;

import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** What an action works with while it performs one step. */
record Turn(Cluster cluster, Model model, Slot slot, Random random) {
    private static final int MAX_CONCURRENT_WRITES = 8;

    boolean exists() {
        return model.collections.containsKey(slot);
    }

    CollectionModel collection() {
        return model.collections.get(slot);
    }

    String database() {
        return slot.database();
    }

    String name() {
        return slot.name();
    }

    Turn on(Slot other) {
        return new Turn(cluster, model, other, random);
    }

    /** Returns a turn on another collection, which may not exist. */
    Turn onAnother() {
        return on(pick(Slot.ALL, other -> !other.equals(slot)));
    }

    Selections selections() {
        return new Selections(model, collection(), random);
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    <T> T pick(List<T> choices, Predicate<T> allowed) {
        return pick(choices.stream().filter(allowed).toList());
    }

    String anyShard() {
        return pick(cluster.shards());
    }

    /**
     * Returns the result of an operation that changes no document. In one step of three, the collection is written and read meanwhile.
     * The operation must use neither the model nor the random generator.
     */
    boolean underLoad(BooleanSupplier operation) {
        if (!exists() || random.nextInt(3) > 0) {
            return operation.getAsBoolean();
        }
        // The number of writes depends on timing, which must not change what the step draws afterwards.
        Turn writer = new Turn(cluster, model, slot, new Random(random.nextLong()));
        CompletableFuture<Boolean> running =
                CompletableFuture.supplyAsync(operation::getAsBoolean, Thread::startVirtualThread);
        for (int i = 0; i < MAX_CONCURRENT_WRITES && !running.isDone(); i++) {
            WriteActions.any(writer);
            Selection selection = writer.selections().any();
            Documents.assertSame(
                    "A concurrent " + selection.find(name()),
                    cluster.read(database(), selection.find(name())),
                    selection.in(collection().documents()));
        }
        try {
            return running.join();
        } catch (CompletionException failure) {
            throw new AssertionError("An operation failed under load", failure.getCause());
        }
    }
}
