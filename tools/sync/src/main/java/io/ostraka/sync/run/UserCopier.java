package io.ostraka.sync.run;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.sync.transfer.Sides;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Copies users, with their password hashes, and roles. Names that the target already has keep their definition. */
@NullMarked
record UserCopier(Sides sides) {
    private static final String USERS = "admin.tempusers";
    private static final String ROLES = "admin.temproles";

    void copy() {
        try {
            int roles = stage("admin.system.roles", ROLES);
            int users = stage("admin.system.users", USERS);
            sides.target()
                    .admin(doc(
                            "_mergeAuthzCollections",
                            1,
                            "tempUsersCollection",
                            USERS,
                            "tempRolesCollection",
                            ROLES,
                            "drop",
                            false,
                            "db",
                            "",
                            "writeConcern",
                            doc("w", "majority")));
            sides.output().result("Copied " + users + " users and " + roles + " roles.");
        } finally {
            sides.target().collection(USERS).deleteMany(doc());
            sides.target().collection(ROLES).deleteMany(doc());
        }
    }

    private int stage(String from, String staging) {
        Set<String> present = sides.target().list(from, doc()).stream()
                .map(entry -> text(entry, "_id"))
                .collect(Collectors.toSet());
        List<BsonDocument> missing = new ArrayList<>();
        for (BsonDocument entry : sides.source().list(from, doc())) {
            if (present.contains(text(entry, "_id"))) {
                sides.output().result("Kept the target's own definition of " + text(entry, "_id") + ".");
            } else {
                missing.add(entry);
            }
        }
        sides.target().collection(staging).deleteMany(doc());
        if (!missing.isEmpty()) {
            sides.target().collection(staging).insertMany(missing);
        }
        return missing.size();
    }
}
