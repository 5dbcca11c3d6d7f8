package io.ostraka.command.dispatch;

import static io.ostraka.core.error.ErrorCode.COMMAND_NOT_FOUND;

import io.ostraka.core.check.Check;
import io.ostraka.core.error.CommandException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.bson.BsonDocument;
import org.bson.BsonString;

/** The immutable registry of a process's commands. */
public final class CommandTable {
    private final TreeMap<String, Command<?>> byName = new TreeMap<>();
    private final Map<String, TableEntry<?>> bySpelling = new HashMap<>();
    private final Map<String, String> elsewhere;

    /** Unsupported commands, with the reason or an alternative. */
    private static final Map<String, String> NEVER = never(Map.of(
            "Use the aggregation stage $listSearchIndexes",
            "listSearchIndexes",
            "Audit filters are not supported",
            "getAuditConfig setAuditConfig",
            "Queryable Encryption is not supported; use client-side field level encryption",
            "cleanupStructuredEncryptionData compactStructuredEncryptionData"));

    private static Map<String, String> never(Map<String, String> namesByReason) {
        Map<String, String> reasons = new HashMap<>();
        namesByReason.forEach((reason, names) -> {
            for (String name : names.split(" ")) {
                reasons.put(name, reason);
            }
        });
        return Map.copyOf(reasons);
    }

    private CommandTable(Collection<? extends Command<?>> commands, Map<String, String> elsewhere) {
        this.elsewhere = Map.copyOf(elsewhere);
        for (Command<?> command : commands) {
            Check.that(byName.put(command.name(), command) == null, "command " + command.name() + " stands once");
            TableEntry<?> entry = TableEntry.of(command);
            add(command.name(), entry);
            command.aliases().forEach(alias -> add(alias, entry));
        }
    }

    private void add(String spelling, TableEntry<?> command) {
        Check.that(bySpelling.put(spelling, command) == null, "spelling " + spelling + " means one command");
    }

    public static CommandTable of(Collection<? extends Command<?>> commands) {
        return new CommandTable(commands, Map.of());
    }

    public static CommandTable of(Command<?>... commands) {
        return new CommandTable(List.of(commands), Map.of());
    }

    /** Returns a table with additional commands. */
    public CommandTable and(Collection<? extends Command<?>> more) {
        List<Command<?>> all = new ArrayList<>(byName.values());
        all.addAll(more);
        return new CommandTable(all, elsewhere);
    }

    /** Returns a table that adds advice to the errors for the given unknown commands. */
    public CommandTable elsewhere(Map<String, String> advice) {
        return new CommandTable(byName.values(), advice);
    }

    public Optional<Command<?>> find(String spelling) {
        return Optional.ofNullable(bySpelling.get(spelling));
    }

    /** Returns null for an unknown command. */
    TableEntry<?> entry(String spelling) {
        return bySpelling.get(spelling);
    }

    /** Returns a command, or throws CommandNotFound. */
    public Command<?> get(String spelling) {
        Command<?> command = bySpelling.get(spelling);
        if (command == null) {
            throw notFound(spelling);
        }
        return command;
    }

    CommandException notFound(String spelling) {
        String advice = elsewhere.getOrDefault(spelling, NEVER.get(spelling));
        CommandException error =
                COMMAND_NOT_FOUND.because("no such command: '%s'%s", spelling, advice == null ? "" : ". " + advice);
        // Tools recognize a router by this field.
        return elsewhere.containsKey(spelling) ? error.with(new BsonDocument("info", new BsonString("mongos"))) : error;
    }

    /** All commands, sorted by name. */
    public Collection<Command<?>> all() {
        return java.util.Collections.unmodifiableCollection(byName.values());
    }
}
