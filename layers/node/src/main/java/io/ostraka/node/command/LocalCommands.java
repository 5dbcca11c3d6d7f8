package io.ostraka.node.command;

import io.ostraka.command.dispatch.Command;
import io.ostraka.node.member.Member;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

/** Lazily creates the commands for the {@code local} database, which most members never use. Thread-safe. */
final class LocalCommands implements Supplier<Map<String, Command<?>>> {
    private final Member member;
    private final Function<Member, List<Command<?>>> commands;
    private Map<String, Command<?>> made = Map.of();

    LocalCommands(Member member, Function<Member, List<Command<?>>> commands) {
        this.member = member;
        this.commands = commands;
    }

    @Override
    public synchronized Map<String, Command<?>> get() {
        if (made.isEmpty()) {
            Map<String, Command<?>> all = new HashMap<>();
            commands.apply(member.local()).forEach(command -> all.put(command.name(), command));
            made = Map.copyOf(all);
        }
        return made;
    }
}
