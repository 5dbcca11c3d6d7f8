package io.ostraka.lab.file;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import de.siegmar.fastcsv.reader.CsvRecordHandler;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.lab.input.Diagnostics;
import io.ostraka.lab.input.ShellJson;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.LabException;
import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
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

/** Reads the CSV of mongoexport and of spreadsheets. The format has no types, so they are inferred from how each value is spelled. */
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
    private static final Pattern UUID_BYTES = Pattern.compile("[0-9A-F]{12}[1-8][0-9A-F]{3}[89AB][0-9A-F]{15}");

    private static final Pattern TOTAL =
            Pattern.compile("(?i)((grand |sub-?)?totals?|sum|summe|gesamt|totale|totaal):?");
    private static final Pattern NO_VALUE = Pattern.compile("(?i)n/?a|nan|null|none|unknown|-+|\\?");

    /** Text such as "about 239.56" is a value, and not the name of a field. */
    private static final Pattern WITH_NUMBER = Pattern.compile("(?<![\\p{L}\\d_])\\d");

    /** A first row of text is a second header if this many rows after it have another type in one column. */
    private static final int ROWS_TO_FIND_HEADER = 20;

    private record Row(List<String> cells, String location) {}

    private final Path path;
    private final Diagnostics diagnostics;
    private List<String> header = List.of();
    private CsvColumns columns = new CsvColumns(List.of());
    private boolean decimalCommas;
    private final BitSet withNumbers = new BitSet();
    private final BitSet withText = new BitSet();
    private final Set<String> notes = new HashSet<>();
    private final List<Row> firstRows = new ArrayList<>();

    CsvRecords(Path path, Diagnostics diagnostics) {
        this.path = path;
        this.diagnostics = diagnostics;
    }

    /** Decides from a file's name and first characters whether it is CSV. */
    static boolean isCsv(Path path, String start) {
        String text = start.stripLeading();
        return !text.startsWith("{")
                && !text.startsWith("[")
                && (path.toString().matches("(?i).*\\.[ct]sv(\\.gz)?")
                        || (NOT_JSON.matcher(text).lookingAt() && !text.contains("\n{")));
    }

    void read(Reader input, String start, RecordFile.Visitor visitor) throws IOException {
        String firstLine = start.strip().lines().findFirst().orElse("");
        int separator = SEPARATORS
                .chars()
                .boxed()
                .max(Comparator.comparingLong(
                        each -> firstLine.chars().filter(c -> c == each).count()))
                .orElseThrow();
        decimalCommas = CsvSpellings.hasDecimalCommas(start, separator);
        diagnostics.note(
                "CSV has no types, so they were inferred from the values. Sizes count only the exported fields.");
        try (CsvReader<CsvRecord> reader = CsvReader.builder()
                .fieldSeparator((char) separator)
                .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
                .missingFieldStrategy(FieldMismatchStrategy.IGNORE)
                .build(CsvRecordHandler.of(), input)) {
            // Each row waits for the next, because the last one may hold totals.
            Row waiting = null;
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
                    columns = new CsvColumns(header);
                    continue;
                }
                if (waiting != null) {
                    visit(waiting, visitor);
                }
                waiting = new Row(cells, location);
            }
            if (waiting != null && isTotals(waiting.cells())) {
                diagnostics.note("The last row, " + waiting.location() + ", was skipped because it holds totals.");
            } else if (waiting != null) {
                visit(waiting, visitor);
            }
            checkSingleHeader();
        } catch (CsvParseException e) {
            throw new LabException("cannot read " + path + ": " + e.getMessage(), e);
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    private void visit(Row row, RecordFile.Visitor visitor) {
        if (firstRows.size() <= ROWS_TO_FIND_HEADER) {
            firstRows.add(row);
            if (firstRows.size() > ROWS_TO_FIND_HEADER) {
                checkSingleHeader();
            }
        }
        diagnostics.attempt(
                row::location,
                () -> visitor.visit(
                        row.cells().stream().mapToInt(String::length).sum(),
                        () -> document(row.cells(), row.location())));
    }

    private void noteOnce(String note) {
        if (notes.add(note)) {
            diagnostics.note(note);
        }
    }

    private void noteNumbersAsText(int column, BsonValue value) {
        if (value.isNumber()) {
            withNumbers.set(column);
        } else if (value instanceof BsonString text) {
            withText.set(column);
            if (CsvSpellings.isNumberWithUnit(text.getValue())) {
                noteOnce("In the column '" + header.get(column) + "', numbers with a unit were read as text.");
            }
        }
        if (withNumbers.get(column) && withText.get(column)) {
            noteOnce("The column '" + header.get(column) + "' has both numbers and text, which sort separately.");
        }
    }

    private boolean isTotals(List<String> cells) {
        List<String> filled = cells.stream().filter(cell -> !cell.isEmpty()).toList();
        return TOTAL.matcher(filled.getFirst()).matches()
                && filled.stream().skip(1).allMatch(cell -> typed(cell).isNumber());
    }

    private void checkSingleHeader() {
        if (firstRows.size() < 3
                || !firstRows.getFirst().cells().stream()
                        .allMatch(cell -> typed(cell).isString())) {
            return;
        }
        Row first = firstRows.getFirst();
        if (first.cells().stream().anyMatch(cell -> WITH_NUMBER.matcher(cell).find())) {
            return;
        }
        for (int i = 0; i < first.cells().size(); i++) {
            int column = i;
            String cell = first.cells().get(i);
            if (!cell.isEmpty()
                    && !NO_VALUE.matcher(cell).matches()
                    && firstRows.stream()
                            .skip(1)
                            .allMatch(row -> column < row.cells().size()
                                    && !typed(row.cells().get(column)).isString())) {
                throw new LabException(first.location() + ": this line looks like a second header, because '"
                        + Formats.excerpt(cell)
                        + "' is text and the values below it are not; keep only the line that names the fields");
            }
        }
    }

    private BsonValue typed(String cell) {
        return value(CsvSpellings.convert(cell, decimalCommas)
                .map(CsvSpellings.Converted::text)
                .orElse(cell));
    }

    private static List<String> checkedHeader(List<String> cells, String location) {
        List<String> names = cells.stream().filter(name -> !name.isEmpty()).toList();
        if (Set.copyOf(names).size() < names.size()
                || names.getFirst().startsWith("```")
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
            if (CsvSpellings.isAmbiguousDate(cell)) {
                throw new LabException(location + ": the date '" + Formats.excerpt(cell)
                        + "' has no known order; use ISO dates, or export as JSON");
            }
            if (cell.isEmpty()) {
                continue;
            }
            String name = header.get(i);
            if (name.isEmpty()) {
                noteOnce("Column " + (i + 1) + " of " + path + " was skipped because it has no name.");
                continue;
            }
            Optional<CsvSpellings.Converted> converted = CsvSpellings.convert(cell, decimalCommas);
            converted.ifPresent(each -> noteOnce("In the column '" + name + "', " + each.assumption() + "."));
            BsonValue value = value(converted.map(CsvSpellings.Converted::text).orElse(cell));
            noteNumbersAsText(i, value);
            columns.put(document, i, value);
        }
        return RawDocument.of(columns.withArrays(document));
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
