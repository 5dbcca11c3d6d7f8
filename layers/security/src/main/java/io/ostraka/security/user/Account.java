package io.ostraka.security.user;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Connection;
import io.ostraka.security.privilege.BuiltinRoles;
import io.ostraka.security.privilege.Privileges;
import io.ostraka.security.privilege.Resource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * A user with everything that their roles grant.
 *
 * @param id distinguishes users that had the same name at different times
 * @param restrictions one array for the user and for each restricted role; a connection must satisfy all
 * @param documentAccess the privileges that do not come only from the built-in roles that monitor and manage a cluster
 */
@NullMarked
public record Account(
        QualifiedName name,
        BsonValue id,
        BsonDocument credentials,
        List<QualifiedName> roles,
        Privileges privileges,
        List<BsonValue> restrictions,
        Privileges documentAccess) {
    private static final Set<QualifiedName> CLUSTER_ROLES = Set.of(
            new QualifiedName("clusterMonitor", "admin"),
            new QualifiedName("clusterManager", "admin"),
            new QualifiedName("clusterAdmin", "admin"));

    /** Parses a user as {@code usersInfo} reports it with all details. */
    public static Account parse(BsonDocument user) {
        QualifiedName name = QualifiedName.parse(user, "user", "");
        List<BsonValue> restrictions = new ArrayList<>(user.getArray("inheritedAuthenticationRestrictions"));
        restrictions.add(user.getArray(Restrictions.FIELD, new BsonArray()));
        List<QualifiedName> roles = QualifiedName.parseAll(user.getArray("inheritedRoles"), "role", name.database());
        Privileges privileges = Privileges.parse(user.getArray("inheritedPrivileges"));
        return new Account(
                name,
                user.get("userId", BsonNull.VALUE),
                user.getDocument("credentials"),
                roles,
                privileges,
                restrictions,
                withoutClusterRoles(roles, privileges));
    }

    private static Privileges withoutClusterRoles(List<QualifiedName> roles, Privileges all) {
        Privileges rest = all;
        for (QualifiedName role : roles) {
            if (CLUSTER_ROLES.contains(role)) {
                rest = rest.minus(BuiltinRoles.privileges(role.name(), role.database()));
            }
        }
        if (Collections.disjoint(roles, CLUSTER_ROLES)) {
            return rest;
        }
        for (QualifiedName role : roles) {
            if (RoleGraph.isBuiltin(role) && !CLUSTER_ROLES.contains(role)) {
                rest = rest.plus(BuiltinRoles.privileges(role.name(), role.database()));
            }
        }
        return rest;
    }

    /** Adds what custom roles grant explicitly. {@code usersInfo} merges that with equal privileges of the cluster roles. */
    Account withCustomRoles(List<BsonDocument> custom) {
        Privileges access = custom.stream()
                .map(role -> Privileges.parse(role.getArray("privileges")))
                .reduce(documentAccess, Privileges::plus);
        return new Account(name, id, credentials, roles, privileges, restrictions, access);
    }

    /** Returns the value of {@link io.ostraka.core.operation.User#createdAt}. */
    public long createdAt() {
        return privileges.allows("find", Resource.ALL_DATABASES) ? 0 : UserId.createdAt(id);
    }

    /** Returns the value of {@code $$USER_ROLES}. */
    public RawDocument roleArray() {
        RawBuilder array = new RawBuilder();
        for (int i = 0; i < roles.size(); i++) {
            QualifiedName role = roles.get(i);
            array.openDocument(Integer.toString(i))
                    .put("_id", role.id())
                    .put("role", role.name())
                    .put("db", role.database())
                    .close();
        }
        return array.build();
    }

    public boolean mayUse(Connection connection) {
        return restrictions.stream().allMatch(alternatives -> Restrictions.allow(alternatives.asArray(), connection));
    }

    /** Omits the credentials. */
    @Override
    public String toString() {
        return name.toString();
    }
}
