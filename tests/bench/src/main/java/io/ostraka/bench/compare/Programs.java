package io.ostraka.bench.compare;

import io.ostraka.bench.cluster.Installation;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Finds the programs that cases run: in the given directories, and then on the {@code PATH}. */
@NullMarked
record Programs(List<Path> directories) {
    boolean has(String name) {
        return name.equals("ostraka") || name.equals("junit") || find(name).isPresent();
    }

    private Optional<Path> find(String name) {
        return Stream.concat(
                        directories.stream(),
                        Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
                                .map(Path::of))
                .map(directory -> directory.resolve(name))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** Resolves the first word of a command line. {@code ostraka} is the launcher of the installation. */
    List<String> command(List<String> words, Installation installation) {
        return switch (words.getFirst()) {
            case "ostraka" -> installation.command(words.get(1), words.subList(2, words.size()));
            case "junit" -> ExtensionSample.command(installation);
            default ->
                Stream.concat(
                                Stream.of(find(words.getFirst()).orElseThrow().toString()),
                                words.stream().skip(1))
                        .toList();
        };
    }
}
