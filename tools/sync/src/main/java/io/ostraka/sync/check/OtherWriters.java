package io.ostraka.sync.check;

import io.ostraka.sync.catalog.Catalog;
import io.ostraka.sync.catalog.Scope;
import io.ostraka.sync.client.Endpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Finds the source's data that a sync leaves behind. A write block always covers the whole deployment. */
@NullMarked
public final class OtherWriters {
    public static final String UNBLOCK_COMMAND = "db.adminCommand({setUserWriteBlockMode: 1, global: false})";
    public static final String REMEDY =
            "Once the moved application uses the target, run " + UNBLOCK_COMMAND + " on the source.";
    public static final String REMEDY_AFTER_REVERSE =
            "To reopen it, give up the reverse sync: stop this command and run 'ostraka sync abort --to SOURCE_URI'.";

    private static final int MAX_NAMES = 10;

    private OtherWriters() {}

    /** Names the databases and collections that are not selected. */
    public static Optional<String> describe(Endpoint source, Scope scope) {
        List<String> names = new ArrayList<>();
        for (String database : Catalog.userDatabases(source)) {
            List<String> all =
                    source.client().getDatabase(database).listCollectionNames().into(new ArrayList<>()).stream()
                            .map(name -> database + "." + name)
                            .filter(Catalog::isUserNamespace)
                            .sorted()
                            .toList();
            List<String> left =
                    all.stream().filter(namespace -> !scope.includes(namespace)).toList();
            names.addAll(!left.isEmpty() && left.size() == all.size() ? List.of("the database " + database) : left);
        }
        return Optional.of(names.stream().limit(MAX_NAMES).collect(Collectors.joining(", "))
                        + (names.size() > MAX_NAMES ? " and " + (names.size() - MAX_NAMES) + " more" : ""))
                .filter(_ -> !names.isEmpty());
    }
}
