package io.ostraka.command.admin;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;

import io.ostraka.core.log.LogEvent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The table of server parameters: what {@code getParameter} knows and {@code setParameter} may change. */
public final class Parameters {
    /**
     * A server parameter.
     *
     * @param set validates and stores a value, and returns the stored form
     */
    public record Parameter(String name, Supplier<BsonValue> get, UnaryOperator<BsonValue> set) {
        /** Creates a read-only parameter. */
        public static Parameter fixed(String name, BsonValue value) {
            return new Parameter(name, () -> value, ignored -> {
                throw ILLEGAL_OPERATION.because("not allowed to change [%s] at runtime", name);
            });
        }

        /** Creates a flag that accepts only the value that the process was started with. */
        public static Parameter atStartup(String name, boolean value) {
            return flag(name, value, wanted -> {
                if (wanted != value) {
                    throw ILLEGAL_OPERATION.because("not allowed to change [%s] at runtime", name);
                }
            });
        }

        /** Creates a number that is accepted for MongoDB's tools, with a warning. */
        public static Parameter withoutEffect(String name, long initial, long min, long max, String reason) {
            return number(name, initial, min, max, _ -> warnWithoutEffect(name, reason));
        }

        /** Creates an integer parameter with bounds. */
        public static Parameter number(String name, long initial, long min, long max, LongConsumer obey) {
            var holder = new Object() {
                private volatile BsonValue value = new BsonInt64(initial);
            };
            return new Parameter(name, () -> holder.value, value -> {
                if (!value.isNumber()) {
                    throw TYPE_MISMATCH.because("parameter %s must be a number", name);
                }
                long number = value.asNumber().longValue();
                if (number < min || number > max) {
                    throw BAD_VALUE.because(
                            "Invalid value for parameter %s: %d is not from %d to %d", name, number, min, max);
                }
                obey.accept(number);
                holder.value = new BsonInt64(number);
                return holder.value;
            });
        }

        /** Creates a boolean parameter. */
        public static Parameter flag(String name, boolean initial, java.util.function.Consumer<Boolean> obey) {
            var holder = new Object() {
                private volatile BsonBoolean value = BsonBoolean.valueOf(initial);
            };
            return new Parameter(name, () -> holder.value, value -> {
                boolean on = value.isBoolean()
                        ? value.asBoolean().getValue()
                        : value.isNumber() && value.asNumber().doubleValue() != 0;
                obey.accept(on);
                holder.value = BsonBoolean.valueOf(on);
                return holder.value;
            });
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger("COMMAND");

    private final Map<String, Parameter> byName = new TreeMap<>();
    private final Map<String, String> given;

    public Parameters(Collection<Parameter> parameters) {
        this(parameters, Map.of());
    }

    private Parameters(Collection<Parameter> parameters, Map<String, String> given) {
        this.given = given;
        for (Parameter parameter : parameters) {
            byName.put(parameter.name(), parameter);
        }
    }

    Parameters with(List<Parameter> more) {
        List<Parameter> all = new ArrayList<>(byName.values());
        all.addAll(more);
        return new Parameters(all, given);
    }

    /** Returns a copy with startup values. */
    public Parameters startingWith(Map<String, String> values) {
        return new Parameters(byName.values(), values);
    }

    /** Applies the startup values and logs unknown names. */
    void start() {
        given.forEach((name, text) -> {
            if (byName.containsKey(name)) {
                BsonValue unused = set(name, value(text));
            } else {
                LogEvent.log(LOG.atWarn(), 20_000_071, "Ignoring unknown --setParameter {name}", name);
            }
        });
    }

    private static BsonValue value(String text) {
        if (text.matches("-?\\d{1,18}")) {
            return new BsonInt64(Long.parseLong(text));
        }
        return text.equals("true") || text.equals("false")
                ? BsonBoolean.valueOf(Boolean.parseBoolean(text))
                : new BsonString(text);
    }

    /** The parameters that members and routers share. */
    public static List<Parameter> common() {
        return List.of(
                Parameter.fixed("enableTestCommands", BsonBoolean.FALSE),
                Parameter.fixed("featureCompatibilityVersion", new BsonDocument("version", new BsonString("8.0"))),
                Parameter.fixed("maxBSONDepth", new BsonInt32(180)),
                Parameter.flag("quiet", false, _ -> warnWithoutEffect("quiet", "use the log verbosity settings")),
                Parameter.fixed("requireApiVersion", BsonBoolean.FALSE));
    }

    Optional<BsonValue> get(String name) {
        return Optional.ofNullable(byName.get(name))
                .map(parameter -> parameter.get().get());
    }

    /** Sets a parameter and returns its previous value. */
    BsonValue set(String name, BsonValue value) {
        Parameter parameter = byName.get(name);
        if (parameter == null) {
            throw INVALID_OPTIONS.because(
                    "attempted to set unrecognized parameter [%s], use help:true to see options ", name);
        }
        BsonValue before = parameter.get().get();
        BsonValue stored = parameter.set().apply(value);
        LogEvent.log(LOG.atInfo(), 20_000_070, "Parameter {name} is now {stored}, was {before}", name, stored, before);
        return before;
    }

    Collection<Parameter> all() {
        return byName.values();
    }

    private static void warnWithoutEffect(String name, String reason) {
        LogEvent.log(LOG.atWarn(), 20_001_006, "Parameter {name} has no effect: {reason}", name, reason);
    }
}
