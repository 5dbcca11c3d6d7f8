package io.ostraka.sharding.config.services;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.COMMAND_NOT_SUPPORTED;

import io.ostraka.command.admin.ConcernDefaults;
import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/**
 * Validates known documents of {@code config.settings} field by field, so that a typo is rejected rather than ignored.
 * Other documents are not checked.
 */
public final class SettingsValidator {
    /** Hours may have one digit: people write 9:30. */
    private static final DateTimeFormatter TIME_OF_DAY = DateTimeFormatter.ofPattern("H:mm", Locale.ROOT);

    /** A field: what it must be, and the words for that. */
    private record Form(Predicate<BsonValue> holds, String words) {}

    private static final Form SWITCH = new Form(BsonValue::isBoolean, "true or false");

    private static final Map<String, Map<String, Form>> KNOWN = Map.of(
            "chunksize",
            Map.of(
                    "value",
                    new Form(
                            SettingsValidator::isChunkSize,
                            "an integer of megabytes from 1 to " + ShardingSettings.MAX_CHUNK_MEGABYTES)),
            ShardingSettings.BALANCE_BY_LOAD,
            Map.of("enabled", SWITCH, "windowSeconds", seconds(8, 120), "coolSeconds", seconds(1, Integer.MAX_VALUE)),
            "autosplit",
            Map.of("enabled", SWITCH),
            "automerge",
            Map.of("enabled", SWITCH),
            "balancer",
            Map.of(
                    "stopped",
                    SWITCH,
                    "mode",
                    new Form(value -> isOneOf(value, "full", "off"), "\"full\" or \"off\""),
                    "activeWindow",
                    new Form(
                            SettingsValidator::isWindow,
                            "{start: \"HH:MM\", stop: \"HH:MM\"}, two different times of the day"),
                    "attemptToBalanceJumboChunks",
                    SWITCH,
                    "_waitForDelete",
                    SWITCH,
                    "_secondaryThrottle",
                    new Form(value -> value.isBoolean() || value.isDocument(), "true, false or a write concern")));

    /** Fields without which a document says nothing. */
    private static final Map<String, String> NEEDED = Map.of(
            "chunksize",
            "value",
            "autosplit",
            "enabled",
            "automerge",
            "enabled",
            ShardingSettings.BALANCE_BY_LOAD,
            "enabled");

    private SettingsValidator() {}

    /**
     * @param row a document as it will be stored
     * @throws io.ostraka.core.error.CommandException 2 BadValue, naming the field and what it may be
     */
    public static void check(BsonDocument row) {
        BsonValue id = row.get("_id");
        if (id == null || !id.isString()) {
            throw BAD_VALUE.because("Specify the setting's _id, as in {_id: \"chunksize\"}");
        }
        String name = id.asString().getValue();
        if (name.equals(ConcernDefaults.ID)) {
            throw COMMAND_NOT_SUPPORTED.because(
                    "Use setDefaultRWConcern to change the default read and write concerns");
        }
        Map<String, Form> fields = KNOWN.get(name);
        if (fields == null) {
            refuseSlip(name);
            return;
        }
        row.forEach((field, value) -> {
            Form form = fields.get(field);
            if (form == null && !field.equals("_id")) {
                throw BAD_VALUE.because(
                        "The setting '%s' has no field '%s'; valid fields are %s",
                        name, field, new TreeSet<>(fields.keySet()));
            }
            if (form != null && !form.holds.test(value)) {
                throw BAD_VALUE.because("'%s' of the setting '%s' must be %s", field, name, form.words);
            }
        });
        String needed = NEEDED.get(name);
        if (needed != null && !row.containsKey(needed)) {
            throw BAD_VALUE.because("the setting '%s' needs the field '%s'", name, needed);
        }
    }

    private static void refuseSlip(String name) {
        for (String known : KNOWN.keySet()) {
            if (known.equalsIgnoreCase(name.replaceAll("[^A-Za-z]", ""))) {
                throw BAD_VALUE.because("Unknown setting '%s'. Did you mean '%s'?", name, known);
            }
        }
    }

    private static Form seconds(int min, int max) {
        return new Form(
                value -> value.isNumber()
                        && value.asNumber().doubleValue()
                                == Math.clamp(value.asNumber().longValue(), min, max),
                "an integer from " + min + " to " + max);
    }

    private static boolean isChunkSize(BsonValue value) {
        if (!value.isNumber()) {
            return false;
        }
        double megabytes = value.asNumber().doubleValue();
        return megabytes >= 1 && megabytes <= ShardingSettings.MAX_CHUNK_MEGABYTES && megabytes == Math.rint(megabytes);
    }

    private static boolean isOneOf(BsonValue value, String... words) {
        return value.isString() && Set.of(words).contains(value.asString().getValue());
    }

    private static boolean isWindow(BsonValue value) {
        if (!value.isDocument() || !value.asDocument().keySet().equals(Set.of("start", "stop"))) {
            return false;
        }
        for (BsonValue end : value.asDocument().values()) {
            if (!end.isString() || !isTime(end.asString().getValue())) {
                return false;
            }
        }
        List<LocalTime> ends = window(value.asDocument());
        return !ends.getFirst().equals(ends.getLast());
    }

    private static boolean isTime(String text) {
        try {
            LocalTime unused = LocalTime.parse(text, TIME_OF_DAY);
            return true;
        } catch (DateTimeParseException e) {
            return false;
        }
    }

    /** When the balancer may begin and when it must have ended, of a window that was checked. */
    static List<LocalTime> window(BsonDocument window) {
        return List.of(
                LocalTime.parse(window.getString("start").getValue(), TIME_OF_DAY),
                LocalTime.parse(window.getString("stop").getValue(), TIME_OF_DAY));
    }

    /** Whether a field of a known setting is there and as it must be. One who writes to the config server itself is not checked. */
    static boolean holds(String setting, BsonDocument row, String field) {
        return row.containsKey(field) && KNOWN.get(setting).get(field).holds.test(row.get(field));
    }
}
