package io.ostraka.security.access;

import io.ostraka.command.admin.ProcessState;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandTrait;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.read.ExplainRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Permit;
import io.ostraka.security.privilege.Resource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.bson.BsonNumber;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Checks a command against its declared privilege, or against a rule if its arguments decide. Thread-safe. */
@NullMarked
public final class Authorizer {
    private static final Set<String> SESSION_LISTS = Set.of("endSessions", "killSessions", "refreshSessions");
    private static final Resource SHARDS = Resource.ofCollection("config", "shards");

    private final ProcessState host;
    private final Map<String, BiConsumer<Caller, Fields>> rules = new HashMap<>();

    public Authorizer(ProcessState host, boolean router) {
        this.host = host;
        rule(DataRules::insert, "insert");
        rule(DataRules::update, "update");
        rule(DataRules::delete, "delete");
        rule(DataRules::findAndModify, "findAndModify");
        rule(DataRules::bulkWrite, "bulkWrite");
        rule(DataRules::mapReduce, "mapReduce");
        rule(DataRules::create, "create");
        rule(DataRules::collMod, "collMod");
        rule(DataRules::createSearchIndexes, "createSearchIndexes");
        rule(DataRules::updateSearchIndex, "updateSearchIndex");
        rule(DataRules::rename, "renameCollection");
        rule(DataRules::cloneAsCapped, "cloneCollectionAsCapped");
        rule(DataRules::fileMd5, "filemd5");
        rule(DataRules::applyOps, "applyOps");
        rule(UserRules::create, "createUser", "createRole");
        rule(UserRules::updateUser, "updateUser");
        rule(UserRules::replace, "updateRole");
        rule(UserRules::grant, "grantRolesToUser", "grantRolesToRole", "grantPrivilegesToRole");
        rule(UserRules::revoke, "revokeRolesFromUser", "revokeRolesFromRole", "revokePrivilegesFromRole");
        rule(UserRules::usersInfo, "usersInfo");
        rule(UserRules::rolesInfo, "rolesInfo");
        rule(UserRules::restore, "_mergeAuthzCollections");
        rule(UserRules::addShard, "addShard");
        rule(this::explain, "explain");

        rule(this::killCursors, "killCursors");
        rule(this::killOp, "killOp");
        rule(Authorizer::profile, "profile");
        rule((caller, _) -> caller.require(Resource.CLUSTER, "serverStatus", "replSetGetStatus"), "getDiagnosticData");
        rule(Authorizer::checkMetadata, "checkMetadataConsistency");
        rule((caller, _) -> caller.require(Resource.ALL_DATABASES, "validate"), "validateDBMetadata");
        rule(
                (caller, _) -> caller.require(Resource.ofCollection("config", "settings"), "update"),
                "balancerStart",
                "balancerStop");
        rule((caller, _) -> caller.require(Resource.ofCollection("config", "settings"), "find"), "balancerStatus");
        rule(
                (caller, _) -> unlessOnCluster(caller, "enableSharding", SHARDS, "update"),
                "addShardToZone",
                "removeShardFromZone");
        rule(
                (caller, _) -> unlessOnCluster(
                        caller, "enableSharding", Resource.ofCollection("config", "tags"), "find", "update", "remove"),
                "updateZoneKeyRange");

        rule(Listings::databases, "listDatabases");
        rule(Listings::collections, "listCollections");
        rule(
                (caller, fields) -> caller.require(
                        Resource.ofDatabase(fields.database()), "listCollections", "listIndexes", "listSearchIndexes"),
                "snapshotCatalog");
        rule(DataRules::listWrites, "listWrites");
        rule((caller, fields) -> Listings.operations(caller, fields, router), "currentOp");
        rule(
                (caller, fields) -> DataRules.aggregate(caller, fields, Listings.ownRows(caller, fields, router)),
                "aggregate");
    }

    private void rule(BiConsumer<Caller, Fields> rule, String... commands) {
        for (String command : commands) {
            rules.put(command, rule);
        }
    }

    /** The request to run, and its permit. */
    public record Authorized(RawDocument body, Permit permit) {}

    /** Returns the request to run, or throws Unauthorized. */
    public Authorized authorize(Command<?> command, Fields fields, Caller caller) {
        if (command.needs().internal()) {
            throw caller.denied("it is reserved for internal cluster use");
        }
        if (fields.hasInternalField()) {
            throw caller.denied("it has a field that is reserved for internal cluster use");
        }
        if (SESSION_LISTS.contains(command.name())) {
            Unambiguous.command(fields);
            return new Authorized(Listings.sessions(caller, fields), caller.permit());
        }
        if (command.name().equals("getMore")) {
            return new Authorized(fields.body(), getMore(caller, fields));
        }
        Optional<RawDocument> restricted = MonitoredRecords.restrict(caller, fields);
        if (restricted.isPresent()) {
            return new Authorized(restricted.get(), caller.permit());
        }
        BiConsumer<Caller, Fields> rule = rules.get(command.name());
        if (rule == null) {
            checkDeclared(command.needs(), fields, caller);
            if (command.name().equals("clusterOperations") || command.name().equals("setQuerySettings")) {
                CommandValues.hideFrom(caller, Resource.ofDatabase("admin"));
            } else if (command.name().equals("analyzeShardKey")) {
                CommandValues.hideFrom(caller, Resource.ofNamespace(fields.ownString()));
            }
        } else {
            Unambiguous.command(fields);
            rule.accept(caller, fields);
        }
        return new Authorized(fields.body(), caller.permit());
    }

    private static void checkDeclared(CommandRequirements needs, Fields fields, Caller caller) {
        switch (needs.scope()) {
            case NONE, AUTHENTICATED -> {}
            case COLLECTION -> caller.require(DataRules.collection(fields), needs.action());
            case DATABASE -> caller.require(Resource.ofDatabase(fields.database()), needs.action());
            case NAMED_COLLECTION -> {
                caller.require(Resource.ofNamespace(fields.ownString()), needs.action());
                // A member of a colocation group moves the others' chunks.
                if (fields.body().get("colocateWith") instanceof BsonString other) {
                    caller.require(Resource.ofNamespace(other.getValue()), needs.action());
                }
            }
            case NAMED_DATABASE -> caller.require(Resource.ofDatabase(fields.ownString()), needs.action());
            case CLUSTER -> caller.require(Resource.CLUSTER, needs.action());
        }
    }

    private void explain(Caller caller, Fields fields) {
        Fields explained = ExplainRequest.parse(fields).fields();
        Command<?> command =
                host.table().get().get(String.valueOf(explained.body().firstName()));
        if (!command.is(CommandTrait.EXPLAINABLE)) {
            throw ErrorCode.ILLEGAL_OPERATION.because("Cannot explain the command %s", command.name());
        }
        if (explained.body().get("$db") instanceof BsonString other
                && !other.getValue().equals(fields.database())) {
            throw ErrorCode.INVALID_NAMESPACE.because("The explained command's $db must be %s", fields.database());
        }
        Unambiguous.command(explained);
        if (command.name().equals("aggregate")) {
            DataRules.aggregate(caller, explained, false);
        } else {
            var _ = authorize(command, explained, caller);
        }
    }

    /** Returns the cursor's permit after checking its privileges again, so that a revocation also ends open cursors. */
    private Permit getMore(Caller caller, Fields fields) {
        long id = fields.own().asNumber().longValue();
        if (isForeignCursor(caller, id)) {
            throw caller.denied("the cursor belongs to another user");
        }
        Permit permit = host.cursors().opener(id).map(Client::permit).orElse(caller.permit());
        if (permit instanceof RequestPermit opened) {
            caller.permit().inheritFrom(opened);
            opened.required().forEach(grant -> caller.require(grant.resource(), grant.action()));
        }
        return permit;
    }

    private void killCursors(Caller caller, Fields fields) {
        if (fields.array("cursors").stream()
                .anyMatch(id ->
                        id.isNumber() && isForeignCursor(caller, id.asNumber().longValue()))) {
            unlessOnCluster(caller, "killAnyCursor", DataRules.collection(fields), "killAnyCursor");
        }
    }

    private boolean isForeignCursor(Caller caller, long id) {
        return host.cursors()
                .opener(id)
                .map(Client::user)
                .filter(owner -> !owner.digest().equals(caller.user().digest()))
                .isPresent();
    }

    private void killOp(Caller caller, Fields fields) {
        if (!(fields.requiredValue("op") instanceof BsonNumber id
                && host.operations().all().stream()
                        .anyMatch(operation -> operation.id() == id.longValue()
                                && operation
                                        .client()
                                        .user()
                                        .digest()
                                        .equals(caller.user().digest())))) {
            caller.require(Resource.CLUSTER, "killop");
        }
    }

    private static void profile(Caller caller, Fields fields) {
        boolean reads = fields.own() instanceof BsonNumber level
                && level.doubleValue() == -1
                && Stream.of("slowms", "sampleRate", "filter").noneMatch(fields::has);
        if (!reads || !caller.can("find", Resource.ofCollection(fields.database(), "system.profile"))) {
            caller.require(Resource.ofDatabase(fields.database()), "enableProfiler");
        }
    }

    private static void checkMetadata(Caller caller, Fields fields) {
        Resource target =
                fields.own().isString() ? DataRules.collection(fields) : Resource.ofDatabase(fields.database());
        unlessOnCluster(
                caller,
                "checkMetadataConsistency",
                fields.database().equals("admin") ? Resource.CLUSTER : target,
                "checkMetadataConsistency");
    }

    private static void unlessOnCluster(Caller caller, String clusterAction, Resource resource, String... actions) {
        if (caller.can(clusterAction, Resource.CLUSTER)) {
            caller.permit().add(clusterAction, Resource.CLUSTER);
        } else {
            caller.require(resource, actions);
        }
    }
}
