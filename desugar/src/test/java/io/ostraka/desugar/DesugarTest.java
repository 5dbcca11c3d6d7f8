package io.ostraka.desugar;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DesugarTest {

    private static final Path SOURCE = Path.of("target/test-classes");
    private static final String SAMPLES = "io/ostraka/desugar/Samples.class";

    @TempDir
    Path target;

    private void copy() throws IOException {
        Desugar.copy(SOURCE, target, DesugarTest.class.getClassLoader());
    }

    @Test
    void rewrittenCodeGivesTheSameResults() throws Exception {
        copy();
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {target.toUri().toURL()}, ClassLoader.getPlatformClassLoader())) {
            Supplier<?> rewritten = (Supplier<?>)
                    loader.loadClass(Samples.class.getName()).getConstructor().newInstance();
            assertThat(rewritten.get()).isEqualTo(new Samples().get());
        }
    }

    @Test
    void onlyUnsupportedCallSitesRemain() throws IOException {
        copy();
        List<String> bootstraps = ClassFile.of().parse(target.resolve(SAMPLES)).methods().stream()
                .flatMap(method -> method.code().stream())
                .flatMap(code -> code.elementStream())
                .filter(InvokeDynamicInstruction.class::isInstance)
                .map(site -> ((InvokeDynamicInstruction) site).bootstrapMethod().methodName())
                .filter(name -> !name.equals("makeConcatWithConstants"))
                .toList();
        // The serializable lambda, its deserializer and the switch on an enum constant.
        assertThat(bootstraps).containsExactlyInAnyOrder("altMetafactory", "altMetafactory", "typeSwitch");
    }

    @Test
    void repeatedRunKeepsUnchangedFilesAndRemovesStaleOnes() throws IOException {
        copy();
        Path kept = Files.setLastModifiedTime(target.resolve(SAMPLES), FileTime.fromMillis(1_000));
        Path stale = Files.createFile(target.resolve("Removed.class"));
        copy();
        assertThat(Files.getLastModifiedTime(kept)).isEqualTo(FileTime.fromMillis(1_000));
        assertThat(stale).doesNotExist();
    }
}
