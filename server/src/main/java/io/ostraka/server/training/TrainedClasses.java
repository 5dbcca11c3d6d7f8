package io.ostraka.server.training;

import io.ostraka.core.log.LogEvent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The list of classes that the training run initialized. The JVM compiles a method from its cached profile only after
 * every class that the method used has been initialized, so a server initializes them all when it starts.
 */
@NullMarked
public final class TrainedClasses {

    private static final Logger LOG = LoggerFactory.getLogger(TrainedClasses.class);

    /** A line of the JVM's log. Hidden classes, whose names contain a plus sign, do not match. */
    private static final Pattern INITIALIZING = Pattern.compile("Initializing '([\\w/$]+)'");

    /** The training client's own classes. */
    private static final List<String> UNUSED = List.of("io.ostraka.server.training.", "org.bson.json.");

    private TrainedClasses() {}

    /** Runs the training and writes the list, in order of initialization. */
    public static void record(Path list, Runnable training) throws IOException {
        Path log = Files.createTempFile("ostraka-classes", ".log");
        try {
            String output = "output=\"file=" + log + "\"";
            JvmCommands.run("vmLog", output, "output_options=\"filecount=0\"", "what=\"class+init=info\"");
            training.run();
            JvmCommands.run("vmLog", output, "what=\"class+init=off\"");
            try (Stream<String> lines = Files.lines(log)) {
                Files.write(
                        list,
                        lines.map(INITIALIZING::matcher)
                                .filter(Matcher::find)
                                .map(match -> match.group(1).replace('/', '.'))
                                .filter(name -> UNUSED.stream().noneMatch(name::startsWith))
                                .toList());
            }
        } finally {
            Files.deleteIfExists(log);
        }
    }

    /**
     * Initializes the listed classes and returns their number. An unreadable or outdated list only slows the warm-up.
     * Call this before other threads start: two threads that initialize mutually dependent classes can deadlock.
     */
    public static int initialize(Path list) {
        int count = 0;
        try {
            for (String name : Files.readAllLines(list)) {
                count += initialize(name) ? 1 : 0;
            }
        } catch (IOException e) {
            LogEvent.log(LOG.atWarn(), 20_000_485, "Cannot read {path}, so precompilation is incomplete", list);
        }
        return count;
    }

    private static boolean initialize(String name) {
        try {
            var _ = Class.forName(name);
            return true;
        } catch (ClassNotFoundException | LinkageError e) {
            LOG.debug("Skipped the trained class {}", name, e);
            return false;
        }
    }
}
