package io.ostraka.bench.cluster;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The programs that a benchmark runs.
 *
 * @param path a directory with MongoDB's programs, another release's launcher, or empty for this build
 * @param memory the {@code OSTRAKA_MEMORY} of each process
 */
@NullMarked
public record Installation(Optional<Path> path, Optional<String> memory) {
    public static final Installation THIS_BUILD = new Installation(Optional.empty(), Optional.empty());

    public static Installation at(Path path) {
        return new Installation(Optional.of(path), Optional.empty());
    }

    public Installation withMemory(String size) {
        return new Installation(path, Optional.of(size));
    }

    public boolean isMongodb() {
        return path.filter(Files::isDirectory).isPresent();
    }

    public String name() {
        return isMongodb() ? "MongoDB" : "Ostraka";
    }

    /** Returns the command that runs a program, such as {@code mongod} or {@code undo}. */
    public List<String> command(String program, List<String> options) {
        List<String> command = new ArrayList<>();
        memory.ifPresent(size -> command.addAll(List.of("env", "OSTRAKA_MEMORY=" + size)));
        if (isMongodb()) {
            command.add(path.orElseThrow().resolve(program).toString());
        } else {
            command.add(path.map(Path::toString).orElseGet(() -> System.getProperty("ostraka.launcher", "./ostraka")));
            command.add(program);
        }
        command.addAll(options);
        return command;
    }
}
