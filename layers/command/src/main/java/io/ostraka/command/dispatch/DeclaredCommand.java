package io.ostraka.command.dispatch;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A command that takes its name, requirements and parser from a {@link CommandSpec}. */
@NullMarked
public abstract class DeclaredCommand<R> implements Command<R> {
    private final CommandSpec<R> spec;

    protected DeclaredCommand(CommandSpec<R> spec) {
        this.spec = spec;
    }

    @Override
    public final String name() {
        return spec.name();
    }

    @Override
    public final List<String> aliases() {
        return spec.aliases();
    }

    @Override
    public final CommandRequirements needs() {
        return spec.needs();
    }

    @Override
    public final boolean is(CommandTrait trait) {
        return spec.traits().contains(trait);
    }

    @Override
    public final R parse(Fields fields) {
        return spec.parser().apply(fields);
    }
}
