package io.ostraka.acceptance.support;

import java.io.File;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A class data archive of the server, created on first use. It shortens the start of every child process. */
final class SharedClasses {
    private static final List<String> ENTRIES = List.of(ChildProcess.classPath().split(File.pathSeparator, -1));
    private static final String JARS = join(ENTRIES.stream().filter(entry -> entry.endsWith(".jar")));

    /** An archive can cover only jars at the start of the class path. */
    static final String CLASS_PATH =
            join(ENTRIES.stream().sorted(Comparator.comparing(entry -> !entry.endsWith(".jar"))));

    /** Empty unless the server has been packaged. */
    static final List<String> OPTIONS = JARS.contains("ostraka-server") ? create() : List.of();

    private SharedClasses() {}

    private static String join(Stream<String> entries) {
        return entries.collect(Collectors.joining(File.pathSeparator));
    }

    private static List<String> create() {
        Path archive = Path.of("target", "classes" + Integer.getInteger("ostraka.fork", 0) + ".jsa")
                .toAbsolutePath();
        List<String> command = ChildProcess.command(
                JARS, "io.ostraka.server.cli.Main", "cluster", "--port=0", "--shards=1", "--members=2");
        command.add(1, "-XX:ArchiveClassesAtExit=" + archive);
        try (ChildProcess training =
                ChildProcess.startCommand(command, Pattern.compile("mongodb://").asPredicate())) {
            return training.stop() == 0 ? List.of("-XX:SharedArchiveFile=" + archive, "-Xlog:cds*=off") : List.of();
        }
    }
}
