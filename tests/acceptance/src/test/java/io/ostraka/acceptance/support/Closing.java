package io.ostraka.acceptance.support;

import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Closes the members of a test together, because each Raft log takes up to a second to close. */
@NullMarked
public final class Closing {
    private Closing() {}

    /** Returns when all members are closed, and then throws if one has failed to close. */
    public static <T> void inParallel(Collection<T> members, Consumer<T> close) {
        try (ExecutorService closers = Executors.newCachedThreadPool()) {
            members.stream()
                    .map(member -> CompletableFuture.runAsync(() -> close.accept(member), closers))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }
}
