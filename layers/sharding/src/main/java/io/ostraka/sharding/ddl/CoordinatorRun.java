package io.ostraka.sharding.ddl;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Takes one coordinator through its steps. One thread calls {@link #toEnd}; the other methods are thread-safe. */
@NullMarked
final class CoordinatorRun {
    private final Coordinator initial;
    private final BsonDocument request;
    private final CoordinatorStore store;
    private final EffectExecutor executor;
    private final StepRunner runner;
    private final Refusals refusals;
    private final long refusedMillis;
    private final CompletableFuture<BsonDocument> result = new CompletableFuture<>();
    private volatile boolean buildAborted;

    /** Creates a run whose clients get the error of a step that has been rejected for {@code refusedMillis}. */
    CoordinatorRun(
            Coordinator initial,
            CoordinatorStore store,
            EffectExecutor executor,
            Refusals refusals,
            long refusedMillis) {
        this.initial = initial;
        this.store = store;
        this.executor = executor;
        this.refusals = refusals;
        this.refusedMillis = refusedMillis;
        request = initial.request();
        runner = store.runner();
    }

    Coordinator coordinator() {
        return initial;
    }

    BsonDocument request() {
        return request;
    }

    /** The reply for clients. It can be an error while the operation continues. */
    CompletableFuture<BsonDocument> result() {
        return result;
    }

    Optional<CommandException> refusal() {
        return refusals.last();
    }

    /** Makes an index build roll back after its current step. */
    void abortBuild() {
        buildAborted = true;
    }

    /** Runs all steps and deletes the stored document. Returns the finished coordinator. */
    Coordinator toEnd(Event first) {
        Coordinator coordinator = initial;
        Event event = first;
        StepRunner.Backoff backoff = runner.new Backoff();
        while (true) {
            try {
                Coordinator finished = runSteps(coordinator, event);
                if (!(finished instanceof Procedure)) {
                    store.remove(finished);
                }
                return finished;
            } catch (CommandException failed) {
                // A stored operation must keep its locks, so it continues as it would under a new primary.
                backoff.pause();
                coordinator = store.get(initial.id()).orElseThrow(() -> failed);
                event = new Event.Resumed();
                reportRefusal(new Event.Refused("store", failed));
            }
        }
    }

    private Coordinator runSteps(Coordinator started, Event first) {
        Coordinator coordinator = started;
        List<Effect> effects = coordinator.on(first);
        StepRunner.Backoff backoff = runner.new Backoff();
        List<Event> events = new ArrayList<>();
        while (!coordinator.isDone()) {
            if (effects.isEmpty()) {
                // A step that cannot be rolled back was rejected. It is repeated until it succeeds.
                backoff.pause();
                effects = coordinator.on(new Event.Resumed());
            }
            if (buildAborted) {
                List<Effect> rollback = coordinator.on(new Event.Refused("change", ChangeCollection.abort()));
                effects = rollback.isEmpty() ? effects : rollback;
            }
            if (coordinator.isToBeStored()) {
                try {
                    store.put(coordinator);
                } catch (CommandException unstorable) {
                    CommandException error = storableError(events, unstorable);
                    // Continue as a new primary would if the stored step then failed.
                    coordinator = store.get(coordinator.id()).orElseThrow(() -> unstorable);
                    String step = coordinator.on(new Event.Resumed()).getFirst().step();
                    effects = deliver(coordinator, List.of(new Event.Refused(step, error)));
                    events.clear();
                    continue;
                }
            }
            events.clear();
            for (Effect effect : effects) {
                Event event = executor.perform(effect);
                events.add(event);
                if (!(event instanceof Event.Refused)) {
                    refusals.done(effect.step());
                }
            }
            coordinator.updateShards(executor::currentShards);
            effects = deliver(coordinator, events);
        }
        return coordinator;
    }

    private List<Effect> deliver(Coordinator coordinator, List<Event> events) {
        List<Effect> next = new ArrayList<>();
        events.forEach(event -> next.addAll(coordinator.on(event)));
        if (next.isEmpty() && !coordinator.isDone()) {
            events.stream()
                    .filter(Event.Refused.class::isInstance)
                    .findFirst()
                    .ifPresent(refused -> reportRefusal((Event.Refused) refused));
        }
        return next;
    }

    /** Returns a lasting error to the clients, who can usually fix its cause. */
    private void reportRefusal(Event.Refused refused) {
        if (refusals.refused(initial.id().toJson(), refused) >= refusedMillis) {
            result.completeExceptionally(ErrorCode.location(
                    refused.error().number(),
                    "%s. The DDL operation has started and will resume once this is fixed; see $currentOp.",
                    refused.error().getMessage()));
        }
    }

    /**
     * Returns the error for a step whose result makes the coordinator's document too large or too deep. Rethrows any other failure,
     * and one that follows a catalog write, which cannot be rolled back.
     */
    private CommandException storableError(List<Event> results, CommandException failure) {
        boolean exceedsLimit = failure.code() == ErrorCode.OVERFLOW || failure.code() == ErrorCode.BAD_VALUE;
        if (!exceedsLimit || results.isEmpty() || results.getLast() instanceof Event.Committed) {
            throw failure;
        }
        if (results.getLast() instanceof Event.Refused(var _, var error)) {
            // Omits fields that quote documents, such as keyValue.
            return ErrorCode.location(error.number(), "%.2000s", error.getMessage());
        }
        ErrorCode code = failure.code() == ErrorCode.OVERFLOW ? ErrorCode.OVERFLOW : ErrorCode.BSON_OBJECT_TOO_LARGE;
        return code.because(
                "The options, indexes or chunk bounds of '%s' are too large or nested too deeply for this DDL operation: %s",
                initial.id().getString("ns").getValue(), failure.getMessage());
    }
}
