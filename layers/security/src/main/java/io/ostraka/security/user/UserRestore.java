package io.ostraka.security.user;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.placement.Namespace;
import io.ostraka.security.privilege.Privileges;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Implements {@code _mergeAuthzCollections}, with which mongorestore installs dumped users and roles. */
@NullMarked
final class UserRestore {
    private UserRestore() {}

    static void merge(Fields fields, UserStore.Writer store) {
        String database = fields.requiredString("db");
        boolean drop = fields.bool("drop", false);
        fields.string("tempUsersCollection")
                .filter(name -> !name.isEmpty())
                .ifPresent(source -> merge(Namespace.parse(source), UserStore.USERS, database, drop, store));
        fields.string("tempRolesCollection")
                .filter(name -> !name.isEmpty())
                .ifPresent(source -> merge(Namespace.parse(source), UserStore.ROLES, database, drop, store));
    }

    /** Existing entries are kept unless {@code drop} is set. An empty database name means all. */
    private static void merge(
            Namespace source, Namespace target, String database, boolean drop, UserStore.Writer store) {
        if (drop) {
            UserListings.inDatabase(store, target, database)
                    .forEach(entry -> store.delete(target, entry.getString("_id")));
        }
        boolean users = target.equals(UserStore.USERS);
        for (BsonDocument entry : UserListings.inDatabase(store, source, database)) {
            BsonString id =
                    QualifiedName.parse(entry, users ? "user" : "role", "").id();
            entry.append("_id", id).append("roles", QualifiedName.toRoles(QualifiedName.rolesOf(entry)));
            var _ = Restrictions.validate(entry.getArray(Restrictions.FIELD, new BsonArray()));
            var _ = users ? entry.getDocument("credentials") : Privileges.parse(entry.getArray("privileges"));
            if (drop || store.get(target, id).isEmpty()) {
                store.put(target, entry);
            }
        }
    }
}
