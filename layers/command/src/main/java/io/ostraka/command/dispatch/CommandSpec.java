package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * The declaration of a command, which its implementations on members and routers share. Client commands are declared in
 * {@code io.ostraka.command.spec}.
 *
 * @param aliases other accepted spellings of the name
 * @param needs the privilege and server state that the command requires
 * @param <R> the parsed request
 */
@NullMarked
public record CommandSpec<R>(
        String name,
        List<String> aliases,
        CommandRequirements needs,
        Set<CommandTrait> traits,
        Function<Fields, R> parser) {
    public CommandSpec {
        aliases = List.copyOf(aliases);
        traits = Set.copyOf(traits);
    }

    /** Declares a command whose handler reads the fields itself. It accepts unknown fields until it is given a parser. */
    public static CommandSpec<Fields> of(String name, CommandRequirements needs, String... aliases) {
        return new CommandSpec<>(name, List.of(aliases), needs, Set.of(), Fields::ignoreUnknown);
    }

    /** Declares a command that only processes of the same cluster may send. */
    public static <R> CommandSpec<R> internal(String name, CommandRequirements.Kind kind, Function<Fields, R> parser) {
        return new CommandSpec<>(name, List.of(), CommandRequirements.internal(kind), Set.of(), parser);
    }

    public <T> CommandSpec<T> withParser(Function<Fields, T> replacement) {
        return new CommandSpec<>(name, aliases, needs, traits, replacement);
    }

    /** Returns this declaration with these traits instead of its own. */
    public CommandSpec<R> with(CommandTrait... declared) {
        return new CommandSpec<>(name, aliases, needs, Set.of(declared), parser);
    }

    /** Returns the config server's form of this command: internal, because the forwarding router has authorized it. */
    public CommandSpec<R> forwarded() {
        return forwarded(needs.kind());
    }

    /** Like {@link #forwarded()}, for a command that is of another kind on the config server. */
    public CommandSpec<R> forwarded(CommandRequirements.Kind kind) {
        return new CommandSpec<>(name, aliases, CommandRequirements.internal(kind), traits, parser);
    }

    /** Implements the command with a function that returns the reply without {@code ok}. */
    public Command<R> handle(BiFunction<R, Operation, BsonDocument> handler) {
        return handleRaw((request, operation) -> RawDocument.of(handler.apply(request, operation)));
    }

    /** Like {@link #handle}, for a reply that is already encoded. */
    public Command<R> handleRaw(BiFunction<R, Operation, RawDocument> handler) {
        return new DeclaredCommand<>(this) {
            @Override
            public RawDocument run(R request, Operation operation) {
                return handler.apply(request, operation);
            }
        };
    }
}
