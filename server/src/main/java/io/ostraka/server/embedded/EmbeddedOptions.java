package io.ostraka.server.embedded;

import io.ostraka.server.process.MemberProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Describes a server of an embedded cluster for {@code getCmdLineOpts}, by the options that would start it as a process of its own. */
@NullMarked
record EmbeddedOptions(List<String> arguments, BsonDocument parsed) {
    static EmbeddedOptions router(String configServers) {
        return new EmbeddedOptions(List.of("mongos"), new BsonDocument())
                .with("--configdb=" + configServers, "sharding", "configDB", new BsonString(configServers));
    }

    static EmbeddedOptions member(MemberProcess.Settings member) {
        String role = member.kind() == MemberProcess.Kind.CONFIG ? "configsvr" : "shardsvr";
        String directory = member.folder().toString();
        return new EmbeddedOptions(List.of("mongod"), new BsonDocument())
                .with("--" + role, "sharding", "clusterRole", new BsonString(role))
                .with("--replSet=" + member.setName(), "replication", "replSet", new BsonString(member.setName()))
                .with("--dbpath=" + directory, "storage", "dbPath", new BsonString(directory));
    }

    boolean isMember() {
        return parsed.containsKey("replication");
    }

    /** Adds the options that all servers of a cluster have. */
    EmbeddedOptions listening(List<String> bindIps, int port, Optional<Path> keyFile) {
        String addresses = String.join(",", bindIps);
        EmbeddedOptions options = with("--bind_ip=" + addresses, "net", "bindIp", new BsonString(addresses))
                .with("--port=" + port, "net", "port", new BsonInt32(port));
        return keyFile.map(file ->
                        options.with("--keyFile=" + file, "security", "keyFile", new BsonString(file.toString())))
                .orElse(options);
    }

    private EmbeddedOptions with(String argument, String section, String name, BsonValue value) {
        BsonDocument all = parsed.clone();
        all.put(section, all.getDocument(section, new BsonDocument()).append(name, value));
        return new EmbeddedOptions(
                Stream.concat(arguments.stream(), Stream.of(argument)).toList(), all);
    }
}
