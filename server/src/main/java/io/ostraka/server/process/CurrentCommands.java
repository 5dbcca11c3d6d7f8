package io.ostraka.server.process;

import static io.ostraka.core.error.ErrorCode.INTERNAL_ERROR;
import static io.ostraka.core.error.ErrorCode.NOT_WRITABLE_PRIMARY;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandDecorator;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.replication.Leadership;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The commands of something that is made anew with each leadership, for a table that is made once. Where there is none at
 * the moment, a command answers 10107 NotWritablePrimary.
 */
final class CurrentCommands {
    private volatile Map<String, Command<?>> now = Map.of();
    private volatile Map<String, Command<?>> onSecondary = Map.of();
    private volatile Supplier<RuntimeException> unavailable = CurrentCommands::notPrimary;

    /** From now on these run. */
    void set(List<Command<?>> commands) {
        Map<String, Command<?>> next = new HashMap<>();
        commands.forEach(command -> next.put(command.name(), command));
        now = Map.copyOf(next);
    }

    /** Sets the commands that serve requests with a read preference while there are no others. */
    void setOnSecondary(List<Command<?>> commands) {
        onSecondary = commands.stream().collect(Collectors.toUnmodifiableMap(Command::name, command -> command));
    }

    /** Reports why a primary cannot start its commands. Callers would keep retrying NotWritablePrimary. */
    void failDuring(Leadership leadership, String reason) {
        unavailable = () -> leadership.isOver() ? notPrimary() : INTERNAL_ERROR.because("%s", reason);
    }

    private static RuntimeException notPrimary() {
        return NOT_WRITABLE_PRIMARY.because("not primary");
    }

    /** From now on none run. */
    void clear() {
        now = Map.of();
    }

    /** Commands for the table, by ones with the same names and grammar. */
    List<Command<?>> like(List<Command<?>> prototypes) {
        return prototypes.stream()
                .<Command<?>>map(prototype -> new Current<>(prototype, this))
                .toList();
    }

    private Optional<Command<?>> find(String name, Operation operation) {
        return Optional.<Command<?>>ofNullable(now.get(name))
                .or(() -> operation.options().readPreference().map(_ -> onSecondary.get(name)));
    }

    private record Current<R>(Command<R> inner, CurrentCommands commands) implements CommandDecorator<R> {
        @Override
        @SuppressWarnings("unchecked") // of the same name, so of the same class as the prototype
        public RawDocument run(R request, Operation operation) {
            Command<R> command = (Command<R>) commands.find(name(), operation).orElseThrow(commands.unavailable);
            return command.run(request, operation);
        }
    }
}
