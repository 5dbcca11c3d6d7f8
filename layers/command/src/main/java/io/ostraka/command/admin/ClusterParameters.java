package io.ostraka.command.admin;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.NO_SUCH_KEY;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.error.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonNumber;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * Cluster parameters and the user write block.
 *
 * <pre>
 * { setClusterParameter: { name: { … } } }  →  { }
 * { getClusterParameter: name | [ name, … ] | "*" }  →  { clusterParameters: [ { _id: name, … } ] }
 * { setUserWriteBlockMode: 1, global: b }  →  { }
 * </pre>
 *
 * @param set the explicitly set parameters, by name
 */
public record ClusterParameters(Map<String, BsonDocument> set, boolean writesBlocked) {
    public static final String SNAPSHOT_HISTORY = "snapshotHistory";

    public static final String DIRECT_SHARD_ACCESS = "directShardAccess";
    public static final String DELETED_DATA_RETENTION = "deletedDataRetention";
    private static final String SECONDS = "seconds";
    private static final String HOST_REPLACEMENT = "hostReplacement";
    private static final String AFTER = "afterSeconds";
    private static final int MIN_REPLACEMENT_SECONDS = 5;
    private static final String REJECT = "reject";
    static final String DEFAULT_MAX_TIME = "defaultMaxTimeMS";

    private static final String READS = "readOperations";
    private static final String WINDOW = "windowSeconds";

    /** Pre-images are kept as long as the oplog; their expiry is not configurable. */
    private static final Map<String, BsonDocument> DEFAULTS = new TreeMap<>(Map.of(
            "changeStreamOptions",
            new BsonDocument("preAndPostImages", new BsonDocument("expireAfterSeconds", new BsonString("off"))),
            DEFAULT_MAX_TIME,
            new BsonDocument(READS, new BsonInt64(0)),
            DELETED_DATA_RETENTION,
            new BsonDocument(SECONDS, new BsonString("off")),
            DIRECT_SHARD_ACCESS,
            directShardAccess(false),
            HOST_REPLACEMENT,
            new BsonDocument(AFTER, new BsonInt32(300)),
            HostPlacement.NAME,
            HostPlacement.DEFAULT.toBson(),
            SNAPSHOT_HISTORY,
            new BsonDocument(WINDOW, new BsonString("default"))));

    static final ClusterParameters NONE = new ClusterParameters(Map.of(), false);

    public ClusterParameters {
        set = Map.copyOf(set);
    }

    private static BsonDocument known(String name) {
        BsonDocument known = DEFAULTS.get(name);
        if (known == null) {
            throw NO_SUCH_KEY.because("Unknown server parameter: %s; valid parameters are %s", name, DEFAULTS.keySet());
        }
        return known;
    }

    /** Reads a parameter and its value. */
    public static BsonDocument parse(Fields fields) {
        if (!(fields.own() instanceof BsonDocument parameter)
                || parameter.size() != 1
                || !(parameter.get(parameter.getFirstKey()) instanceof BsonDocument value)) {
            throw BAD_VALUE.because("setClusterParameter takes one parameter and its document: {name: {...}}");
        }
        String name = parameter.getFirstKey();
        if (name.equals(SNAPSHOT_HISTORY) && !value.equals(known(name))) {
            if (value.size() != 1 || seconds(value, WINDOW).isEmpty()) {
                throw BAD_VALUE.because(
                        "Invalid value for cluster parameter %s: %s. Expected {%s: N}, where N is an integer from 0 to %d or \"default\".",
                        name, value, WINDOW, Integer.MAX_VALUE);
            }
            return parameter;
        }
        if (name.equals(DELETED_DATA_RETENTION) && !value.equals(known(name))) {
            if (value.size() != 1 || seconds(value, SECONDS).orElse(0) == 0) {
                throw BAD_VALUE.because(
                        "Invalid value for cluster parameter %s: %s. Expected {%s: N}, where N is an integer from 1 to %d or \"off\".",
                        name, value, SECONDS, Integer.MAX_VALUE);
            }
            return parameter;
        }
        if (name.equals(HOST_REPLACEMENT)) {
            if (value.size() != 1 || seconds(value, AFTER).orElse(0) < MIN_REPLACEMENT_SECONDS) {
                throw BAD_VALUE.because(
                        "Invalid value for cluster parameter %s: %s. Expected {%s: N}, where N is an integer from %d to %d.",
                        name, value, AFTER, MIN_REPLACEMENT_SECONDS, Integer.MAX_VALUE);
            }
            return parameter;
        }
        if (name.equals(HostPlacement.NAME)) {
            var _ = HostPlacement.DEFAULT.with(value);
            return parameter;
        }
        if (name.equals(DIRECT_SHARD_ACCESS) && value.equals(directShardAccess(true))) {
            return parameter;
        }
        boolean good = name.equals(DEFAULT_MAX_TIME)
                ? value.keySet().equals(known(name).keySet())
                        && value.get(READS).isNumber()
                        && value.getNumber(READS).longValue() >= 0
                        && value.getNumber(READS).longValue() <= Integer.MAX_VALUE
                : value.equals(known(name));
        if (!good) {
            throw BAD_VALUE.because(
                    "Invalid value for cluster parameter %s: %s. Expected a document such as %s.",
                    name, value, known(name));
        }
        return parameter;
    }

    ClusterParameters with(BsonDocument parameter) {
        Map<String, BsonDocument> changed = new TreeMap<>(set);
        parameter.forEach((name, value) -> changed.put(name, value.asDocument()));
        // An omitted field keeps its value, so that a switchover cannot change the number of voters by accident.
        if (parameter.get(HostPlacement.NAME) instanceof BsonDocument fields) {
            changed.put(HostPlacement.NAME, placement().with(fields).toBson());
        }
        return new ClusterParameters(changed, writesBlocked);
    }

    ClusterParameters blocking(boolean blocked) {
        return new ClusterParameters(set, blocked);
    }

    /** The default {@code maxTimeMS} of reads, or 0 for none. */
    long readMaxTimeMillis() {
        BsonDocument limit = set.get(DEFAULT_MAX_TIME);
        return limit == null ? 0 : limit.getNumber(READS).longValue();
    }

    /** Returns the value of {@link #SNAPSHOT_HISTORY}. */
    public BsonDocument snapshotHistory() {
        return set.getOrDefault(SNAPSHOT_HISTORY, known(SNAPSHOT_HISTORY));
    }

    /** Returns the value of a parameter, or its default. */
    public BsonDocument value(String name) {
        return set.getOrDefault(name, known(name));
    }

    public Optional<Duration> deletedDataRetention() {
        return seconds(value(DELETED_DATA_RETENTION), SECONDS).stream()
                .mapToObj(Duration::ofSeconds)
                .findFirst();
    }

    /** Returns a value of {@link #DIRECT_SHARD_ACCESS}. */
    public static BsonDocument directShardAccess(boolean reject) {
        return new BsonDocument(REJECT, BsonBoolean.valueOf(reject));
    }

    /**
     * Adds the defaults that only the config servers apply. A shard without a copy of {@link #DIRECT_SHARD_ACCESS} must not reject,
     * because it stores no opt-out.
     */
    ClusterParameters withClusterDefaults() {
        return set.containsKey(DIRECT_SHARD_ACCESS)
                ? this
                : with(new BsonDocument(DIRECT_SHARD_ACCESS, directShardAccess(true)));
    }

    public boolean rejectsDirectAccess() {
        BsonDocument value = set.get(DIRECT_SHARD_ACCESS);
        return value != null && BsonBoolean.TRUE.equals(value.get(REJECT));
    }

    /** Returns the length of the snapshot history, if an operator has set it. */
    public OptionalLong historyWindowSeconds() {
        return seconds(snapshotHistory(), WINDOW);
    }

    /** Returns how long a member of a host must be away before it is rebuilt on another. */
    public long hostReplacementSeconds() {
        return seconds(set.getOrDefault(HOST_REPLACEMENT, known(HOST_REPLACEMENT)), AFTER)
                .orElseThrow();
    }

    public HostPlacement placement() {
        return HostPlacement.DEFAULT.with(value(HostPlacement.NAME));
    }

    private static OptionalLong seconds(BsonDocument value, String field) {
        double seconds = value.get(field) instanceof BsonNumber number ? number.doubleValue() : -1;
        return seconds >= 0 && seconds <= Integer.MAX_VALUE && seconds == Math.rint(seconds)
                ? OptionalLong.of((long) seconds)
                : OptionalLong.empty();
    }

    /** The reply of {@code getClusterParameter}. */
    BsonDocument shown(BsonValue asked) {
        List<String> names = new ArrayList<>();
        if (asked.equals(new BsonString("*"))) {
            names.addAll(DEFAULTS.keySet());
        } else if (asked instanceof BsonArray array) {
            array.forEach(name -> names.add(parameterName(name)));
        } else {
            names.add(parameterName(asked));
        }
        BsonArray shown = new BsonArray();
        for (String name : names) {
            BsonDocument one = new BsonDocument("_id", new BsonString(name));
            one.putAll(set.getOrDefault(name, known(name)));
            shown.add(one);
        }
        return new BsonDocument("clusterParameters", shown);
    }

    BsonDocument toStored() {
        BsonDocument all = new BsonDocument();
        set.forEach(all::append);
        return new BsonDocument("set", all).append("writesBlocked", BsonBoolean.valueOf(writesBlocked));
    }

    static ClusterParameters of(BsonDocument stored) {
        Map<String, BsonDocument> set = new TreeMap<>();
        stored.getDocument("set").forEach((name, value) -> set.put(name, value.asDocument()));
        return new ClusterParameters(set, stored.getBoolean("writesBlocked").getValue());
    }

    private static String parameterName(BsonValue name) {
        if (!name.isString()) {
            throw ErrorCode.TYPE_MISMATCH.because("getClusterParameter takes a string or an array of strings");
        }
        return name.asString().getValue();
    }
}
