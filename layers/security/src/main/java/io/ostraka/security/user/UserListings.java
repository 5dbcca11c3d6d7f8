package io.ostraka.security.user;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.security.privilege.BuiltinRoles;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Implements {@code usersInfo} and {@code rolesInfo}. */
@NullMarked
public final class UserListings {
    private UserListings() {}

    public static boolean isForAllDatabases(Fields fields) {
        return fields.own() instanceof BsonDocument selector && selector.containsKey("forAllDBs");
    }

    /** Returns the users or roles of a database, or all for an empty name. */
    static List<BsonDocument> inDatabase(UserStore.Reader store, Namespace collection, String database) {
        return store.all(collection).stream()
                .filter(entry -> database.isEmpty() || new BsonString(database).equals(entry.get("db")))
                .sorted(Comparator.comparing(entry -> entry.getString("_id")))
                .toList();
    }

    static BsonDocument users(
            Fields fields, UserStore.Reader store, Function<RawDocument, Predicate<RawDocument>> filters) {
        boolean privileges = fields.bool("showPrivileges", false);
        boolean restrictions = fields.bool("showAuthenticationRestrictions", false);
        Map<String, Boolean> shown = Map.of(
                "credentials",
                fields.bool("showCredentials", false),
                "customData",
                fields.bool("showCustomData", true),
                Restrictions.FIELD,
                restrictions);
        Predicate<RawDocument> filter = fields.document("filter").map(filters).orElse(_ -> true);
        List<BsonDocument> users = fields.own().isNumber() || isForAllDatabases(fields)
                ? inDatabase(store, UserStore.USERS, isForAllDatabases(fields) ? "" : fields.database())
                : QualifiedName.parseAll(fields.own(), "user", fields.database()).stream()
                        .distinct()
                        .flatMap(name -> store.get(UserStore.USERS, name.id()).stream())
                        .toList();
        for (BsonDocument user : users) {
            user.put(
                    "mechanisms",
                    new BsonArray(user.getDocument("credentials").keySet().stream()
                            .map(BsonString::new)
                            .toList()));
            if (privileges || restrictions) {
                new RoleGraph(store).addInherited(user);
                user.putIfAbsent(Restrictions.FIELD, new BsonArray());
            }
            user.keySet().removeIf(field -> !shown.getOrDefault(field, true));
        }
        return new BsonDocument(
                "users",
                new BsonArray(users.stream()
                        .filter(user -> filter.test(RawDocument.of(user)))
                        .toList()));
    }

    static BsonDocument roles(Fields fields, UserStore.Reader store) {
        boolean privileges = fields.bool("showPrivileges", false);
        boolean restrictions = fields.bool("showAuthenticationRestrictions", false);
        boolean builtin = fields.bool("showBuiltinRoles", false);
        List<QualifiedName> names = new ArrayList<>();
        if (fields.own().isNumber()) {
            inDatabase(store, UserStore.ROLES, fields.database())
                    .forEach(role -> names.add(QualifiedName.parse(role, "role", "")));
            if (builtin) {
                BuiltinRoles.namesIn(fields.database())
                        .forEach(name -> names.add(new QualifiedName(name, fields.database())));
            }
        } else {
            names.addAll(QualifiedName.parseAll(fields.own(), "role", fields.database()));
        }
        RoleGraph graph = new RoleGraph(store);
        BsonArray roles = new BsonArray();
        for (QualifiedName name : new LinkedHashSet<>(names)) {
            graph.find(name).ifPresent(role -> {
                graph.addInherited(role);
                BsonArray own = role.getArray(Restrictions.FIELD, new BsonArray());
                role.put(Restrictions.FIELD, own.isEmpty() ? own : new BsonArray(List.of(own)));
                role.getArray("inheritedAuthenticationRestrictions").addAll(role.getArray(Restrictions.FIELD));
                if (!privileges) {
                    role.keySet().removeAll(Set.of("privileges", "inheritedPrivileges"));
                }
                if (!restrictions) {
                    role.keySet().removeAll(Set.of(Restrictions.FIELD, "inheritedAuthenticationRestrictions"));
                }
                roles.add(role.append("isBuiltin", BsonBoolean.valueOf(RoleGraph.isBuiltin(name))));
            });
        }
        return new BsonDocument("roles", roles);
    }
}
