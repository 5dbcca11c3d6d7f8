package io.ostraka.script;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.script.RuntimeExports.Export;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Converts the arguments of one call to JavaScript values. {@code revive} of {@code runtime.js} creates those of rare types. */
@NullMarked
final class ArgumentWriter {
    private static final int HEAP_BYTES_PER_ORIGINAL = 100;
    private static final int ORIGINALS_PER_CHARGE = 1_024;

    private final QuickJs js;

    /** Each key is retained, so that no other object gets its address during the call. */
    private final Map<Long, RawDocument> originals = new HashMap<>();

    ArgumentWriter(QuickJs js) {
        this.js = js;
    }

    long write(BsonValue value) {
        return write(RawCursor.of(value));
    }

    long write(RawDocument document, Predicate<String> wantedFields) {
        long object = js.newObject(Export.OBJECT_PROTOTYPE);
        keepOriginal(object, document);
        Set<String> written = new HashSet<>();
        int mark = js.mark();
        for (RawCursor field = document.cursor(); field.next(); ) {
            String name = field.name();
            if (wantedFields.test(name) && written.add(name)) {
                js.define(object, js.newString(name), write(field));
                js.release(mark);
            }
        }
        return object;
    }

    /** Returns the document from which an object was created, or null. */
    @Nullable
    RawDocument original(long object) {
        return originals.get(object);
    }

    void releaseOriginals() {
        originals.keySet().forEach(js::free);
        originals.clear();
    }

    private void keepOriginal(long object, RawDocument document) {
        js.retain(object);
        originals.put(object, document);
        if (originals.size() % ORIGINALS_PER_CHARGE == 0) {
            MemoryAccount.current().holdDecoded((long) originals.size() * HEAP_BYTES_PER_ORIGINAL);
        }
    }

    private long write(RawCursor value) {
        if (value.valueSize() > MemoryAccount.EXEMPT_BYTES) {
            MemoryAccount.current().holdDocument(value.valueSize());
        }
        return switch (value.type()) {
            case INT32 -> JsValues.of(value.int32());
            case DOUBLE -> JsValues.of(value.float64());
            case STRING -> js.newString(value.string());
            case SYMBOL -> js.newString(value.value().asSymbol().getSymbol());
            case BOOLEAN -> JsValues.of(value.value().asBoolean().getValue());
            case NULL -> JsValues.NULL;
            case UNDEFINED -> JsValues.UNDEFINED;
            case DOCUMENT -> write(value.document(), _ -> true);
            case ARRAY -> writeArray(value.document());
            case DATE_TIME -> js.newDate((double) value.value().asDateTime().getValue());
            case OBJECT_ID ->
                wrap(
                        Export.OBJECT_ID_PROTOTYPE,
                        value.value().asObjectId().getValue().toHexString());
            case INT64 -> wrap(Export.LONG_PROTOTYPE, Long.toString(value.int64()));
            case DECIMAL128 ->
                wrap(
                        Export.DECIMAL_PROTOTYPE,
                        value.value().asDecimal128().getValue().toString());
            default -> revive(value.value());
        };
    }

    private long writeArray(RawDocument elements) {
        long array = js.newArray();
        int mark = js.mark();
        int index = 0;
        for (RawCursor element = elements.cursor(); element.next(); index++) {
            js.define(array, JsValues.of(index), write(element));
            js.release(mark);
        }
        return array;
    }

    /** Does what {@code wrap} of {@code types.js} does. */
    private long wrap(Export prototype, String value) {
        long wrapper = js.newObject(prototype);
        js.define(wrapper, js.exported(Export.VALUE_SYMBOL), js.newString(value));
        return wrapper;
    }

    private long revive(BsonValue value) {
        List<String> parts = parts(value);
        long[] arguments = new long[1 + parts.size()];
        arguments[0] = JsValues.of(value.getBsonType().getValue());
        for (int i = 0; i < parts.size(); i++) {
            arguments[1 + i] = js.newString(parts.get(i));
        }
        return js.call(Export.REVIVE, arguments);
    }

    private static List<String> parts(BsonValue value) {
        return switch (value.getBsonType()) {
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
}
