package io.ostraka.lab.file;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import de.siegmar.fastcsv.reader.CsvRecordHandler;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.lab.input.Diagnostics;
import io.ostraka.lab.input.ShellJson;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.SampledDocument;
import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bson.BsonBinary;
import org.bson.BsonBinarySubType;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.json.JsonParseException;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/** Reads the CSV of mongoexport. The format has no types, so they are inferred from how each value is spelled. */
@NullMarked
final class CsvRecords {
    private static final String SEPARATORS = ",;\t|";
    private static final Pattern NOT_JSON =
            Pattern.compile("[^\\s{\\[/\\x00][^{\\r\\n]*[,;\\t|][^{\\r\\n]*\\R(?!\\s*[{\\[])");
    private static final Pattern INTEGER = Pattern.compile("0|-?[1-9]\\d{0,18}");
    private static final Pattern DECIMAL =
            Pattern.compile("-?(0|[1-9]\\d*)(\\.\\d+([eE][+-]\\d{1,3})?|[eE][+-]\\d{1,3})");
    private static final Pattern OBJECT_ID = Pattern.compile("ObjectId\\([\"']?(\\p{XDigit}{24})[\"']?\\)");
    private static final Pattern DATE =
            Pattern.compile("\\d{4}-\\d\\d-\\d\\d[T ]\\d\\d:\\d\\d:[\\d.]+(Z|[+-]\\d\\d:?\\d\\d)?");
    private static final Pattern LOCAL_DATE = Pattern.compile("\\d\\d?[./]\\d\\d?[./](19|20)\\d\\d(,? \\d\\d?:.*)?");
    private static final Pattern UUID_BYTES = Pattern.compile("[0-9A-F]{12}[1-8][0-9A-F]{3}[89AB][0-9A-F]{15}");

    private final Path path;
    private final Diagnostics diagnostics;
    private List<String> header = List.of();

    CsvRecords(Path path, Diagnostics diagnostics) {
        this.path = path;
        this.diagnostics = diagnostics;
    }

    /** Decides from a file's name and first characters whether it is CSV. */
    static boolean isCsv(Path path, String start) {
        String text = start.replace("\uFEFF", "").stripLeading();
        return !text.startsWith("{")
                && !text.startsWith("[")
                && (path.toString().matches("(?i).*\\.[ct]sv(\\.gz)?")
                        || (NOT_JSON.matcher(text).lookingAt() && !text.contains("\n{")));
    }

    void read(Reader input, String start, RecordFile.Visitor visitor) throws IOException {
        if (start.startsWith("\uFEFF")) {
            var _ = input.read();
        }
        String firstLine = start.strip().lines().findFirst().orElse("");
        int separator = SEPARATORS
                .chars()
                .boxed()
                .max(Comparator.comparingLong(
                        each -> firstLine.chars().filter(c -> c == each).count()))
                .orElseThrow();
        diagnostics.note(
                "CSV has no types, so they were inferred from the values. Sizes count only the exported fields.");
        try (CsvReader<CsvRecord> reader = CsvReader.builder()
                .fieldSeparator((char) separator)
                .allowExtraFields(true)
                .allowMissingFields(true)
                .build(CsvRecordHandler.of(), input)) {
            for (CsvRecord row : reader) {
                List<String> cells = row.getFields().stream().map(String::strip).toList();
                if (cells.stream().allMatch(String::isEmpty)
                        || cells.equals(header)
                        || (header.isEmpty() && cells.getFirst().equals("sep="))) {
                    continue;
                }
                String location = path + ":" + row.getStartingLineNumber();
                if (header.isEmpty()) {
                    header = checkedHeader(cells, location);
                } else {
                    diagnostics.attempt(
                            () -> location,
                            () -> visitor.visit(
                                    cells.stream().mapToInt(String::length).sum(), () -> document(cells, location)));
                }
            }
        } catch (CsvParseException e) {
            throw new LabException("cannot read " + path + ": " + e.getMessage(), e);
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    private static List<String> checkedHeader(List<String> cells, String location) {
        List<String> names = cells.stream().filter(name -> !name.isEmpty()).toList();
        if (Set.copyOf(names).size() < names.size()
                || (names.size() == 1 && (cells.size() > 1 || names.getFirst().contains(" ")))
                || names.stream().anyMatch(name -> !value(name).isString())) {
            throw new LabException(
                    location
                            + ": the first line of a CSV file must name each field once; remove any title above the header, or export without --noHeaderLine");
        }
        return cells;
    }

    private RawDocument document(List<String> cells, String location) {
        if (cells.size() < header.size() || cells.stream().skip(header.size()).anyMatch(cell -> !cell.isEmpty())) {
            throw new IllegalArgumentException("expected " + header.size() + " values but found " + cells.size());
        }
        BsonDocument document = new BsonDocument();
        for (int i = 0; i < header.size(); i++) {
            String cell = cells.get(i);
            if (cell.indexOf(JsonSplitter.UNDECODABLE) >= 0) {
                throw new IllegalArgumentException("the text is not valid UTF-8 or UTF-16");
            }
            if (LOCAL_DATE.matcher(cell).matches()) {
                throw new LabException(location + ": the date '" + Formats.excerpt(cell)
                        + "' has no known order; use ISO dates, or export as JSON");
            }
            if (!cell.isEmpty() && !header.get(i).isEmpty()) {
                SampledDocument.put(document, header.get(i), value(cell));
            }
        }
        return RawDocument.of(document);
    }

    private static BsonValue value(String text) {
        Matcher id = OBJECT_ID.matcher(text);
        if (id.matches()) {
            return new BsonObjectId(new ObjectId(id.group(1)));
        }
        if (UUID_BYTES.matcher(text).matches()) {
            return new BsonBinary(
                    BsonBinarySubType.UUID_STANDARD, HexFormat.of().parseHex(text));
        }
        if (text.equalsIgnoreCase("true") || text.equalsIgnoreCase("false")) {
            return BsonBoolean.valueOf(Boolean.parseBoolean(text));
        }
        if (DATE.matcher(text).matches()) {
            return json("{$date: '" + text + "'}", text);
        }
        boolean literal = INTEGER.matcher(text).matches()
                || DECIMAL.matcher(text).matches()
                || text.startsWith("[")
                || text.startsWith("{");
        return literal ? json(text, text) : new BsonString(text);
    }

    private static BsonValue json(String json, String fallback) {
        try {
            return ShellJson.parse("{v: " + json + "}").get("v", BsonNull.VALUE);
        } catch (JsonParseException e) {
            return new BsonString(fallback);
        }
    }
}
