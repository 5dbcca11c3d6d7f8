package io.ostraka.security.privilege;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The built-in roles, read from {@code builtin-roles.txt}. */
@NullMarked
public final class BuiltinRoles {
    private static final String OWN_DATABASE = "@";
    /** The other roles exist only in {@code admin}. */
    private static final Set<String> IN_EVERY_DATABASE =
            Set.of("dbAdmin", "dbOwner", "enableSharding", "read", "readWrite", "userAdmin");
    /** Valid actions that no built-in role names. */
    private static final Set<String> OTHER_ACTIONS = Set.of(
            "advanceClusterTime",
            "changeOwnCustomData",
            "changeOwnPassword",
            "checkFreeMonitoringStatus",
            "closeAllDatabases",
            "cpuProfiler",
            "impersonate",
            "internal",
            "listCursors",
            "setFreeMonitoring",
            "shardCollection");

    private static final Map<String, List<Privileges.Grant>> ROLES = load();

    private BuiltinRoles() {}

    public static List<String> namesIn(String database) {
        return ROLES.keySet().stream().filter(role -> exists(role, database)).toList();
    }

    public static boolean exists(String role, String database) {
        return database.equals("admin")
                ? ROLES.containsKey(role)
                : IN_EVERY_DATABASE.contains(role) && !database.equals("$external");
    }

    public static Privileges privileges(String role, String database) {
        return new Privileges(ROLES.getOrDefault(role, List.of()).stream()
                .map(grant -> grant.resource().database().equals(OWN_DATABASE)
                        ? new Privileges.Grant(
                                grant.action(),
                                Resource.ofCollection(database, grant.resource().collection()))
                        : grant));
    }

    public static boolean isAction(String name) {
        return OTHER_ACTIONS.contains(name)
                || ROLES.values().stream()
                        .flatMap(List::stream)
                        .anyMatch(grant -> grant.action().equals(name));
    }

    private static Map<String, List<Privileges.Grant>> load() {
        Map<String, List<Privileges.Grant>> roles = new TreeMap<>();
        try (InputStream in = Objects.requireNonNull(BuiltinRoles.class.getResourceAsStream("builtin-roles.txt"))) {
            List<Privileges.Grant> grants = new ArrayList<>();
            for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .toList()) {
                if (line.startsWith(" ")) {
                    int colon = line.indexOf(':');
                    for (String resource : words(line.substring(0, colon))) {
                        for (String action : words(line.substring(colon + 1))) {
                            grants.add(new Privileges.Grant(action, resource(resource)));
                        }
                    }
                } else if (!line.isEmpty() && !line.startsWith("#")) {
                    grants = words(line).stream()
                            .skip(1)
                            .flatMap(included -> Objects.requireNonNull(roles.get(included)).stream())
                            .collect(Collectors.toCollection(ArrayList::new));
                    roles.put(words(line).getFirst(), grants);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return roles;
    }

    private static List<String> words(String text) {
        return List.of(text.strip().split(" ", -1));
    }

    private static Resource resource(String text) {
        return switch (text) {
            case "any" -> Resource.ANY;
            case "cluster" -> Resource.CLUSTER;
            case "buckets" -> new Resource(Resource.Kind.BUCKETS, "", "");
            default -> {
                String[] names = text.replace("*", "").split("\\.", 2);
                yield Resource.ofCollection(names[0], names[1]);
            }
        };
    }
}
