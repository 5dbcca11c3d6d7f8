package io.ostraka.script;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.time.Cancellation;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes the arguments of one call as JSON, which QuickJS parses far faster than a script could build them. Each value that JSON
 * lacks becomes a placeholder with a fix-up: the number of its container, its key and its BSON type. A fix-up for a document or array
 * gives it the next container number; the array of arguments has 0.
 */
@NullMarked
final class ArgumentWriter {
    private static final int CHARGE_STEP_CHARS = 64 << 10;

    /** A document or array, which gets its number when it is first needed. */
    private static final class Container {
        final @Nullable Container parent;
        final Object key;
        int number;

        Container(@Nullable Container parent, Object key) {
            this.parent = parent;
            this.key = key;
        }
    }

    private final StringBuilder json = new StringBuilder(256);
    private final StringBuilder fixUps = new StringBuilder();
    private final Container arguments = new Container(null, 0);
    private final Map<Integer, RawDocument> originals = new HashMap<>();
    private final boolean keepsOriginals;
    private final int headerLength;
    private int containers = 1;
    private int count;
    private int chargedChars;

    @SuppressWarnings("EnumOrdinal") // runtime.js lists its operations in the same order.
    ArgumentWriter(Realm.Call call, int function) {
        keepsOriginals = call != Realm.Call.TEST && call != Realm.Call.COMPILE;
        json.append('[').append(call.ordinal()).append(',').append(function).append(",[");
        headerLength = json.length();
    }

    ArgumentWriter add(BsonValue value) {
        json.append(count == 0 ? "" : ",");
        write(RawCursor.of(value), arguments, count++);
        return this;
    }

    ArgumentWriter add(RawDocument document, Predicate<String> wantedFields) {
        json.append(count == 0 ? "" : ",");
        writeDocument(document, new Container(arguments, count++), wantedFields);
        return this;
    }

    /** Returns {@code [operation, function, arguments, fixUps]}. */
    String finish() {
        charge();
        return json.append("],[").append(fixUps).append("]]").toString();
    }

    /** Whether the only argument is all that the script needs, so that {@link #onlyArgument} can replace the request. */
    boolean isPlain() {
        return count == 1 && fixUps.isEmpty();
    }

    String onlyArgument() {
        charge();
        return json.substring(headerLength);
    }

    /** The documents that were written, by container number, if the call has a result that can refer to them. */
    Map<Integer, RawDocument> originals() {
        return originals;
    }

    private void write(RawCursor value, Container parent, Object key) {
        charge();
        switch (value.type()) {
            case INT32 -> json.append(value.int32());
            case DOUBLE -> {
                if (Double.isFinite(value.float64())) {
                    json.append(value.float64());
                } else {
                    writePlaceholder(value, parent, key);
                }
            }
            case STRING -> quote(json, value.string());
            case SYMBOL -> quote(json, value.value().asSymbol().getSymbol());
            case BOOLEAN -> json.append(value.value().asBoolean().getValue());
            case NULL -> json.append("null");
            case DOCUMENT -> writeDocument(value.document(), new Container(parent, key), _ -> true);
            case ARRAY -> writeArray(value.document(), new Container(parent, key));
            default -> writePlaceholder(value, parent, key);
        }
    }

    private void writeDocument(RawDocument document, Container container, Predicate<String> wanted) {
        if (keepsOriginals) {
            originals.put(number(container), document);
        }
        Set<String> written = new HashSet<>();
        json.append('{');
        for (RawCursor field = document.cursor(); field.next(); ) {
            String name = field.name();
            if (wanted.test(name) && written.add(name)) {
                quote(json.append(written.size() == 1 ? "" : ","), name);
                json.append(':');
                write(field, container, name);
            }
        }
        json.append('}');
    }

    private void writeArray(RawDocument array, Container container) {
        json.append('[');
        int index = 0;
        for (RawCursor element = array.cursor(); element.next(); index++) {
            json.append(index == 0 ? "" : ",");
            write(element, container, index);
        }
        json.append(']');
    }

    private void writePlaceholder(RawCursor value, Container parent, Object key) {
        addFixUp(parent, key, value.type());
        List<String> parts = parts(value.value());
        json.append('[');
        for (int i = 0; i < parts.size(); i++) {
            quote(json.append(i == 0 ? "" : ","), parts.get(i));
        }
        json.append(']');
    }

    private static List<String> parts(BsonValue value) {
        return switch (value.getBsonType()) {
            case DOUBLE -> List.of(Double.toString(value.asDouble().getValue()));
            case INT64 -> List.of(Long.toString(value.asInt64().getValue()));
            case DECIMAL128 -> List.of(value.asDecimal128().getValue().toString());
            case DATE_TIME -> List.of(Long.toString(value.asDateTime().getValue()));
            case OBJECT_ID -> List.of(value.asObjectId().getValue().toHexString());
            case TIMESTAMP ->
                List.of(
                        Integer.toUnsignedString(value.asTimestamp().getTime()),
                        Integer.toUnsignedString(value.asTimestamp().getInc()));
            case BINARY ->
                List.of(
                        Integer.toString(Byte.toUnsignedInt(value.asBinary().getType())),
                        Base64.getEncoder().encodeToString(value.asBinary().getData()));
            case REGULAR_EXPRESSION ->
                List.of(
                        value.asRegularExpression().getPattern(),
                        value.asRegularExpression().getOptions());
            case JAVASCRIPT -> List.of(value.asJavaScript().getCode());
            case JAVASCRIPT_WITH_SCOPE -> List.of(value.asJavaScriptWithScope().getCode());
            case DB_POINTER ->
                List.of(
                        value.asDBPointer().getNamespace(),
                        value.asDBPointer().getId().toHexString());
            default -> List.of();
        };
    }

    private int number(Container container) {
        if (container.parent != null && container.number == 0) {
            addFixUp(container.parent, container.key, BsonType.DOCUMENT);
            container.number = containers++;
        }
        return container.number;
    }

    private void addFixUp(Container parent, Object key, BsonType type) {
        int number = number(parent);
        fixUps.append(fixUps.isEmpty() ? "" : ",").append(number).append(',');
        if (key instanceof String name) {
            quote(fixUps, name);
        } else {
            fixUps.append(key);
        }
        fixUps.append(',').append(type.getValue());
    }

    private void charge() {
        int chars = json.length() + fixUps.length();
        if (chars - chargedChars > CHARGE_STEP_CHARS) {
            chargedChars = chars;
            Cancellation.check();
            MemoryAccount.current().holdDocument(2 * chars);
        }
    }

    private void quote(StringBuilder out, String text) {
        out.append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ') {
                out.append(c < 16 ? "\\u000" : "\\u00").append(Integer.toHexString(c));
                charge();
            } else {
                out.append(c == '"' || c == '\\' ? "\\" : "").append(c);
            }
        }
        out.append('"');
    }
}
