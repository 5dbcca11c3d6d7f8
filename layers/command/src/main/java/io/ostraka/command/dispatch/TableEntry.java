package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** A command in a {@link CommandTable}. It answers for the declaration itself, which lies under several decorators. Immutable. */
@NullMarked
final class TableEntry<R> implements CommandDecorator<R> {
    private final Command<R> inner;
    private final String name;
    private final CommandRequirements needs;
    private final Set<CommandTrait> traits = EnumSet.noneOf(CommandTrait.class);
    private final boolean inTransactions;

    private TableEntry(Command<R> inner) {
        this.inner = inner;
        name = inner.name();
        needs = inner.needs();
        inTransactions = inner.inTransactions();
        for (CommandTrait trait : CommandTrait.values()) {
            if (inner.is(trait)) {
                traits.add(trait);
            }
        }
    }

    static <R> TableEntry<R> of(Command<R> command) {
        return new TableEntry<>(command);
    }

    @Override
    public Command<R> inner() {
        return inner;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public CommandRequirements needs() {
        return needs;
    }

    @Override
    public boolean is(CommandTrait trait) {
        return traits.contains(trait);
    }

    @Override
    public boolean inTransactions() {
        return inTransactions;
    }

    /** Whether this is a query or a write of documents, which has a shape and can name a tenant. */
    boolean accessesDocuments() {
        return is(CommandTrait.QUERY) || is(CommandTrait.DOCUMENT_WRITE);
    }

    @Override
    public RawDocument run(R request, Operation operation) {
        return inner.run(request, operation);
    }
}
