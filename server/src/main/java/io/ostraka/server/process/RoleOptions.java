package io.ostraka.server.process;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Describes a server that shares its JVM for {@code getCmdLineOpts}, by the options that would start it as a process of its own. */
@NullMarked
public record RoleOptions(List<String> arguments, BsonDocument parsed) {
    public static RoleOptions router(String configServers) {
        return new RoleOptions(List.of("mongos"), new BsonDocument())
                .with("--configdb=" + configServers, "sharding", "configDB", new BsonString(configServers));
    }

    public static RoleOptions member(MemberProcess.Settings member) {
        String role = member.kind() == MemberProcess.Kind.CONFIG ? "configsvr" : "shardsvr";
        String directory = member.folder().toString();
        return new RoleOptions(List.of("mongod"), new BsonDocument())
                .with("--" + role, "sharding", "clusterRole", new BsonString(role))
                .with("--replSet=" + member.setName(), "replication", "replSet", new BsonString(member.setName()))
                .with("--dbpath=" + directory, "storage", "dbPath", new BsonString(directory));
    }

    public boolean isMember() {
        return parsed.containsKey("replication");
    }

    /** Adds the options that all servers of a cluster have. */
    public RoleOptions listening(List<String> bindIps, int port, Optional<Path> keyFile) {
        String addresses = String.join(",", bindIps);
        RoleOptions options = with("--bind_ip=" + addresses, "net", "bindIp", new BsonString(addresses))
                .with(port);
        return keyFile.map(file ->
                        options.with("--keyFile=" + file, "security", "keyFile", new BsonString(file.toString())))
                .orElse(options);
    }

    public RoleOptions with(int port) {
        return with("--port=" + port, "net", "port", new BsonInt32(port));
    }

    private RoleOptions with(String argument, String section, String name, BsonValue value) {
        BsonDocument all = parsed.clone();
        all.put(section, all.getDocument(section, new BsonDocument()).append(name, value));
        return new RoleOptions(
                Stream.concat(arguments.stream(), Stream.of(argument)).toList(), all);
    }
}
