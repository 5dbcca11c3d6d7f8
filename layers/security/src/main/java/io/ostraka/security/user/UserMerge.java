package io.ostraka.security.user;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.security.privilege.Privileges;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Adds the stored users and roles of another replica set to a store, without changing any that it has. */
@NullMarked
public record UserMerge(List<BsonDocument> users, List<BsonDocument> roles) {
    /** Throws IllegalOperation if the store defines one of the roles differently. */
    public void check(UserStore.Reader store) {
        for (BsonDocument user : users) {
            var _ = QualifiedName.parse(user, "user", "");
            var _ = QualifiedName.rolesOf(user);
        }
        List<QualifiedName> different = roles.stream()
                .filter(role -> {
                    List<Set<?>> definition = definition(role);
                    return store.get(
                                    UserStore.ROLES,
                                    QualifiedName.parse(role, "role", "").id())
                            .filter(own -> !definition(own).equals(definition))
                            .isPresent();
                })
                .map(role -> QualifiedName.parse(role, "role", ""))
                .toList();
        if (!different.isEmpty()) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Cannot adopt users: the cluster and the shard define these roles differently: %s. Make them equal with updateRole, or drop one definition, and retry.",
                    different);
        }
    }

    /** Returns the names in {@code adoptedUsers}, {@code existingUsers} and {@code adoptedRoles}. */
    public BsonDocument apply(UserStore.Writer store) {
        check(store);
        BsonArray adoptedRoles = new BsonArray();
        for (BsonDocument role : roles) {
            QualifiedName name = QualifiedName.parse(role, "role", "");
            if (store.get(UserStore.ROLES, name.id()).isEmpty()) {
                store.put(UserStore.ROLES, role.clone().append("_id", name.id()));
                adoptedRoles.add(name.toBson("role"));
            }
        }
        BsonArray adoptedUsers = new BsonArray();
        BsonArray existingUsers = new BsonArray();
        for (BsonDocument user : users) {
            QualifiedName name = QualifiedName.parse(user, "user", "");
            if (store.get(UserStore.USERS, name.id()).isEmpty()) {
                store.put(UserStore.USERS, user.clone().append("_id", name.id()));
                adoptedUsers.add(name.toBson("user"));
            } else {
                existingUsers.add(name.toBson("user"));
            }
        }
        LocalUserDirectory.recordSchema(store);
        return new BsonDocument("adoptedUsers", adoptedUsers)
                .append("existingUsers", existingUsers)
                .append("adoptedRoles", adoptedRoles);
    }

    /** Returns a role's privileges, inherited roles and restrictions, whose order does not matter. */
    private static List<Set<?>> definition(BsonDocument role) {
        return List.of(
                Privileges.parse(role.getArray("privileges")).grants().collect(Collectors.toSet()),
                Set.copyOf(QualifiedName.rolesOf(role)),
                Set.copyOf(role.getArray(Restrictions.FIELD, new BsonArray())));
    }
}
