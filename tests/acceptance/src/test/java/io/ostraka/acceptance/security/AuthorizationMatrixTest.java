package io.ostraka.acceptance.security;

import static io.ostraka.acceptance.support.Templates.format;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.ConnectionString;
import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.reference.ReferenceServers;
import io.ostraka.security.privilege.BuiltinRoles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs every command as nobody and as each built-in role. {@code -Dmatrix.write=true} records MongoDB's answers. */
class AuthorizationMatrixTest {
    private static final Path MATRIX = Path.of("src/test/resources/authorization-matrix.txt");

    /** The commands that MongoDB lacks. Their rows state what Ostraka allows. */
    private static final List<String> EXTENSIONS =
            List.of("finalizeReshardCollection", "listWrites", "revertReshardCollection", "snapshotCatalog");

    private static final int UNAUTHORIZED = 13;
    private static final List<String> USERS = Stream.concat(
                    Stream.of("nobody", "noRoles"), BuiltinRoles.namesIn("admin").stream())
            .toList();
    private static final Set<String> LOGIN_COMMANDS = Set.of("authenticate", "logout", "saslContinue", "saslStart");
    /** Commands that MongoDB 8.0 Community lacks or that would disturb the run, with the only roles that may run them. */
    private static final Map<String, String> UNRECORDED = Map.ofEntries(
            Map.entry(
                    "backupCheckpoint backupLease backupProgress backupReadFile backupReadLog backupTopology",
                    "backup"),
            Map.entry("shutdown", "hostManager"),
            Map.entry("logApplicationMessage", "hostManager clusterManager"),
            Map.entry(
                    "broadcastQueries chunkMap clusterOperations clusterOverview clusterResources clusterTraffic erasureStatus getDiagnosticData keyHeatMap listDirectShardClients shardKeyReport zoneViolations",
                    "clusterMonitor searchCoordinator"),
            Map.entry("createSearchIndexes updateSearchIndex", "dbAdminAnyDatabase readWriteAnyDatabase restore"),
            Map.entry("dropSearchIndex", "dbAdminAnyDatabase readWriteAnyDatabase"),
            Map.entry("configureTenants setShardKey", "clusterManager enableSharding"),
            Map.entry("getFreeMonitoringStatus getDatabaseVersion", "clusterMonitor backup searchCoordinator"),
            Map.entry("tenantStats", "readAnyDatabase readWriteAnyDatabase backup searchCoordinator __queryableBackup"),
            Map.entry("listHosts", "clusterManager clusterMonitor searchCoordinator"),
            Map.entry(
                    "moveTenant releaseTenant recoverCluster rejoinCluster removeHost unbindZone commitShardRemoval shardDrainingStatus startShardDraining stopShardDraining getTransitionToDedicatedConfigServerStatus transitionFromDedicatedConfigServer",
                    "clusterManager"));

    @TempDir
    Path directory;

    private final List<MongoClient> opened = new ArrayList<>();

    @AfterEach
    void close() {
        opened.forEach(MongoClient::close);
    }

    @Test
    void ostrakaAllowsWhatMongodbAllows() throws IOException {
        List<String> differences = new ArrayList<>();
        try (AccessCluster cluster = new AccessCluster(directory)) {
            for (int column = 1; column <= 2; column++) {
                Map<String, MongoClient> users = logIn(column == 1 ? cluster.member : cluster.router);
                Set<String> unchecked = new TreeSet<>(AccessCluster.run(users.get("root"), "{listCommands: 1}")
                        .get("commands", Document.class)
                        .keySet());
                for (String[] row : rows()) {
                    unchecked.remove(BsonDocument.parse(row[0]).getFirstKey());
                    String allowed = allowed(users, row[0]);
                    String expected = row[column].equals("-") ? row[3 - column] : row[column];
                    if (!allowed.equals("-") && !allowed.equals(expected)) {
                        differences.add(column + " " + row[0] + ": " + allowed + ", expected " + expected);
                    }
                }
                unchecked.removeAll(LOGIN_COMMANDS);
                unchecked.forEach(command -> differences.addAll(unexpectedlyAllowed(users, command)));
            }
        }

        assertThat(differences).isEmpty();
    }

    /** A command that is neither recorded nor listed must be internal, which no role may run. */
    private static List<String> unexpectedlyAllowed(Map<String, MongoClient> users, String command) {
        List<String> exempt = UNRECORDED.entrySet().stream()
                .filter(entry -> words(entry.getKey()).contains(command))
                .flatMap(entry -> words(entry.getValue() + " clusterAdmin root __system").stream())
                .toList();
        return USERS.stream()
                .filter(user -> !exempt.contains(user)
                        && AccessCluster.code(users.get(user), format("{%s: 'd.missing', $db: 'admin'}", command))
                                != UNAUTHORIZED)
                .map(user -> user + " may run " + command)
                .toList();
    }

    private static List<String> words(String text) {
        return List.of(text.split(" ", -1));
    }

    @Test
    @Tag("reference")
    void theMatrixIsMongodbs() throws IOException {
        Path key = Files.setPosixFilePermissions(
                Files.writeString(directory.resolve("key"), "sharedSecret"),
                PosixFilePermissions.fromString("rw-------"));
        List<String[]> rows = rows();
        try (ReferenceServers servers = new ReferenceServers(directory, "--keyFile", key.toString())) {
            for (int column = 1; column <= 2; column++) {
                String host = new ConnectionString(servers.mongodb(column == 2))
                        .getHosts()
                        .getFirst();
                AccessCluster.createRoot(host);
                Map<String, MongoClient> users = logIn(host);
                for (String[] row : rows) {
                    if (EXTENSIONS.stream().noneMatch(row[0]::contains)) {
                        row[column] = allowed(users, row[0]);
                    }
                }
            }
        }
        if (Boolean.getBoolean("matrix.write")) {
            Files.write(
                    MATRIX,
                    Stream.concat(
                                    Files.readAllLines(MATRIX).stream().filter(line -> line.startsWith("#")),
                                    rows.stream().map(row -> String.join(" | ", row)))
                            .toList());
        }
        assertThat(rows).containsExactlyElementsOf(rows());
    }

    private static List<String[]> rows() throws IOException {
        return Files.readAllLines(MATRIX).stream()
                .filter(line -> !line.startsWith("#"))
                .map(line -> line.split(" \\| ", -1))
                .toList();
    }

    /** Each user has the role of the same name, in database {@code d} if it exists there. */
    private Map<String, MongoClient> logIn(String host) {
        Map<String, MongoClient> users = new HashMap<>();
        USERS.forEach(user -> users.put(user, AccessCluster.connect(host, loginName(user))));
        opened.addAll(users.values());
        USERS.stream()
                .filter(user -> !user.equals("nobody") && !user.equals("root"))
                .forEach(user -> AccessCluster.createUser(
                        users.get("root"),
                        loginName(user),
                        user.equals("noRoles")
                                ? "[]"
                                : format(
                                        "[{role: '%s', db: '%s'}]",
                                        user, BuiltinRoles.exists(user, "d") ? "d" : "admin")));
        return users;
    }

    private static String allowed(Map<String, MongoClient> users, String command) {
        // A router has no database "local".
        if (AccessCluster.code(users.get("nobody"), command) == 59
                || (command.contains("'local'") && AccessCluster.code(users.get("root"), command) != 0)) {
            return "-";
        }
        List<String> allowed = USERS.stream()
                .filter(user -> AccessCluster.code(users.get(user), command) != UNAUTHORIZED)
                .toList();
        if (allowed.containsAll(USERS.subList(1, USERS.size()))) {
            return allowed.contains("nobody") ? "anyone" : "authenticated";
        }
        return allowed.isEmpty() ? "none" : String.join(" ", allowed);
    }

    /** MongoDB reserves the user name __system. */
    private static String loginName(String user) {
        return user.replace("_", "");
    }
}
