package io.ostraka.command.cursor;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Connection;
import io.ostraka.core.operation.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Finds the IDs of the open cursors that belong to a session, a transaction or a connection. Not thread-safe. */
@NullMarked
final class CursorIndex {
    sealed interface Owner {}

    record OfSession(RawDocument lsid) implements Owner {}

    record OfTransaction(RawDocument lsid, long number) implements Owner {}

    record OfConnection(Connection connection) implements Owner {}

    private final Map<Owner, Set<Long>> ids = new HashMap<>();

    /** Returns the owners of a cursor that an operation opens. */
    static List<Owner> ownersOf(Operation opener) {
        List<Owner> owners =
                new ArrayList<>(List.of(new OfConnection(opener.client().connection())));
        opener.options().lsid().ifPresent(lsid -> {
            owners.add(new OfSession(lsid));
            if (opener.isInTransaction()) {
                opener.options().txnNumber().ifPresent(number -> owners.add(new OfTransaction(lsid, number)));
            }
        });
        return List.copyOf(owners);
    }

    void add(long id, List<Owner> owners) {
        owners.forEach(
                owner -> ids.computeIfAbsent(owner, _ -> HashSet.newHashSet(1)).add(id));
    }

    void remove(long id, List<Owner> owners) {
        owners.forEach(owner -> ids.computeIfPresent(owner, (_, own) -> own.remove(id) && own.isEmpty() ? null : own));
    }

    List<Long> of(Owner owner) {
        return List.copyOf(ids.getOrDefault(owner, Set.of()));
    }
}
