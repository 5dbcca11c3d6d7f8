package io.ostraka.security.user;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.error.ErrorCode;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Creates, changes and drops users. */
@NullMarked
record UserCommands(AuthParameters parameters, Supplier<BsonBinary> newUserId) {
    private static final String EXTERNAL = "$external";
    /** Even if every character is escaped, the name must fit in a SCRAM message. */
    private static final int MAX_NAME_LENGTH = 1_024;

    void create(Fields fields, UserStore.Writer store) {
        QualifiedName name = QualifiedName.of(fields);
        if (name.database().equals("local")) {
            throw ErrorCode.BAD_VALUE.because("Cannot create users in the local database");
        }
        if (name.database().equals(EXTERNAL) && parameters.isMemberSubject(name.name())) {
            throw ErrorCode.BAD_VALUE.because(
                    "Cannot create user '%s': its certificate would authenticate as a cluster member. Use another subject.",
                    name.name());
        }
        if (name.name().length() > MAX_NAME_LENGTH) {
            throw ErrorCode.BAD_VALUE.because("A user name can have at most %d characters", MAX_NAME_LENGTH);
        }
        var _ = fields.requiredValue("roles");
        if (!name.database().equals(EXTERNAL) && !fields.has("pwd")) {
            throw ErrorCode.BAD_VALUE.because("createUser needs 'pwd', except for a user in the $external database");
        }
        BsonDocument user = new BsonDocument("_id", name.id()).append("userId", newUserId.get());
        user.putAll(name.toBson("user"));
        apply(fields, user.append("credentials", new BsonDocument("external", BsonBoolean.TRUE)), store);
        if (store.get(UserStore.USERS, name.id()).isPresent()) {
            throw ErrorCode.location(51003, "User \"%s\" already exists", name);
        }
    }

    void update(Fields fields, UserStore.Writer store) {
        if (Stream.of("pwd", "customData", "roles", "mechanisms", Restrictions.FIELD)
                .noneMatch(fields::has)) {
            throw ErrorCode.BAD_VALUE.because("Must specify at least one field to update in updateUser");
        }
        apply(fields, existing(fields, store), store);
    }

    private void apply(Fields fields, BsonDocument user, UserStore.Writer store) {
        boolean digest = fields.bool("digestPassword", true);
        if (fields.has("pwd")) {
            user.put("credentials", credentials(fields, digest));
        } else if (fields.has("mechanisms")) {
            List<String> kept =
                    mechanisms(fields).stream().map(Scram::mechanism).toList();
            Set<String> stored = user.getDocument("credentials").keySet();
            if (!stored.containsAll(kept)) {
                throw ErrorCode.BAD_VALUE.because(
                        "Without 'pwd', 'mechanisms' must be a subset of the user's current mechanisms");
            }
            stored.retainAll(kept);
        }
        if (fields.has(Restrictions.FIELD)) {
            user.put(Restrictions.FIELD, Restrictions.validate(fields.array(Restrictions.FIELD)));
        }
        fields.document("customData").ifPresent(data -> user.put("customData", data.toBson()));
        if (fields.has("roles")) {
            user.put("roles", QualifiedName.toRoles(new RoleGraph(store).requested(fields)));
        }
        store.put(UserStore.USERS, user);
    }

    private BsonDocument credentials(Fields fields, boolean digest) {
        String password = fields.requiredString("pwd");
        if (fields.database().equals(EXTERNAL)) {
            throw ErrorCode.BAD_VALUE.because("A user in the $external database cannot have a password");
        }
        if (password.isEmpty()) {
            throw ErrorCode.BAD_VALUE.because("Password cannot be empty");
        }
        BsonDocument credentials = new BsonDocument();
        for (Scram scram : mechanisms(fields)) {
            if (!digest && scram != Scram.SHA_1) {
                throw ErrorCode.BAD_VALUE.because("SCRAM-SHA-256 requires digestPassword: true");
            }
            credentials.put(
                    scram.mechanism(),
                    scram.credential(
                            digest ? scram.prepare(fields.ownString(), password) : password,
                            parameters.iterations(scram)));
        }
        return credentials;
    }

    private List<Scram> mechanisms(Fields fields) {
        List<Scram> mechanisms = fields.has("mechanisms")
                ? fields.array("mechanisms").stream()
                        .map(name -> name.asString().getValue())
                        .map(name -> Scram.named(name)
                                .filter(_ -> parameters.isEnabled(name))
                                .orElseThrow(() -> ErrorCode.BAD_VALUE.because(
                                        "Unknown or disabled authentication mechanism '%s'", name)))
                        .distinct()
                        .toList()
                : Stream.of(Scram.values())
                        .filter(scram -> parameters.isEnabled(scram.mechanism()))
                        .toList();
        if (mechanisms.isEmpty()) {
            throw ErrorCode.BAD_VALUE.because("A user with a password needs at least one SCRAM mechanism");
        }
        return mechanisms;
    }

    static void drop(Fields fields, UserStore.Writer store) {
        store.delete(UserStore.USERS, existing(fields, store).getString("_id"));
    }

    static int dropAll(Fields fields, UserStore.Writer store) {
        List<BsonDocument> users = UserListings.inDatabase(store, UserStore.USERS, fields.database());
        users.forEach(user -> store.delete(UserStore.USERS, user.getString("_id")));
        return users.size();
    }

    static void changeRoles(
            Fields fields, UserStore.Writer store, BiConsumer<List<QualifiedName>, List<QualifiedName>> change) {
        store.put(UserStore.USERS, RoleCommands.withChangedRoles(existing(fields, store), fields, store, change));
    }

    private static BsonDocument existing(Fields fields, UserStore.Reader store) {
        QualifiedName name = QualifiedName.of(fields);
        return store.get(UserStore.USERS, name.id())
                .orElseThrow(() -> ErrorCode.USER_NOT_FOUND.because("User '%s' not found", name));
    }
}
