package io.ostraka.lab.model;

import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.bson.BsonBinary;
import org.bson.BsonBinarySubType;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Formats numbers and BSON values for messages and reports. */
@NullMarked
public final class Formats {
    private static final List<String> UNITS = List.of("B", "KB", "MB", "GB", "TB", "PB");
    private static final Pattern SIZE = Pattern.compile("(\\d+(?:\\.\\d+)?) ?(?:([KMGTP])(?:I?B)?|B)");
    private static final Pattern IDENTIFIER = Pattern.compile("[A-Za-z_$][\\w$]*");

    private Formats() {}

    public static String count(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }

    public static String decimal(double number) {
        return String.format(Locale.ROOT, "%.1f", number);
    }

    public static String percent(double share) {
        if (share >= 0.995 && share < 1 - 1e-9) {
            return ">99%";
        }
        return share > 0 && share < 0.005 ? "<1%" : Math.round(share * 100) + "%";
    }

    public static String bytes(double bytes) {
        int unit = 0;
        double value = bytes;
        while (value >= 1024 && unit < UNITS.size() - 1) {
            value /= 1024;
            unit++;
        }
        return (value < 10 && unit > 0 ? decimal(value) : count(Math.round(value))) + " " + UNITS.get(unit);
    }

    /** Parses a size such as {@code 500GB}. Units are powers of 1024. */
    public static long parseBytes(String text) {
        Matcher size = SIZE.matcher(text.strip().toUpperCase(Locale.ROOT));
        if (size.matches()) {
            int unit = size.group(2) == null ? 0 : UNITS.indexOf(size.group(2) + "B");
            double bytes = Double.parseDouble(size.group(1)) * Math.pow(1024, unit);
            if (bytes >= 1 && bytes < Long.MAX_VALUE) {
                return (long) bytes;
            }
        }
        throw new LabException("'" + text + "' is not a size; use a positive number and a unit, such as 500GB");
    }

    /** Returns a document in mongosh style, with control characters escaped. */
    public static String shell(BsonDocument document) {
        return document.entrySet().stream()
                .map(field -> name(field.getKey()) + ": " + json(field.getValue()))
                .collect(Collectors.joining(", ", "{", "}"));
    }

    /** Like {@link #shell}, but keeps the field order in JavaScript, whose objects put numeric names first. */
    public static String shellArgument(BsonDocument document) {
        return document.keySet().stream().skip(1).noneMatch(field -> field.matches("\\d+"))
                ? shell(document)
                : document.entrySet().stream()
                        .map(field -> "[" + quote(field.getKey()) + ", " + json(field.getValue()) + "]")
                        .collect(Collectors.joining(", ", "new Map([", "])"));
    }

    /** Returns a field name, quoted unless it is an identifier. */
    public static String name(String field) {
        return IDENTIFIER.matcher(field).matches() ? field : quote(field);
    }

    public static String quote(String text) {
        return json(new BsonString(text));
    }

    /** Shortens text from the input and removes characters that a terminal would interpret. */
    public static String excerpt(String text) {
        return (text.length() > 160 ? text.substring(0, 157) + "..." : text).replaceAll("\\p{Cc}", "?");
    }

    private static String json(BsonValue value) {
        if (value instanceof BsonBinary binary
                && binary.getType() == BsonBinarySubType.UUID_STANDARD.getValue()
                && binary.getData().length == 16) {
            return "UUID(\"" + binary.asUuid() + "\")";
        }
        String wrapped = new BsonDocument("v", value).toJson();
        return wrapped.substring(wrapped.indexOf(':') + 2, wrapped.length() - 1);
    }
}
