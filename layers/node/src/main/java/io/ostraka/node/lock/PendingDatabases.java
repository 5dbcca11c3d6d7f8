package io.ostraka.node.lock;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The databases in which uncommitted writes create collections. The catalog does not show these yet. Thread-safe. */
@NullMarked
final class PendingDatabases {
    /** One element for each pending collection. */
    private final List<String> names = new ArrayList<>();

    /** Adds a name. If the database is new and pending in another case, this returns that name instead. */
    synchronized Optional<String> add(String database, boolean isNew) {
        Optional<String> other = names.stream()
                .filter(name -> isNew && name.equalsIgnoreCase(database) && !name.equals(database))
                .findFirst();
        if (other.isEmpty()) {
            names.add(database);
        }
        return other;
    }

    synchronized void remove(String database) {
        names.remove(database);
    }
}
