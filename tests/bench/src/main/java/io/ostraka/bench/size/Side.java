package io.ostraka.bench.size;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** One of the servers that a case measures, one after the other. */
@NullMarked
record Side(String name, List<String> program) {
    /** Returns this build and MongoDB, or the one that the property {@code ostraka.side} names. */
    static List<Side> all(Path mongodb) {
        return Stream.of(
                        new Side("Ostraka", SizeBench.launcher("2g", "mongod")),
                        new Side("MongoDB", List.of(mongodb.resolve("mongod").toString())))
                .filter(side -> side.name.equals(System.getProperty("ostraka.side", side.name)))
                .toList();
    }

    Server start(int number, String... options) throws IOException {
        return new Server(
                program,
                SizeBench.ROOT.resolve("ostraka").resolve(Integer.toString(number)),
                SizeBench.port(number),
                options);
    }
}
