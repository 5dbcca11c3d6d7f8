package io.ostraka.security.access;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.security.privilege.Privileges;
import io.ostraka.security.privilege.Resource;
import io.ostraka.security.user.QualifiedName;
import io.ostraka.security.user.Restrictions;
import io.ostraka.security.user.UserListings;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.jspecify.annotations.NullMarked;

/** Authorizes the commands that manage users and roles. */
@NullMarked
final class UserRules {
    private UserRules() {}

    /** Checks {@code createUser} and {@code createRole}. */
    static void create(Caller caller, Fields fields) {
        caller.require(Resource.ofDatabase(fields.database()), caller.command());
        grant(caller, fields);
    }

    static void updateUser(Caller caller, Fields fields) {
        Resource database = Resource.ofDatabase(fields.database());
        boolean own = caller.is(QualifiedName.of(fields));
        if ((fields.has("pwd") || fields.has("mechanisms")) && !(own && caller.can("changeOwnPassword", database))) {
            caller.require(database, "changePassword");
        }
        if (fields.has("customData") && !(own && caller.can("changeOwnCustomData", database))) {
            caller.require(database, "changeCustomData");
        }
        if (fields.has("roles")) {
            replace(caller, fields);
        } else {
            grant(caller, fields);
        }
    }

    /** Replacing roles or privileges can revoke those of any database. */
    static void replace(Caller caller, Fields fields) {
        caller.require(Resource.ALL_DATABASES, "revokeRole");
        grant(caller, fields);
    }

    static void grant(Caller caller, Fields fields) {
        requireOnNamed(caller, fields, "grantRole");
        if (fields.has(Restrictions.FIELD)) {
            caller.require(Resource.ofDatabase(fields.database()), "setAuthenticationRestriction");
        }
    }

    static void revoke(Caller caller, Fields fields) {
        requireOnNamed(caller, fields, "revokeRole");
    }

    /** Requires an action on the database of each role and privilege. One that spans databases belongs to {@code admin}. */
    private static void requireOnNamed(Caller caller, Fields fields, String action) {
        Stream.concat(
                        QualifiedName.parseAll(new BsonArray(fields.array("roles")), "role", fields.database()).stream()
                                .map(QualifiedName::database),
                        Privileges.parse(fields.array("privileges"))
                                .grants()
                                .map(grant -> grant.resource().database()))
                .forEach(database ->
                        caller.require(Resource.ofDatabase(database.isEmpty() ? "admin" : database), action));
    }

    static void usersInfo(Caller caller, Fields fields) {
        if (UserListings.isForAllDatabases(fields)) {
            caller.require(Resource.CLUSTER, "viewUser");
        } else {
            view(caller, fields, "user", "viewUser", caller::is);
        }
    }

    static void rolesInfo(Caller caller, Fields fields) {
        view(caller, fields, "role", "viewRole", caller::hasRole);
    }

    private static void view(Caller caller, Fields fields, String kind, String action, Predicate<QualifiedName> own) {
        if (fields.own().isNumber()) {
            caller.require(Resource.ofDatabase(fields.database()), action);
        } else {
            QualifiedName.parseAll(fields.own(), kind, fields.database()).stream()
                    .filter(own.negate())
                    .forEach(name -> caller.require(Resource.ofDatabase(name.database()), action));
        }
    }

    /** A shard's users can belong to any database and hold any role. */
    static void addShard(Caller caller, Fields fields) {
        caller.require(Resource.CLUSTER, "addShard");
        if (fields.bool(ShardingSpecs.ADOPT_USERS, false)) {
            caller.require(
                    Resource.ALL_DATABASES, "createUser", "createRole", "grantRole", "setAuthenticationRestriction");
        }
    }

    static void restore(Caller caller, Fields fields) {
        caller.require(Resource.ALL_DATABASES, "createUser", "createRole", "grantRole", "revokeRole");
        if (fields.bool("drop", false)) {
            caller.require(Resource.ALL_DATABASES, "dropUser", "dropRole");
        }
        for (String source : List.of("tempUsersCollection", "tempRolesCollection")) {
            fields.string(source)
                    .filter(name -> !name.isEmpty())
                    .ifPresent(name -> caller.require(Resource.ofNamespace(name), "find"));
        }
    }
}
