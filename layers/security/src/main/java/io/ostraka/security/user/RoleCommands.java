package io.ostraka.security.user;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import io.ostraka.security.privilege.BuiltinRoles;
import io.ostraka.security.privilege.Privileges;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Creates, changes and drops custom roles. */
@NullMarked
final class RoleCommands {
    private RoleCommands() {}

    static void create(Fields fields, UserStore.Writer store) {
        QualifiedName name = QualifiedName.of(fields);
        var _ = fields.requiredValue("privileges");
        var _ = fields.requiredValue("roles");
        if (name.database().equals("local") || name.database().equals("$external")) {
            throw ErrorCode.BAD_VALUE.because("Cannot create roles in the %s database", name.database());
        }
        if (RoleGraph.isBuiltin(name)) {
            throw ErrorCode.BAD_VALUE.because("Cannot create role %s: a built-in role has that name", name);
        }
        if (store.get(UserStore.ROLES, name.id()).isPresent()) {
            throw ErrorCode.location(51002, "Role \"%s\" already exists", name);
        }
        BsonDocument role = new BsonDocument("_id", name.id());
        role.putAll(name.toBson("role"));
        apply(fields, role, store);
    }

    static void update(Fields fields, UserStore.Writer store) {
        if (Stream.of("privileges", "roles", Restrictions.FIELD).noneMatch(fields::has)) {
            throw ErrorCode.BAD_VALUE.because("Must specify at least one field to update in updateRole");
        }
        apply(fields, existing(fields, store), store);
    }

    private static void apply(Fields fields, BsonDocument role, UserStore.Writer store) {
        if (fields.has("privileges")) {
            role.put("privileges", privileges(fields).toBson());
        }
        if (fields.has("roles")) {
            role.put("roles", QualifiedName.toRoles(new RoleGraph(store).requested(fields)));
        }
        if (fields.has(Restrictions.FIELD)) {
            role.put(Restrictions.FIELD, Restrictions.validate(fields.array(Restrictions.FIELD)));
        }
        save(role, store);
    }

    private static Privileges privileges(Fields fields) {
        Privileges privileges =
                Privileges.parse(fields.requiredValue("privileges").asArray());
        if (fields.array("privileges").stream()
                .anyMatch(
                        privilege -> privilege.asDocument().getArray("actions").isEmpty())) {
            throw ErrorCode.BAD_VALUE.because("The 'actions' of a privilege must not be empty");
        }
        privileges.grants().forEach(grant -> {
            if (!BuiltinRoles.isAction(grant.action())) {
                throw ErrorCode.BAD_VALUE.because("Unrecognized action: %s", grant.action());
            }
        });
        return privileges;
    }

    private static void save(BsonDocument role, UserStore.Writer store) {
        QualifiedName name = QualifiedName.parse(role, "role", "");
        List<QualifiedName> inherited = QualifiedName.rolesOf(role);
        Stream<String> databases = Stream.concat(
                inherited.stream().map(QualifiedName::database),
                Privileges.parse(role.getArray("privileges"))
                        .grants()
                        .map(grant -> grant.resource().database()));
        if (!name.database().equals("admin") && !databases.allMatch(name.database()::equals)) {
            throw ErrorCode.INVALID_ROLE_MODIFICATION.because(
                    "Role %s can hold only roles and privileges of its own database. Create it in admin instead.",
                    name);
        }
        if (new RoleGraph(store).closure(inherited).containsKey(name)) {
            throw ErrorCode.INVALID_ROLE_MODIFICATION.because("Role %s would inherit from itself", name);
        }
        store.put(UserStore.ROLES, role);
    }

    static void changePrivileges(Fields fields, UserStore.Writer store, BinaryOperator<Privileges> change) {
        Privileges given = privileges(fields);
        if (given.grants().findAny().isEmpty()) {
            throw ErrorCode.BAD_VALUE.because("'privileges' must not be empty");
        }
        BsonDocument role = existing(fields, store);
        save(
                role.append(
                        "privileges",
                        change.apply(Privileges.parse(role.getArray("privileges")), given)
                                .toBson()),
                store);
    }

    static void changeRoles(
            Fields fields, UserStore.Writer store, BiConsumer<List<QualifiedName>, List<QualifiedName>> change) {
        save(withChangedRoles(existing(fields, store), fields, store, change), store);
    }

    /** Adds the command's roles to a user or role, or removes them. */
    static BsonDocument withChangedRoles(
            BsonDocument holder,
            Fields fields,
            UserStore.Reader store,
            BiConsumer<List<QualifiedName>, List<QualifiedName>> change) {
        List<QualifiedName> given = new RoleGraph(store).requested(fields);
        if (given.isEmpty()) {
            throw ErrorCode.BAD_VALUE.because("'roles' must not be empty");
        }
        List<QualifiedName> roles = new ArrayList<>(QualifiedName.rolesOf(holder));
        change.accept(roles, given);
        return holder.append("roles", QualifiedName.toRoles(roles));
    }

    static void drop(Fields fields, UserStore.Writer store) {
        remove(List.of(existing(fields, store)), store);
    }

    static int dropAll(Fields fields, UserStore.Writer store) {
        List<BsonDocument> roles = UserListings.inDatabase(store, UserStore.ROLES, fields.database());
        remove(roles, store);
        return roles.size();
    }

    /** Also revokes the roles, so that a later role of the same name is granted to nobody. */
    private static void remove(List<BsonDocument> roles, UserStore.Writer store) {
        Set<QualifiedName> names = roles.stream()
                .map(role -> QualifiedName.parse(role, "role", ""))
                .collect(Collectors.toSet());
        for (Namespace collection : List.of(UserStore.USERS, UserStore.ROLES)) {
            for (BsonDocument holder : store.all(collection)) {
                List<QualifiedName> held = new ArrayList<>(QualifiedName.rolesOf(holder));
                if (held.removeAll(names)) {
                    store.put(collection, holder.append("roles", QualifiedName.toRoles(held)));
                }
            }
        }
        names.forEach(name -> store.delete(UserStore.ROLES, name.id()));
    }

    private static BsonDocument existing(Fields fields, UserStore.Reader store) {
        QualifiedName name = QualifiedName.of(fields);
        if (RoleGraph.isBuiltin(name)) {
            throw ErrorCode.BAD_VALUE.because("%s is a built-in role and cannot be modified", name);
        }
        return new RoleGraph(store).get(name);
    }
}
