package io.ostraka.security.access;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.security.privilege.Privileges;
import io.ostraka.security.privilege.Resource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Rewrites listings and session commands, so that they reach only what the caller may see. */
@NullMarked
final class Listings {
    private Listings() {}

    static RawDocument databases(Caller caller, Fields fields) {
        if (!fields.bool("authorizedDatabases", !caller.can("listDatabases", Resource.CLUSTER))) {
            caller.require(Resource.CLUSTER, "listDatabases");
            return fields.body();
        }
        return withNames(fields, dataResources(caller).map(Resource::database).toList());
    }

    static RawDocument collections(Caller caller, Fields fields) {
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
            return fields.body();
        }
        return withNames(fields, names);
    }

    private static Stream<Resource> dataResources(Caller caller) {
        return caller.privileges()
                .grants()
                .map(Privileges.Grant::resource)
                .distinct()
                .filter(resource -> resource.kind() != Resource.Kind.CLUSTER);
    }

    /** Adds the names to the filter. An empty name stands for all. */
    private static RawDocument withNames(Fields fields, List<String> names) {
        if (names.contains("")) {
            return fields.body();
        }
        BsonDocument allowed = new BsonDocument(
                "name",
                new BsonDocument(
                        "$in", new BsonArray(names.stream().map(BsonString::new).toList())));
        return with(
                fields,
                "filter",
                new BsonDocument(
                        "$and",
                        new BsonArray(List.of(
                                allowed,
                                fields.document("filter")
                                        .orElse(RawDocument.EMPTY)
                                        .toBson()))));
    }

    /** Listing the shards' operations through a router always needs {@code inprog}, as in MongoDB. */
    static RawDocument operations(Caller caller, Fields fields, boolean router) {
        boolean own = fields.bool("$ownOps", false);
        if (router || !own) {
            caller.require(Resource.CLUSTER, "inprog");
        }
        return own ? with(fields, "effectiveUsers", caller.user().toBson()) : fields.body();
    }

    /** Returns the command with a filter on its user, if its pipeline lists only that user's operations or sessions. */
    static Optional<RawDocument> ownRows(Caller caller, Fields fields, boolean router) {
        RawCursor stage = fields.requiredDocuments("pipeline").stream()
                .findFirst()
                .orElse(RawDocument.EMPTY)
                .cursor();
        if (!stage.next()
                || !stage.isDocument()
                || fields.sequenceNames().contains("pipeline")
                || Unambiguous.mayBeSet(stage.document(), "allUsers")
                || Unambiguous.mayBeSet(stage.document(), "users")) {
            return Optional.empty();
        }
        Optional<BsonDocument> filter = switch (stage.name()) {
            case "$currentOp" -> {
                if (router && !BsonBoolean.TRUE.equals(stage.document().get("localOps"))) {
                    caller.require(Resource.CLUSTER, "inprog");
                }
                yield Optional.of(
                        new BsonDocument("effectiveUsers", caller.user().toBson()));
            }
            case "$listLocalSessions", "$listSessions" ->
                caller.user().digest().map(digest -> new BsonDocument("_id.uid", digest));
            default -> Optional.empty();
        };
        return filter.filter(_ -> !stage.next()).map(own -> {
            BsonArray pipeline = new BsonArray(fields.array("pipeline"));
            pipeline.add(1, new BsonDocument("$match", own));
            return with(fields, "pipeline", pipeline);
        });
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
