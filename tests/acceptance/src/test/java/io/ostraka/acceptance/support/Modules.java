package io.ostraka.acceptance.support;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Finds the project's other modules. */
public final class Modules {
    private Modules() {}

    public static String directory(String module) {
        return Stream.of("../../layers/", "../../tools/", "../../")
                .map(group -> group + module)
                .filter(path -> Files.exists(Path.of(path, "pom.xml")))
                .findFirst()
                .orElseThrow();
    }
}
