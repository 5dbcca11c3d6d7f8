package io.ostraka.acceptance.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Replaces the libraries of this build with the versions that the POMs of a release declare, such as its RocksDB. */
@NullMarked
final class ReleaseLibraries {
    private static final Pattern PROPERTY = Pattern.compile("<([\\w.-]+\\.version)>([^<]+)<");
    private static final Pattern DEPENDENCY = Pattern.compile("<dependency>\\s*<groupId>([^<]+)</groupId>\\s*"
            + "<artifactId>([^<]+)</artifactId>\\s*<version>([^<]+)</version>(?!\\s*<scope>(test|provided))");

    /** The parent pins the version of the plugin. */
    private static final String POM = """
            <project>
              <modelVersion>4.0.0</modelVersion>
              <parent>
                <groupId>io.ostraka</groupId><artifactId>ostraka</artifactId><version>${revision}</version>
                <relativePath>../../..</relativePath>
              </parent>
              <artifactId>release-libraries</artifactId>
              <dependencies>DEPENDENCIES</dependencies>
            </project>
            """;

    private record Artifact(String group, String name, String version) {
        String dependency() {
            return "<dependency><groupId>" + group + "</groupId><artifactId>" + name + "</artifactId><version>"
                    + version
                    + "</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion>"
                    + "</exclusions></dependency>";
        }
    }

    private ReleaseLibraries() {}

    /** Returns the class path of the libraries for the sources of a release. Maven downloads a missing one. */
    static String of(Path sources) throws IOException {
        Map<String, Artifact> declared = declared(sources);
        List<String> libraries = new ArrayList<>();
        Map<Path, Artifact> replacements = new HashMap<>();
        for (String entry : ChildProcess.classPath().split(":", -1)) {
            Path jar = Path.of(entry);
            if (entry.endsWith(".jar") && !jar.getFileName().toString().startsWith("ostraka-")) {
                // Maven's local repository has the layout NAME/VERSION/NAME-VERSION.jar.
                Path versions = jar.getParent().getParent();
                Artifact artifact = declared.get(String.valueOf(versions.getFileName()));
                if (artifact != null && !jar.getParent().endsWith(artifact.version)) {
                    jar = jar(artifact, versions);
                    replacements.put(jar, artifact);
                }
                libraries.add(jar.toString());
            }
        }
        download(replacements);
        return String.join(":", libraries);
    }

    /** Returns a jar of a version of MongoDB's Java driver. Maven downloads a missing one. */
    static Path driver(String name, String version) throws IOException {
        Path current = Stream.of(ChildProcess.classPath().split(":", -1))
                .filter(entry -> entry.contains("/mongodb-driver-core/"))
                .map(Path::of)
                .findFirst()
                .orElseThrow();
        Artifact artifact = new Artifact("org.mongodb", name, version);
        Path jar = jar(artifact, current.getParent().getParent().resolveSibling(name));
        download(Map.of(jar, artifact));
        return jar;
    }

    private static Map<String, Artifact> declared(Path sources) throws IOException {
        Map<String, String> properties = new HashMap<>();
        PROPERTY.matcher(Files.readString(sources.resolve("pom.xml")))
                .results()
                .forEach(property -> properties.put("${" + property.group(1) + "}", property.group(2)));
        Map<String, Artifact> declared = new HashMap<>();
        try (Stream<Path> poms = Files.find(sources, 3, (file, _) -> isServerPom(sources.relativize(file)))) {
            for (Path pom : poms.toList()) {
                Matcher found = DEPENDENCY.matcher(Files.readString(pom));
                while (found.find()) {
                    String version = properties.getOrDefault(found.group(3), found.group(3));
                    declared.put(found.group(2), new Artifact(found.group(1), found.group(2), version));
                }
            }
        }
        return declared;
    }

    private static boolean isServerPom(Path file) {
        return file.endsWith("pom.xml")
                && !file.toString().matches("(tools|tests|examples|acceptance|bench|ecosystem|lab|backup|junit)/.*");
    }

    private static Path jar(Artifact artifact, Path versions) {
        return versions.resolve(artifact.version, artifact.name + "-" + artifact.version + ".jar");
    }

    /** Downloads the missing jars in one run of Maven, because each start of Maven takes seconds. */
    private static void download(Map<Path, Artifact> jars) throws IOException {
        String dependencies = jars.entrySet().stream()
                .filter(jar -> !Files.exists(jar.getKey()))
                .map(jar -> jar.getValue().dependency())
                .collect(Collectors.joining());
        if (dependencies.isEmpty()) {
            return;
        }
        Path pom = Files.createTempFile(Path.of("target"), "libraries", ".xml").toAbsolutePath();
        Files.writeString(pom, POM.replace("DEPENDENCIES", dependencies));
        Release.shell(
                        "cd ../..; \"$(bash build-support/maven.sh)\" -B -q -Dquick -f \"$1\" dependency:resolve",
                        pom.toString())
                .check();
        assertThat(jars.keySet()).allMatch(Files::exists, "exists");
    }
}
