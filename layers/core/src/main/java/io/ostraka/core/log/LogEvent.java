package io.ostraka.core.log;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bson.BsonBoolean;
import org.bson.BsonDouble;
import org.bson.BsonNumber;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.spi.LoggingEventBuilder;

/** Logs events with a stable ID and named attributes. IDs from 20,000,001 are Ostraka's own and are never reused. */
@NullMarked
public final class LogEvent {
    private static final Pattern PLACEHOLDER = Pattern.compile("\\{(\\w+)}");

    private LogEvent() {}

    /**
     * Logs an event.
     *
     * @param template the message; each {@code {name}} is replaced by the next value, which also becomes an attribute. A
     *     {@code {reason}} loses the documents that it quotes.
     * @param values one for each placeholder, optionally followed by the cause
     */
    public static void log(LoggingEventBuilder level, int id, String template, @Nullable Object... values) {
        LoggingEventBuilder event = level.addKeyValue("id", id);
        Matcher placeholders = PLACEHOLDER.matcher(template);
        int next = 0;
        while (placeholders.find()) {
            Object value = values[next] instanceof BsonString text ? text.getValue() : values[next];
            if (value instanceof String text) {
                value = placeholders.group(1).equals("reason")
                        ? QuotedValues.remove(text)
                        : QuotedValues.removeDuplicateKey(text);
            }
            event = event.addKeyValue(placeholders.group(1), value).addArgument(inMessage(value));
            next++;
        }
        if (next < values.length && values[next] instanceof Throwable cause) {
            event = event.setCause(cause);
        }
        event.log(placeholders.replaceAll("{}"));
    }

    /** BSON scalars print their class names. */
    private static @Nullable Object inMessage(@Nullable Object value) {
        return switch (value) {
            case BsonBoolean flag -> flag.getValue();
            case BsonDouble number -> number.getValue();
            case BsonNumber number when !number.isDecimal128() -> number.longValue();
            case null, default -> value;
        };
    }
}
