package io.ostraka.security.user;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Connection;
import io.ostraka.security.privilege.Privileges;
import java.util.ArrayList;
import java.util.List;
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
 */
@NullMarked
public record Account(
        QualifiedName name,
        BsonValue id,
        BsonDocument credentials,
        List<QualifiedName> roles,
        Privileges privileges,
        List<BsonValue> restrictions) {
    /** Parses a user as {@code usersInfo} reports it with all details. */
    public static Account parse(BsonDocument user) {
        QualifiedName name = QualifiedName.parse(user, "user", "");
        List<BsonValue> restrictions = new ArrayList<>(user.getArray("inheritedAuthenticationRestrictions"));
        restrictions.add(user.getArray(Restrictions.FIELD, new BsonArray()));
        return new Account(
                name,
                user.get("userId", BsonNull.VALUE),
                user.getDocument("credentials"),
                QualifiedName.parseAll(user.getArray("inheritedRoles"), "role", name.database()),
                Privileges.parse(user.getArray("inheritedPrivileges")),
                restrictions);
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
