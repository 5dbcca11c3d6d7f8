package io.ostraka.lab.input;

import io.ostraka.core.placement.Namespace;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.LabException;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/** Decides which collection's queries to take from a log that may cover many. */
@NullMarked
public final class NamespaceSelector {
    enum Decision {
        IGNORE,
        ACCEPT,
        /** The namespace fits better than the one accepted so far, whose queries must be discarded. */
        RESTART
    }

    private static final int MAX_LISTED = 10;
    private static final Set<String> INTERNAL = Set.of("admin", "config", "local");

    private final Namespace expected;
    private final boolean exact;
    private final Set<String> rivals = new TreeSet<>();
    private int bestFit = -1;
    private String database = "";
    private String collection = "";

    /** Unless {@code exact}, the expected namespace is only a guess from a file name. */
    public NamespaceSelector(Namespace expected, boolean exact) {
        this.expected = expected;
        this.exact = exact;
    }

    /** Classifies a query's namespace; {@code db} is empty if the record does not name it. */
    Decision offer(String db, String name) {
        int fit = name.equals(expected.collection()) ? 1 : 0;
        if (exact) {
            return fit == 1 && (db.isEmpty() || db.equals(expected.database())) ? Decision.ACCEPT : Decision.IGNORE;
        }
        if (fit < bestFit || INTERNAL.contains(db) || name.isEmpty() || name.startsWith("system.")) {
            return Decision.IGNORE;
        }
        if (fit > bestFit) {
            bestFit = fit;
            database = db;
            collection = name;
            rivals.clear();
            return Decision.RESTART;
        }
        if (name.equals(collection) && (db.isEmpty() || database.isEmpty() || db.equals(database))) {
            database = db.isEmpty() ? database : db;
            return Decision.ACCEPT;
        }
        if (rivals.size() < MAX_LISTED) {
            rivals.add(db.isEmpty() ? name : db + "." + name);
        }
        return Decision.IGNORE;
    }

    /** Returns whether a namespace is the expected or the selected one. Inserts and joins select no other. */
    boolean isChosen(String db, String name) {
        boolean sameDatabase = db.isEmpty() || database.isEmpty() || db.equals(database);
        return name.equals(expected.collection())
                ? bestFit < 1 || sameDatabase
                : name.equals(collection) && sameDatabase;
    }

    /** Returns the selected namespace, or fails if several fit equally well. */
    public Namespace selected() {
        Namespace selected =
                bestFit < 0 ? expected : new Namespace(database.isEmpty() ? expected.database() : database, collection);
        if (!rivals.isEmpty()) {
            throw new LabException("the queries use several collections ("
                    + Formats.excerpt(selected + ", " + String.join(", ", rivals)) + "); choose one with --collection");
        }
        return selected;
    }
}
