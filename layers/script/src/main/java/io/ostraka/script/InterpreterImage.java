package io.ostraka.script;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.ostraka.query.value.UninterruptibleCalls;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import run.endive.runtime.Memory;

/** The memory of an interpreter that has loaded the global functions and run no script. Each sandbox starts from a copy. Immutable. */
@NullMarked
final class InterpreterImage {
    private static volatile @Nullable InterpreterImage loaded;

    private final int pages;
    private final int heapAddress;
    private final byte[] heap;
    private final RuntimeExports exports;

    private InterpreterImage() {
        Interpreter interpreter = new Interpreter(0, new StartupHost());
        interpreter.start(Stream.of("types.js", "helpers.js", "runtime.js")
                .map(InterpreterImage::resource)
                .collect(Collectors.joining("\n")));
        exports = new RuntimeExports(interpreter.instance());
        Memory memory = interpreter.instance().memory();
        pages = memory.pages();
        heapAddress = PinnedBuild.stackBytes(interpreter.instance());
        heap = memory.readBytes(heapAddress, pages * Memory.PAGE_SIZE - heapAddress);
    }

    /** The first call loads the interpreter on another thread, which finishes even if the request is cancelled. */
    static InterpreterImage get() {
        InterpreterImage image = loaded;
        return image != null ? image : UninterruptibleCalls.run(InterpreterImage::load);
    }

    private static synchronized InterpreterImage load() {
        InterpreterImage image = loaded;
        if (image == null) {
            image = new InterpreterImage();
            loaded = image;
        }
        return image;
    }

    QuickJs newInterpreter(Interpreter.Host host) {
        Interpreter interpreter = new Interpreter(pages, host);
        interpreter.instance().memory().write(heapAddress, heap);
        return interpreter.connect(exports);
    }

    private static String resource(String name) {
        try (InputStream in = requireNonNull(InterpreterImage.class.getResourceAsStream(name))) {
            return new String(in.readAllBytes(), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static final class StartupHost implements Interpreter.Host {
        @Override
        public void check() {}

        @Override
        public void reserve(long bytes) {}

        @Override
        public long wallMillis() {
            return 0;
        }

        @Override
        public long call(long name, long[] arguments) {
            throw new IllegalStateException("The global functions called the host while they were loading");
        }
    }
}
