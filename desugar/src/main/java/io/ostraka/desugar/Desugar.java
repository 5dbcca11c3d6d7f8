package io.ostraka.desugar;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Copies a directory of classes and resources, rewriting the classes with {@link ClassRewriter}. */
@NullMarked
public final class Desugar {

    private Desugar() {}

    /** Takes the source and target directories. The context class loader must find the classes and their dependencies. */
    public static void main(String[] arguments) throws IOException {
        copy(
                Path.of(arguments[0]),
                Path.of(arguments[1]),
                Thread.currentThread().getContextClassLoader());
    }

    static void copy(Path source, Path target, ClassLoader classes) throws IOException {
        ClassRewriter rewriter = new ClassRewriter(ClassFile.of(ClassFile.ClassHierarchyResolverOption.of(
                ClassHierarchyResolver.ofResourceParsing(classes).cached())));
        Map<Path, byte[]> output = new TreeMap<>();
        for (Path file : files(source)) {
            if (file.toString().endsWith(".class")) {
                rewriter.add(Files.readAllBytes(file));
            } else {
                output.put(target.resolve(source.relativize(file)), Files.readAllBytes(file));
            }
        }
        rewriter.finish().forEach((name, bytes) -> output.put(target.resolve(name + ".class"), bytes));
        for (Path file : files(Files.createDirectories(target))) {
            if (!output.containsKey(file)) {
                Files.delete(file);
            }
        }
        for (Map.Entry<Path, byte[]> file : output.entrySet()) {
            writeIfChanged(file.getKey(), file.getValue());
        }
    }

    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.filter(Files::isRegularFile).sorted().toList();
        }
    }

    /** A newer file would make Maven rebuild the jar and recompile every module that depends on it. */
    private static void writeIfChanged(Path file, byte[] bytes) throws IOException {
        if (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), bytes)) {
            Files.createDirectories(Objects.requireNonNull(file.getParent()));
            Files.write(file, bytes);
        }
    }
}
