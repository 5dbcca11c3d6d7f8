package io.ostraka.server.cli;

import io.ostraka.server.log.ServerLog;
import io.ostraka.server.options.ServerSettings;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.training.TrainingWorkload;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The replica sets of a training run, started in this JVM as {@code mongod} would start them. */
@NullMarked
final class TrainingMembers implements AutoCloseable {

    private final Console console;
    private final ServerLog log;
    private final Path directory;
    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
    private final List<MemberProcess> members = new ArrayList<>();

    TrainingMembers(Console console, ServerLog log, Path directory) {
        this.console = console;
        this.log = log;
        this.directory = directory;
    }

    /** Starts and initiates a replica set, and returns its primary. */
    String start(String name, int size) throws IOException {
        List<String> hosts = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            Path folder = Files.createDirectory(directory.resolve("training-" + name + "-" + i));
            List<String> options = List.of("--port", "0", "--replSet", name, "--dbpath", folder.toString());
            ServerSettings settings =
                    ServerSettings.parse("mongod", options).settings().orElseThrow();
            members.add(ServerCommand.startMember(
                    new ServerCommand(console, "mongod").process(settings, log, options), settings, resources));
            hosts.add(members.getLast().address());
        }
        return TrainingWorkload.initiate(name, hosts);
    }

    @Override
    public void close() {
        members.reversed().forEach(MemberProcess::close);
        resources.close();
    }
}
