package io.ostraka.undo.source;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.WriteId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The value of {@code --only}, as {@code WHAT:NAME}. It selects one line of the list.
 *
 * @param what a command's ID, a kind of write with or without {@link #SINGLE}, or a DDL operation
 * @param name the namespace, or the database of a {@code dropDatabase}
 */
@NullMarked
public record Selector(String what, String name) {
    /** Precedes a kind of write to exclude the commands that have an ID. */
    public static final String SINGLE = "single-";

    public static final String DROP = "drop";
    public static final String DROP_DATABASE = "dropDatabase";
    public static final String DROP_INDEXES = "dropIndexes";
    /** The replacement of a collection by a temporary one, as {@code $out} does it. */
    public static final String OUT = "out";

    private static final Set<String> OPERATIONS = Set.of(DROP, DROP_DATABASE, DROP_INDEXES, OUT);
    private static final String WRITES =
            "[0-9a-f]{" + 2 * WriteId.BYTES + "}|(" + SINGLE + ")?(insert|update|replace|delete)";

    /** Throws IllegalArgumentException if the text is not a selector. */
    public static Selector parse(String text) {
        String[] parts = text.split(":", 2);
        if (parts.length < 2
                || !(OPERATIONS.contains(parts[0]) || parts[0].matches(WRITES))
                || parts[1].contains(".") == parts[0].equals(DROP_DATABASE)) {
            throw new IllegalArgumentException("copy the value from the list, or give one such as update:shop.orders");
        }
        return new Selector(parts[0], parts[1]);
    }

    public boolean isDdl() {
        return OPERATIONS.contains(what);
    }

    /** Whether it left no collection behind, so that no later state is needed. */
    public boolean isDrop() {
        return what.equals(DROP) || what.equals(DROP_DATABASE);
    }

    public boolean selects(String kind, Optional<WriteId> id) {
        return what.equals(kind) || what.equals(id.map(WriteId::toString).orElse(SINGLE + kind));
    }

    /** Returns the part of a scope that it concerns. */
    public Scope narrow(Scope scope) {
        List<String> names = what.equals(DROP_DATABASE)
                ? scope.names().stream()
                        .filter(each -> Scope.databaseOf(each).equals(name))
                        .toList()
                : List.of(name);
        return new Scope(names, what.equals(DROP_INDEXES) ? RawDocument.EMPTY : scope.filter());
    }

    @Override
    public String toString() {
        return what + ":" + name;
    }
}
