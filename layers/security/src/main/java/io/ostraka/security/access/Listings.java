package io.ostraka.security.access;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.OperationDescription;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.Namespace;
import io.ostraka.security.privilege.Privileges;
import io.ostraka.security.privilege.Resource;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Limits listings and session commands to what the caller may see. */
@NullMarked
final class Listings {
    private Listings() {}

    static void databases(Caller caller, Fields fields) {
        if (!fields.bool("authorizedDatabases", !caller.can("listDatabases", Resource.CLUSTER))) {
            caller.require(Resource.CLUSTER, "listDatabases");
            return;
        }
        Predicate<RawDocument> visible =
                named(dataResources(caller).map(Resource::database).toList());
        caller.permit().restrictRows(rows -> rows.filter(visible));
    }

    static void collections(Caller caller, Fields fields) {
        Resource database = Resource.ofDatabase(fields.database());
        List<String> names = caller.can("listCollections", database)
                        || !fields.bool("authorizedCollections", false)
                        || !fields.bool("nameOnly", false)
                ? List.of()
                : dataResources(caller)
                        .filter(resource ->
                                resource.covers(Resource.ofCollection(fields.database(), resource.collection())))
                        .map(Resource::collection)
                        .toList();
        if (names.isEmpty()) {
            caller.require(database, "listCollections");
            return;
        }
        caller.permit()
                .restrictRows(rows -> rows.filter(named(names))
                        .map(row -> new RawBuilder()
                                .element(row.find("name"))
                                .element(row.find("type"))
                                .build()));
    }

    private static Stream<Resource> dataResources(Caller caller) {
        return caller.privileges()
                .grants()
                .map(Privileges.Grant::resource)
                .distinct()
                .filter(resource -> resource.kind() != Resource.Kind.CLUSTER);
    }

    /** Selects rows by name. An empty name stands for all. */
    private static Predicate<RawDocument> named(List<String> names) {
        Set<String> allowed = Set.copyOf(names);
        return row -> allowed.contains("") || allowed.contains(row.find("name").string());
    }

    private static Predicate<RawDocument> ownedBy(String ownerField, BsonValue owner) {
        FieldPath path = FieldPath.of(ownerField);
        return row -> {
            RawCursor found = path.find(row);
            return found != null && found.value().equals(owner);
        };
    }

    /** The holder of a lock may be another user's operation. */
    private static void restrictToOwnOperations(Caller caller) {
        Predicate<RawDocument> own = ownedBy("effectiveUsers", caller.user().toBson());
        boolean seesHolders = caller.can("inprog", Resource.CLUSTER);
        caller.permit().restrictRows(rows -> rows.filter(own).map(row -> seesHolders ? row : withoutHolder(row)));
    }

    private static RawDocument withoutHolder(RawDocument operation) {
        BsonDocument row = operation.toBson();
        row.remove(OperationDescription.BLOCKED_BY);
        return RawDocument.of(row);
    }

    /** Listing the shards' operations through a router always needs {@code inprog}, as in MongoDB. */
    static void operations(Caller caller, Fields fields, boolean router) {
        boolean own = fields.bool("$ownOps", false);
        if (router || !own) {
            caller.require(Resource.CLUSTER, "inprog");
        }
        if (own) {
            restrictToOwnOperations(caller);
        }
        CommandValues.hideFrom(caller, Resource.ofDatabase("admin"));
    }

    /** Restricts a pipeline that lists only its user's operations or sessions, and returns whether it is one. */
    static boolean ownRows(Caller caller, Fields fields, boolean router) {
        RawCursor stage = fields.requiredDocuments("pipeline").stream()
                .findFirst()
                .orElse(RawDocument.EMPTY)
                .cursor();
        if (!stage.next()
                || !stage.isDocument()
                || Unambiguous.mayBeSet(stage.document(), "allUsers")
                || Unambiguous.mayBeSet(stage.document(), "users")) {
            return false;
        }
        if (stage.copy().next()) {
            return false;
        }
        switch (stage.name()) {
            case "$currentOp" -> {
                if (router && !BsonBoolean.TRUE.equals(stage.document().get("localOps"))) {
                    caller.require(Resource.CLUSTER, "inprog");
                }
                restrictToOwnOperations(caller);
            }
            case "$listLocalSessions", "$listSessions" -> {
                Predicate<RawDocument> own =
                        ownedBy("_id.uid", caller.user().digest().orElseThrow());
                caller.permit().restrictRows(rows -> rows.filter(own));
                if (fields.own().isString()) {
                    // The stage replaces the collection's documents.
                    caller.permit().extendTo(new Namespace(fields.database(), fields.collection()));
                }
            }
            default -> {
                return false;
            }
        }
        return true;
    }

    /** Binds the listed session IDs to the caller, who needs {@code killAnySession} to name another user's. */
    static RawDocument sessions(Caller caller, Fields fields) {
        boolean any = caller.can("killAnySession", Resource.CLUSTER);
        return with(
                fields,
                caller.command(),
                new BsonArray(fields.own().asArray().stream()
                        .map(BsonValue::asDocument)
                        .map(id -> (any && id.containsKey("uid")) || !id.isBinary("id")
                                ? id
                                : caller.user().session(RawDocument.of(id)).toBson())
                        .toList()));
    }

    private static RawDocument with(Fields fields, String name, BsonValue value) {
        return RawDocument.of(fields.body().toBson().append(name, value));
    }
}
