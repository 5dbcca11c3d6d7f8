package io.ostraka.acceptance.security;

import static io.ostraka.acceptance.security.AccessCluster.code;
import static io.ostraka.acceptance.security.AccessCluster.createUser;
import static io.ostraka.acceptance.security.AccessCluster.run;
import static io.ostraka.acceptance.support.Templates.format;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoCommandException;
import com.mongodb.MongoCredential;
import com.mongodb.MongoSecurityException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoCursor;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.User;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Logins, custom roles and ownership, through the Java driver. */
class AccessControlTest {
    private static AccessCluster cluster;
    private static MongoClient root;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = new AccessCluster(directory, "enableTestCommands=1");
        root = cluster.client(cluster.router, "root");
        run(root, "{shardCollection: 'd.open', key: {_id: 'hashed'}, $db: 'admin'}");
        for (String name : List.of("open", "secret")) {
            root.getDatabase("d")
                    .getCollection(name)
                    .insertMany(IntStream.range(0, 20)
                            .mapToObj(id -> new Document("_id", id))
                            .toList());
        }
        run(
                root,
                "{createRole: 'narrow', privileges: [{resource: {db: 'd', collection: 'open'}, actions: ['find', 'update']}, {resource: {db: 'd', collection: 'view'}, actions: ['find', 'createCollection', 'collMod']}], roles: []}");
        run(root, "{createRole: 'inheriting', privileges: [], roles: ['narrow']}");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static MongoClient narrow(String name) {
        createUser(root, name, "[{role: 'inheriting', db: 'd'}]");
        return cluster.client(cluster.router, name);
    }

    private static boolean logsIn(MongoCredential credential) {
        try (MongoClient client = AccessCluster.connect(cluster.router, Optional.of(credential))) {
            return code(client, "{listDatabases: 1, $db: 'admin'}") == 0;
        } catch (MongoSecurityException rejected) {
            return false;
        }
    }

    @Test
    void bothScramMechanismsCheckThePassword() {
        run(root, "{createUser: 'a,b=c', pwd: 'é\u2168', roles: []}");
        assertThat(logsIn(MongoCredential.createScramSha1Credential("a,b=c", "d", "é\u2168".toCharArray())))
                .isTrue();
        assertThat(logsIn(MongoCredential.createScramSha256Credential("a,b=c", "d", "éIX".toCharArray())))
                .isTrue();
        assertThat(logsIn(MongoCredential.createScramSha1Credential("a,b=c", "d", "éIX".toCharArray())))
                .isFalse();
        assertThat(logsIn(MongoCredential.createCredential("a,b=c", "admin", "éIX".toCharArray())))
                .isFalse();
        run(root, "{updateUser: 'a,b=c', pwd: 'new'}");
        assertThat(logsIn(MongoCredential.createCredential("a,b=c", "d", "éIX".toCharArray())))
                .isFalse();
        assertThat(logsIn(MongoCredential.createCredential("a,b=c", "d", "new".toCharArray())))
                .isTrue();
    }

    @Test
    void aFailedMechanismNegotiationIsRetryable() {
        run(root, "{createUser: 'modern', pwd: 'p', roles: [], mechanisms: ['SCRAM-SHA-256']}");
        MongoCredential credential = MongoCredential.createCredential("modern", "d", "p".toCharArray());
        // The router tries each lookup twice.
        run(
                cluster.client(cluster.configServer, "root"),
                "{configureFailPoint: 'failCommand', mode: {times: 2}, data: {failCommands: ['usersInfo'], errorCode: 50, failInternalCommands: true}, $db: 'admin'}");
        try (MongoClient client = AccessCluster.connect(cluster.router, Optional.of(credential))) {
            assertThatThrownBy(() -> run(client, "{ping: 1}"))
                    .cause()
                    .isInstanceOfSatisfying(
                            MongoCommandException.class,
                            error -> assertThat(error.getErrorCodeName()).isEqualTo("HostUnreachable"));
            assertThat(code(client, "{ping: 1}")).isZero();
        }
        assertThat(logsIn(MongoCredential.createScramSha1Credential("modern", "d", "p".toCharArray())))
                .isFalse();
    }

    private static void whileUserCommandsFail(String fault, Runnable body) {
        MongoClient config = cluster.client(cluster.configServer, "root");
        run(
                config,
                format(
                        "{configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {failCommands: ['usersInfo', 'updateUser'], %s, failInternalCommands: true}, $db: 'admin'}",
                        fault));
        try {
            body.run();
        } finally {
            run(config, "{configureFailPoint: 'failCommand', mode: 'off', $db: 'admin'}");
        }
    }

    @Test
    void openConnectionsSurviveAnOutageAfterALoginOrAFailedUserChange() {
        MongoClient client = narrow("pooled");
        run(client, "{find: 'open'}");
        run(cluster.client(cluster.router, "pooled"), "{ping: 1}");
        createUser(root, "unrelated", "[]");
        whileUserCommandsFail("errorCode: 96", () -> {
            assertThat(code(client, "{find: 'open'}")).isZero();
            assertThat(code(root, "{updateUser: 'unrelated', roles: [], $db: 'admin'}"))
                    .isEqualTo(96);
            assertThat(code(client, "{find: 'open'}")).isZero();
        });
    }

    @Test
    void anAcknowledgedRevocationHoldsDuringAnOutage() {
        MongoClient client = narrow("demoted");
        run(client, "{find: 'open'}");
        run(root, "{updateUser: 'demoted', roles: [], $db: 'admin'}");
        whileUserCommandsFail(
                "errorCode: 96",
                () -> assertThat(code(client, "{find: 'open'}")).isEqualTo(96));
    }

    @Test
    @Tag("long")
    void aRevocationArrivesFromSlowConfigServers() {
        MongoClient client = narrow("distant");
        run(client, "{find: 'open'}");
        run(cluster.client(cluster.otherRouter, "root"), "{dropUser: 'distant', $db: 'admin'}");
        whileUserCommandsFail(
                "blockConnection: true, blockTimeMS: 2500",
                () -> Awaiting.await(() -> code(client, "{find: 'open'}") == 13));
    }

    @Test
    void restrictionsOfTheUserAndOfEachRoleApply() {
        MongoCredential credential = MongoCredential.createCredential("near", "d", "p".toCharArray());
        run(
                root,
                "{createUser: 'near', pwd: 'p', roles: [], authenticationRestrictions: [{clientSource: ['10.0.0.0/8']}, {clientSource: ['127.0.0.0/9'], serverAddress: ['127.0.0.1']}]}");
        assertThat(logsIn(credential)).isTrue();
        run(
                root,
                "{createRole: 'far', privileges: [], roles: [], authenticationRestrictions: [{clientSource: ['127.128.0.0/9', '::1']}]}");
        run(root, "{grantRolesToUser: 'near', roles: ['far']}");
        assertThat(logsIn(credential)).isFalse();
        run(root, "{dropRole: 'far'}");
        assertThat(run(root, "{usersInfo: 'near'}")
                        .getList("users", Document.class)
                        .getFirst())
                .containsEntry("roles", List.of())
                .doesNotContainKey("credentials");
    }

    @Test
    void theLocalhostExceptionEndsWithTheFirstUser() {
        assertThat(List.of(cluster.member, cluster.otherRouter))
                .allSatisfy(host -> assertThat(code(
                                cluster.client(host, "nobody"),
                                "{createUser: 'x', pwd: 'x', roles: ['root'], $db: 'admin'}"))
                        .isEqualTo(13));
    }

    @Test
    void invalidChangesAreRejected() {
        Map.of(
                        "{createUser: 'x', pwd: 'p', roles: [], authenticationRestrictions: [{}]}",
                        162,
                        "{createUser: 'root', pwd: 'p', roles: [], $db: 'admin'}",
                        51003,
                        "{createUser: 'x', pwd: 'p', roles: ['absent']}",
                        31,
                        "{createUser: 'x', pwd: 'p', roles: [], typo: 1}",
                        40415,
                        "{createUser: 'x', pwd: '', roles: []}",
                        2,
                        "{createUser: 'x', pwd: 'p', roles: [], authenticationRestrictions: [{clientSource: ['1.2.3.4/33']}]}",
                        2,
                        "{grantRolesToRole: 'narrow', roles: ['inheriting']}",
                        49,
                        "{grantPrivilegesToRole: 'narrow', privileges: [{resource: {cluster: true}, actions: ['shutdown']}]}",
                        49,
                        "{createRole: 'x', roles: [], privileges: [{resource: {db: 'd', collection: ''}, actions: ['fnid']}]}",
                        2)
                .forEach((command, expected) ->
                        assertThat(code(root, command)).as(command).isEqualTo(expected));
        assertThat(code(root, "{dropUser: 'x'}")).isEqualTo(11);
    }

    @Test
    void aCollectionPrivilegeReachesNoOtherCollection() {
        MongoClient client = narrow("limited");
        Stream<String> pipelines = Stream.of(
                        "{$lookup: {from: 'secret', pipeline: [], as: 'r'}}",
                        "{$unionWith: 'secret'}",
                        "{$lookup: {pipeline: [{$documents: []}, {$unionWith: {coll: 'secret'}}], as: 'r'}}",
                        "{$facet: {a: [{$graphLookup: {from: 'secret', startWith: 1, connectFromField: 'a', connectToField: '_id', as: 'r'}}]}}",
                        "{$out: 'open'}",
                        "{$merge: {into: {db: 'd', coll: 'secret'}}}",
                        "{$changeStream: {}}")
                .flatMap(stage -> Stream.of(
                                "{aggregate: 'open', pipeline: [%s], cursor: {}}",
                                "{explain: {aggregate: 'open', pipeline: [%s], cursor: {}}}",
                                "{create: 'view', viewOn: 'open', pipeline: [%s]}",
                                "{collMod: 'view', viewOn: 'open', pipeline: [%s]}")
                        .map(template -> template.replace("%s", stage)));
        assertThat(Stream.concat(
                        pipelines,
                        Stream.of(
                                "{find: 'secret'}",
                                "{find: 'open', shardVersion: {}}",
                                "{update: 'open', updates: [{q: {}, u: {}, upsert: 1}]}",
                                "{listCollections: 1}")))
                .allSatisfy(command -> assertThat(code(client, command)).isEqualTo(13));
        assertThat(client.listDatabaseNames()).containsExactly("d");
        assertThat(client.getDatabase("d").listCollectionNames().authorizedCollections(true))
                .containsExactly("open");
        run(root, "{create: 'view', viewOn: 'secret', pipeline: []}");
        assertThat(client.getDatabase("d")
                        .getCollection("view")
                        .find()
                        .batchSize(3)
                        .into(new ArrayList<>()))
                .hasSize(20);
    }

    @Test
    void anApprovalCoversOnlyTheSameRequest() {
        MongoClient client = narrow("repeating");
        for (String other : List.of(
                "{find: 'secret'}",
                "{find: 'open', $db: 'other'}",
                "{drop: 'open'}",
                "{find: 'open', $userRoles: []}")) {
            assertThat(code(client, "{find: 'open'}")).isZero();
            assertThat(code(client, other)).as(other).isEqualTo(13);
        }
        run(root, "{updateUser: 'repeating', roles: [], $db: 'admin'}");
        assertThat(code(client, "{find: 'open'}")).isEqualTo(13);
    }

    @Test
    void anApprovalEndsWithARoleChangeOrALogout() {
        String privileges = "privileges: [{resource: {db: 'd', collection: 'open'}, actions: ['find']}]";
        run(root, format("{createRole: 'changing', %s, roles: []}", privileges));
        createUser(root, "leaving", "[{role: 'changing', db: 'd'}]");
        MongoClient client = cluster.client(cluster.router, "leaving");
        assertThat(code(client, "{find: 'open'}")).isZero();
        run(root, format("{revokePrivilegesFromRole: 'changing', %s}", privileges));
        assertThat(code(client, "{find: 'open'}")).isEqualTo(13);
        run(root, format("{grantPrivilegesToRole: 'changing', %s}", privileges));
        assertThat(code(client, "{find: 'open'}")).isZero();
        run(client, "{logout: 1, $db: 'admin'}");
        assertThat(code(client, "{find: 'open'}")).isEqualTo(13);
    }

    @Test
    void writeStatementsCannotCarryInternalFields() {
        for (String field : List.of("$ostrakaWithin: []", "$ostrakaFormerly: {}")) {
            assertThat(List.of(
                            format("{update: 'open', updates: [{q: {_id: -1}, u: {}, %s}]}", field),
                            format("{delete: 'open', deletes: [{q: {_id: -1}, limit: 0, %s}]}", field)))
                    .allSatisfy(command -> assertThat(code(root, command)).isEqualTo(13));
        }
    }

    @Test
    void aRevocationReachesOpenConnectionsAndCursors() {
        MongoClient here = narrow("revoked");
        MongoClient elsewhere = cluster.client(cluster.otherRouter, "revoked");
        assertThat(code(elsewhere, "{count: 'open'}")).isZero();
        try (MongoCursor<Document> cursor =
                here.getDatabase("d").getCollection("open").find().batchSize(1).cursor()) {
            cursor.next();
            run(root, "{updateUser: 'revoked', roles: [], $db: 'admin'}");
            assertThatThrownBy(cursor::next).hasMessageContaining("requires the 'find' action on d.open");
        }
        Awaiting.await(() -> code(elsewhere, "{count: 'open'}") == 13);
        run(root, "{dropUser: 'revoked', $db: 'admin'}");
        createUser(root, "revoked", "['root']");
        assertThat(code(here, "{count: 'open'}")).isEqualTo(13);
    }

    @Test
    void cursorsSessionsAndOperationsBelongToTheirUser() {
        MongoClient owner = narrow("owner");
        MongoClient other = narrow("other");
        try (ClientSession session = owner.startSession()) {
            MongoCollection<Document> open = owner.getDatabase("d").getCollection("open");
            session.startTransaction();
            open.updateMany(session, new Document(), Updates.set("n", 1));
            long cursor =
                    open.find(session).batchSize(1).cursor().getServerCursor().getId();
            assertThat(code(other, format("{getMore: NumberLong(%d), collection: 'open'}", cursor)))
                    .isEqualTo(13);
            assertThat(code(other, format("{killCursors: 'open', cursors: [NumberLong(%d)]}", cursor)))
                    .isEqualTo(13);
            BsonDocument id = User.authenticated("owner", "admin")
                    .session(RawDocument.of(session.getServerSession().getIdentifier()))
                    .toBson();
            run(other, format("{killSessions: [%s], $db: 'admin'}", id.toJson()));
            assertThat(other.getDatabase("admin").aggregate(List.of(Document.parse("{$listLocalSessions: {}}"))))
                    .hasSize(1);
            assertThat(other.getDatabase("admin")
                            .aggregate(
                                    List.of(Document.parse("{$currentOp: {localOps: true, idleConnections: true}}"))))
                    .hasSize(1);
            session.commitTransaction();
            assertThat(open.countDocuments(Filters.eq("n", 1))).isEqualTo(20);
        }
        run(other, "{logout: 1}");
        assertThat(code(other, "{count: 'open'}")).isEqualTo(13);
    }

    @Test
    void shardsReportTheUserOfARoutedOperation() {
        createUser(root, "watcher", "['root']");
        MongoClient watcher = cluster.client(cluster.router, "watcher");
        // The request that lists a shard's operations is itself one of them.
        assertThat(watcher.getDatabase("admin").aggregate(List.of(Document.parse("{$currentOp: {}}"))))
                .isNotEmpty()
                .allSatisfy(operation -> assertThat(operation.getList("effectiveUsers", Document.class))
                        .containsExactly(Document.parse("{user: 'watcher', db: 'admin'}")));
        assertThat(run(watcher, "{currentOp: 1, $ownOps: true, $db: 'admin'}").toString())
                .contains("watcher");
    }

    @Test
    void theAuditLogAndProfilerRecordEventsWithoutPasswords() throws IOException {
        MongoClient member = cluster.client(cluster.member, "root");
        run(member, "{profile: 2}");
        run(member, format("{createUser: 'audited', pwd: '%s', roles: []}", AccessCluster.PASSWORD));
        assertThat(run(member, "{find: 'system.profile'}").toString())
                .contains("audited", "root@admin")
                .doesNotContain(AccessCluster.PASSWORD);
        assertThat(code(cluster.client(cluster.member, "nobody"), "{drop: 'line\\nbreak'}"))
                .isEqualTo(13);
        assertThat(Files.readAllLines(cluster.auditLog))
                .noneMatch(line -> line.contains(AccessCluster.PASSWORD))
                .extracting(line -> Document.parse(line).getString("atype"))
                .contains("authenticate", "authCheck", "createUser", "shardCollection");
    }

    @Test
    void userRolesReachViewsUpdatesAndMergingStages() {
        for (String host : List.of(cluster.member, cluster.router)) {
            createUser(cluster.client(host, "root"), "viewer", "[{role: 'readWrite', db: 'v'}]");
            MongoDatabase database = cluster.client(host, "viewer").getDatabase("v");
            MongoCollection<Document> collection = database.getCollection("c");
            List<Document> roles = List.of(Document.parse("{_id: 'v.readWrite', role: 'readWrite', db: 'v'}"));
            Document hidden = Document.parse("{$expr: {$not: {$in: ['readWrite', '$$USER_ROLES.role']}}}");
            collection.insertOne(new Document());
            database.runCommand(new Document("create", "hidden")
                    .append("viewOn", "c")
                    .append("pipeline", List.of(new Document("$match", hidden))));
            assertThat(database.getCollection("hidden").find()).isEmpty();
            assertThat(database.getCollection("hidden").estimatedDocumentCount())
                    .isZero();
            assertThat(collection.distinct("_id", hidden, BsonValue.class)).isEmpty();
            assertThat(collection.deleteMany(hidden).getDeletedCount()).isZero();
            collection.updateOne(new Document(), List.of(Document.parse("{$set: {stored: '$$USER_ROLES'}}")));
            assertThat(collection
                            .aggregate(List.of(
                                    Document.parse("{$lookup: {from: 'hidden', pipeline: [], as: 'joined'}}"),
                                    Document.parse("{$set: {merged: '$$USER_ROLES'}}")))
                            .first())
                    .containsEntry("stored", roles)
                    .containsEntry("merged", roles)
                    .containsEntry("joined", List.of());
        }
    }
}
