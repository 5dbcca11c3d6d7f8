package io.ostraka.server.embedded;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.file.PrivateFiles;
import io.ostraka.server.process.SecuritySettings;
import io.ostraka.server.process.StartParameters;
import io.ostraka.server.process.StartRefused;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Provides the member key and the root user of an embedded cluster. */
@NullMarked
final class EmbeddedSecurity {
    private static final String KEY_FILE = "cluster.key";
    private static final String ROOT = "root";

    /** Runs a command on the {@code admin} database of a router or shard, as a cluster member. */
    interface AdminCommands {
        RawDocument run(BsonDocument command);
    }

    private final Optional<ClusterSettings.Authentication> authentication;
    private final SecuritySettings settings;
    private final Optional<Path> keyFile;
    private String userInfo = "";

    EmbeddedSecurity(Optional<ClusterSettings.Authentication> authentication, Path directory) {
        this.authentication = authentication;
        Path file = directory.resolve(KEY_FILE);
        if (authentication.isEmpty() && Files.exists(file)) {
            throw new StartRefused("The cluster in " + directory
                    + " uses access control. Start it with --auth or withAuthentication(), or delete " + file
                    + " to turn access control off.");
        }
        keyFile = authentication.map(_ -> file);
        settings = authentication.isPresent() ? SecuritySettings.withKey(readOrCreateKey(file)) : SecuritySettings.NONE;
    }

    private static String readOrCreateKey(Path file) {
        try {
            if (!Files.exists(file)) {
                PrivateFiles.write(file, SecuritySettings.randomSecret());
            }
            String key = Files.readString(file, StandardCharsets.UTF_8).strip();
            if (key.isEmpty() || !PrivateFiles.isPrivate(file)) {
                throw new StartRefused("The key file " + file
                        + " is empty or accessible to other users. Delete it to generate a new key.");
            }
            return key;
        } catch (IOException e) {
            throw new StartRefused("The key file " + file + " cannot be used: " + e.getMessage());
        }
    }

    Optional<Path> keyFile() {
        return keyFile;
    }

    SecuritySettings settings() {
        return settings;
    }

    /** Disables the localhost exception, which would be open until the root user exists. */
    StartParameters parameters() {
        return authentication.isPresent()
                ? StartParameters.of(List.of("enableLocalhostAuthBypass=false"))
                : StartParameters.DEFAULT;
    }

    /** Sets up the root user if a password was given or the cluster has no users. Each shard gets a local copy. */
    void setUpRoot(AdminCommands router, List<AdminCommands> shards) {
        if (authentication.isEmpty()) {
            return;
        }
        Optional<String> given = authentication.get().rootPassword();
        if (given.isEmpty() && hasUser(router, new BsonDocument("forAllDBs", BsonBoolean.TRUE))) {
            return;
        }
        String password = given.orElseGet(SecuritySettings::randomSecret);
        // The router is last, so that the next start repeats an interrupted setup.
        shards.forEach(shard -> setRootPassword(shard, password));
        setRootPassword(router, password);
        userInfo =
                ROOT + ":" + URLEncoder.encode(password, StandardCharsets.UTF_8).replace("+", "%20") + "@";
    }

    private static void setRootPassword(AdminCommands target, String password) {
        BsonString root = new BsonString(ROOT);
        BsonDocument command = hasUser(target, root)
                ? new BsonDocument("updateUser", root)
                : new BsonDocument("createUser", root).append("roles", new BsonArray(List.of(root)));
        RawDocument _ = target.run(command.append("pwd", new BsonString(password)));
    }

    private static boolean hasUser(AdminCommands target, BsonValue selector) {
        return !target.run(new BsonDocument("usersInfo", selector))
                .toBson()
                .getArray("users")
                .isEmpty();
    }

    /** Returns the start of a connection string, with the root credentials if they are known. */
    String uriPrefix() {
        return "mongodb://" + userInfo;
    }
}
