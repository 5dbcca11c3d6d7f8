package io.ostraka.lab.file;

import io.ostraka.lab.input.Diagnostics;
import io.ostraka.lab.input.ShellJson;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.ProgressListener;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Reads the JSON log of MongoDB or Ostraka: plain or gzipped, with a prefix on each line, inside the JSON of Docker or
 * journald, or as the reply of {@code getLog}. An unreadable line is reported to the diagnostics and skipped.
 */
@NullMarked
public final class LogFile {
    private static final int MAX_JOINED_CHARACTERS = 16 << 20;
    private static final Pattern TEXT_LOG = Pattern.compile("\\d{4}-\\d\\d-\\d\\dT\\S+ +[FEWID]\\d? +[A-Z_-]+ +\\[");

    private final Path path;
    private final Diagnostics diagnostics;
    private final RecordFile file;

    /** The start of a line that Docker has split, for standard output and for standard error. */
    private final Map<Boolean, StringBuilder> unfinished = new HashMap<>();

    private long accepted;

    public LogFile(Path path, Diagnostics diagnostics, ProgressListener progress) {
        this.path = path;
        this.diagnostics = diagnostics;
        file = new RecordFile(path, diagnostics, progress);
    }

    /**
     * Passes on each log entry.
     *
     * @throws LabException if the file is unreadable or has no entry
     */
    public void readEntries(Consumer<BsonDocument> sink) {
        read("log entries; expected the JSON log of a mongod or mongos", record -> {
            if (!record.isString("msg")) {
                throw new IllegalArgumentException("not a log entry, because it has no msg field");
            }
            sink.accept(record);
        });
    }

    /** Also passes on other documents, such as profiler entries. The sink throws for one that it cannot use. */
    void readQueries(Consumer<BsonDocument> sink) {
        read("queries; expected a JSON log, profiler entries, sampled queries or command documents", sink);
    }

    private void read(String expected, Consumer<BsonDocument> sink) {
        long skippedBefore = diagnostics.skipped();
        file.readLog((_, parser) -> unwrap(parser.get().toBson(), record -> {
            sink.accept(record);
            accepted++;
        }));
        unfinished.values().forEach(_ -> diagnostics.skip(path.toString(), "the file ends inside a log entry"));
        if (accepted > 0) {
            return;
        }
        if (file.start().isBlank()) {
            throw new LabException(path + " is empty");
        }
        if (TEXT_LOG.matcher(file.start()).find()) {
            throw new LabException(path + " is a text log of MongoDB 4.2 or earlier; only JSON logs can be read");
        }
        throw new LabException(path + " has no readable " + expected
                + (diagnostics.skipped() > skippedBefore ? " (" + diagnostics.lastSkipped() + ")" : ""));
    }

    private void unwrap(BsonDocument record, Consumer<BsonDocument> sink) {
        if (record.get("log") instanceof BsonArray lines && record.containsKey("totalLinesWritten")) {
            for (BsonValue line : lines) {
                diagnostics.attempt(
                        () -> path + ": an entry of getLog",
                        () -> sink.accept(
                                line.isDocument()
                                        ? line.asDocument()
                                        : parse(line.asString().getValue())));
            }
        } else if (record.get("log") instanceof BsonString part && record.isString("stream")) {
            addDockerPart(record.getString("stream").getValue().equals("stderr"), part.getValue(), sink);
        } else if (record.containsKey("MESSAGE")) {
            sink.accept(parse(journalMessage(record.get("MESSAGE"))));
        } else {
            sink.accept(record);
        }
    }

    /** Docker splits a line every 16 KB, and only the last part ends with a line feed. */
    private void addDockerPart(boolean standardError, String part, Consumer<BsonDocument> sink) {
        StringBuilder line = unfinished.computeIfAbsent(standardError, _ -> new StringBuilder());
        line.append(part);
        if (part.endsWith("\n") || line.length() > MAX_JOINED_CHARACTERS) {
            unfinished.remove(standardError);
            sink.accept(parse(line.toString()));
        }
    }

    /** {@code journalctl -o json} prints a message with control characters as an array of bytes. */
    private static String journalMessage(BsonValue message) {
        if (message.isNull()) {
            throw new IllegalArgumentException("journalctl omitted a long entry; run it with --all");
        }
        if (message instanceof BsonArray numbers) {
            byte[] bytes = new byte[numbers.size()];
            for (int i = 0; i < bytes.length; i++) {
                bytes[i] = (byte) numbers.get(i).asNumber().intValue();
            }
            return new String(bytes, StandardCharsets.UTF_8);
        }
        return message.asString().getValue();
    }

    private static BsonDocument parse(String line) {
        if (!line.stripLeading().startsWith("{")) {
            throw new IllegalArgumentException("expected a JSON log entry, which starts with '{'");
        }
        return ShellJson.parse(line);
    }
}
