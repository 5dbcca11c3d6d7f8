package io.ostraka.acceptance.structure;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.ChildProcess;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.model.JApiBehavior;
import japicmp.model.JApiCompatibility;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compiles the declarations in {@code build-support/public-api.txt} and compares the current classes with them, using japicmp. */
class PublicApiTest {
    private static final Pattern DECLARATION = Pattern.compile("(?ms)^// ([\\w.]+)\\.(\\w+)\\n(.*?^})");

    @TempDir
    Path directory;

    private static String baseline() throws IOException {
        return Files.readString(Path.of("../../build-support/public-api.txt"), StandardCharsets.UTF_8);
    }

    @Test
    void thePublicApiStaysCompatible() throws IOException {
        assertThat(incompatibilities(baseline())).isEmpty();
    }

    @Test
    void aChangedSignatureIsDetected() throws IOException {
        assertThat(incompatibilities(baseline().replace("withShards(int", "withShards(long")))
                .containsExactly("io.ostraka.server.embedded.ClusterSettings [withShards]");
    }

    private List<String> incompatibilities(String baseline) throws IOException {
        Path classes = compile(baseline);
        File before = directory.resolve("before.jar").toFile();
        File after = directory.resolve("after.jar").toFile();
        try (Stream<Path> files = Files.walk(classes);
                JarOutputStream promised = new JarOutputStream(Files.newOutputStream(before.toPath()));
                JarOutputStream current = new JarOutputStream(Files.newOutputStream(after.toPath()))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String name = classes.relativize(file).toString().replace(File.separatorChar, '/');
                promised.putNextEntry(new JarEntry(name));
                Files.copy(file, promised);
                try (InputStream bytes = getClass().getResourceAsStream("/" + name)) {
                    assertThat(bytes).as(name).isNotNull();
                    current.putNextEntry(new JarEntry(name));
                    bytes.transferTo(current);
                }
            }
        }
        return new JarArchiveComparator(new JarArchiveComparatorOptions())
                .compare(new JApiCmpArchive(before, "1"), new JApiCmpArchive(after, "2")).stream()
                        .filter(PublicApiTest::isBroken)
                        .map(type -> type.getFullyQualifiedName() + " "
                                + Stream.concat(type.getMethods().stream(), type.getConstructors().stream())
                                        .filter(PublicApiTest::isBroken)
                                        .map(JApiBehavior::getName)
                                        .toList())
                        .toList();
    }

    private static boolean isBroken(JApiCompatibility element) {
        return !element.isBinaryCompatible() || !element.isSourceCompatible();
    }

    private Path compile(String baseline) throws IOException {
        Path classes = directory.resolve("classes");
        List<String> arguments =
                new ArrayList<>(List.of("-proc:none", "-d", classes.toString(), "-cp", ChildProcess.classPath()));
        String imports =
                baseline.lines().filter(line -> line.startsWith("import ")).collect(Collectors.joining());
        Matcher type = DECLARATION.matcher(baseline);
        while (type.find()) {
            String source =
                    "package " + type.group(1) + ";" + imports + type.group(3).replace("{...}", "{ throw null; }");
            arguments.add(Files.writeString(directory.resolve(type.group(2) + ".java"), source, StandardCharsets.UTF_8)
                    .toString());
        }
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        int status = ToolProvider.getSystemJavaCompiler().run(null, errors, errors, arguments.toArray(String[]::new));
        assertThat(status).as(errors.toString(StandardCharsets.UTF_8)).isZero();
        return classes;
    }
}
