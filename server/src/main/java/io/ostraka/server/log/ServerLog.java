package io.ostraka.server.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import io.ostraka.core.file.LogFiles;
import io.ostraka.wire.common.RecentLog;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** The log of one program: set up once, rotated on demand, its last lines kept. Safe for many threads. */
public final class ServerLog implements RecentLog, AutoCloseable {
    /** How a full log gives way to a new one. */
    public enum Rotation {
        RENAME,
        REOPEN
    }

    private static final long MAX_RETAINED_CHARS = 4 << 20;
    private static final long MAX_QUEUED_CHARS = 4 << 20;

    private final Optional<Path> file;
    private final Rotation rotation;
    private final PrintStream terminal;
    private final Map<String, Deque<String>> recent = new HashMap<>();
    private final Map<String, Long> totals = new HashMap<>();
    private final Queue<String> queued = new ConcurrentLinkedQueue<>();
    private final AtomicLong queuedChars = new AtomicLong();
    private final AtomicBoolean writing = new AtomicBoolean();
    private long retainedChars;
    private boolean mayEndMidLine = true;
    private OutputStream out;

    ServerLog(Optional<Path> file, Rotation rotation, PrintStream terminal) {
        this.file = file;
        this.rotation = rotation;
        this.terminal = terminal;
    }

    /**
     * Sets the log up for this JVM.
     *
     * @param file where it goes; empty for the terminal
     * @param append whether an existing file is added to; otherwise it is moved aside
     * @param verbosity 0 to 5: from 1 on, details
     * @param terminal standard output
     * @throws UncheckedIOException if the file cannot be written
     */
    public static ServerLog open(
            Optional<Path> file, boolean append, Rotation rotation, int verbosity, PrintStream terminal) {
        ServerLog log = new ServerLog(file, rotation, terminal);
        log.reopen(!append);
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        context.reset();
        UnsynchronizedAppenderBase<ILoggingEvent> appender = new UnsynchronizedAppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                log.write(event);
            }
        };
        appender.setContext(context);
        appender.start();
        Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
        root.addAppender(appender);
        root.setLevel(verbosity > 0 ? Level.DEBUG : Level.INFO);
        // It warns, with stack traces, of every member that does not answer; we say once who leads and who is down.
        context.getLogger("org.apache.ratis").setLevel(verbosity > 0 ? Level.INFO : Level.ERROR);
        return log;
    }

    /** Opens a log that prints only errors. */
    public static ServerLog quiet(PrintStream terminal) {
        ServerLog log = open(Optional.empty(), true, Rotation.RENAME, 0, terminal);
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME).setLevel(Level.ERROR);
        return log;
    }

    /**
     * Lets a component tell more or less.
     *
     * @param component as MongoDB names it; empty for all others; those within others go with them
     * @param level 0, from 1 on details, -1 as all others
     */
    public void verbosity(String component, int level) {
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        Level wanted = level < 0 ? null : level == 0 ? Level.INFO : Level.DEBUG;
        for (String name : loggers(component)) {
            context.getLogger(name).setLevel(wanted);
        }
    }

    private static List<String> loggers(String component) {
        return switch (component) {
            case "" -> List.of(org.slf4j.Logger.ROOT_LOGGER_NAME);
            case "command", "index", "write" -> List.of("COMMAND", "io.ostraka.node");
            case "control" -> List.of("CONTROL", "io.ostraka.server");
            case "network" -> List.of("NETWORK", "io.ostraka.wire");
            case "query" -> List.of("QUERY", "io.ostraka.query");
            case "replication" -> List.of("REPL", "io.ostraka.replication", "io.ostraka.replicaset");
            case "sharding" -> List.of("SHARDING", "io.ostraka.sharding", "io.ostraka.router");
            case "storage" -> List.of("STORAGE", "io.ostraka.storage");
            default -> List.of();
        };
    }

    private void openFile(Path path) {
        try {
            if (path.toAbsolutePath().getParent() != null) {
                Files.createDirectories(path.toAbsolutePath().getParent());
            }
            out = Files.newOutputStream(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException("The log file " + path + " cannot be written: " + e.getMessage(), e);
        }
    }

    private void moveAside(Path path) {
        try {
            String time = Files.getLastModifiedTime(path)
                    .toInstant()
                    .toString()
                    .replace(':', '-')
                    .substring(0, 19);
            Path aside = path.resolveSibling(path.getFileName() + "." + time);
            for (int more = 1; Files.exists(aside); more++) {
                aside = path.resolveSibling(path.getFileName() + "." + time + "-" + more); // twice in a second
            }
            Files.move(path, aside);
        } catch (IOException e) {
            throw new UncheckedIOException("The log file " + path + " cannot be renamed: " + e.getMessage(), e);
        }
    }

    /**
     * Leaves a line to the thread that is already writing, so that new connections do not queue behind thousands of slow
     * queries. Warnings and errors are written before this returns, because the process may be about to exit.
     */
    void write(ILoggingEvent event) {
        String line = JsonLine.of(event);
        boolean warning = event.getLevel().isGreaterOrEqual(Level.WARN);
        if (warning && isStartupWarning(event)) {
            keep("startupWarnings", line);
        }
        queued.add(line);
        if (queuedChars.addAndGet(line.length()) > MAX_QUEUED_CHARS || warning) {
            writeQueued();
        }
        while (!queued.isEmpty() && writing.compareAndSet(false, true)) {
            try {
                writeQueued();
            } finally {
                writing.set(false);
            }
        }
    }

    private synchronized void writeQueued() {
        for (String line = queued.poll(); line != null; line = queued.poll()) {
            queuedChars.addAndGet(-line.length());
            writeLine(line);
        }
    }

    private void writeLine(String line) {
        keep("global", line);
        if (out == null) {
            terminal.println(line);
            return;
        }
        try {
            String start = mayEndMidLine ? LogFiles.missingNewline(file.orElseThrow()) : "";
            out.write((start + line + "\n").getBytes(StandardCharsets.UTF_8));
            mayEndMidLine = false;
        } catch (IOException e) {
            mayEndMidLine = true;
            terminal.println(line);
        }
    }

    private static boolean isStartupWarning(ILoggingEvent event) {
        return event.getKeyValuePairs() != null
                && event.getKeyValuePairs().stream().anyMatch(pair -> pair.key.equals("startupWarning"));
    }

    private synchronized void keep(String log, String line) {
        Deque<String> lines = recent.computeIfAbsent(log, ignored -> new ArrayDeque<>());
        lines.addLast(line);
        retainedChars += line.length();
        while (lines.size() > MAX_LINES || (retainedChars > MAX_RETAINED_CHARS && !lines.isEmpty())) {
            retainedChars -= lines.removeFirst().length();
        }
        totals.merge(log, 1L, Long::sum);
    }

    /** Closes the file and opens a new one, the old one moved aside unless somebody else does that. */
    public synchronized void rotate() {
        reopen(rotation == Rotation.RENAME);
    }

    /** Keeps writing to the previous file if the new one cannot be opened. */
    private void reopen(boolean rename) {
        if (file.isEmpty()) {
            return;
        }
        if (rename && isRenamable(file.get())) {
            moveAside(file.get());
        }
        OutputStream previous = out;
        openFile(file.get());
        closeFile(previous);
    }

    /** Devices, pipes and directories stay in place, as do system links such as {@code /dev/stdout}. */
    private static boolean isRenamable(Path file) {
        Path path = file.toAbsolutePath().normalize();
        return Files.isRegularFile(file)
                && !(Files.isSymbolicLink(file) && (path.startsWith("/dev") || path.startsWith("/proc")));
    }

    @Override
    public synchronized List<String> lines(String log) {
        writeQueued();
        return List.copyOf(recent.getOrDefault(log, new ArrayDeque<>()));
    }

    @Override
    public synchronized long total(String log) {
        writeQueued();
        return totals.getOrDefault(log, 0L);
    }

    @Override
    public synchronized void close() {
        writeQueued();
        closeFile(out);
        out = null;
    }

    private void closeFile(@Nullable OutputStream stream) {
        try {
            if (stream != null) {
                stream.close();
            }
        } catch (IOException e) {
            terminal.println("closing the log failed: " + e.getMessage());
        }
    }
}
