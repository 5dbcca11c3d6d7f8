package io.ostraka.command.dispatch;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonNumber;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * The collection that a {@code mapReduce} writes.
 *
 * @param mode {@code replace}, {@code merge} or {@code reduce}
 * @param database present if the request names it
 * @param sharded whether the collection must already be sharded
 */
@NullMarked
public record MapReduceOutput(String mode, String collection, Optional<String> database, boolean sharded) {
    private static final List<String> MODES = List.of("replace", "merge", "reduce");
    private static final Set<String> OPTIONS = Set.of("db", "sharded", "nonAtomic");

    /** Parses {@code out}. Returns empty for inline results. */
    public static Optional<MapReduceOutput> parse(BsonValue out) {
        if (out instanceof BsonString name) {
            return Optional.of(new MapReduceOutput("replace", name.getValue(), Optional.empty(), false));
        }
        if (!(out instanceof BsonDocument options)) {
            throw BAD_VALUE.because("'out' must be either a string or an object");
        }
        if (!options.containsKey("inline")) {
            return Optional.of(parseTarget(options));
        }
        if (options.size() > 1) {
            throw INVALID_OPTIONS.because("'inline' must be specified alone");
        }
        if (!(options.get("inline") instanceof BsonNumber one && one.doubleValue() == 1)) {
            throw BAD_VALUE.because("'inline' takes only numeric '1'");
        }
        return Optional.empty();
    }

    private static MapReduceOutput parseTarget(BsonDocument options) {
        String mode = MODES.stream()
                .filter(options::containsKey)
                .findFirst()
                .orElseThrow(() -> BAD_VALUE.because("'out' requires 'replace', 'merge' or 'reduce'"));
        if (!options.keySet().stream().allMatch(name -> name.equals(mode) || OPTIONS.contains(name))) {
            throw BAD_VALUE.because(
                    "'out' supports only output type with collection name, optional 'sharded' and optional 'db'");
        }
        for (String name : List.of(mode, "db")) {
            if (options.containsKey(name) && !options.isString(name)) {
                throw BAD_VALUE.because("'%s' in 'out' must be a string", name);
            }
        }
        for (String name : List.of("sharded", "nonAtomic")) {
            if (!options.get(name, BsonBoolean.TRUE).equals(BsonBoolean.TRUE)) {
                throw BAD_VALUE.because("%s field value must be true", name);
            }
        }
        if (mode.equals("replace") && options.containsKey("sharded")) {
            throw INVALID_OPTIONS.because(
                    "mapReduce cannot replace a sharded collection. Use the output mode 'merge' or 'reduce'.");
        }
        return new MapReduceOutput(
                mode,
                options.getString(mode).getValue(),
                Optional.ofNullable(options.get("db"))
                        .map(name -> name.asString().getValue()),
                options.containsKey("sharded"));
    }

    /** Returns the target as {@code $out} and {@code $merge} take it. */
    public BsonValue target() {
        return database.<BsonValue>map(
                        name -> new BsonDocument("db", new BsonString(name)).append("coll", new BsonString(collection)))
                .orElse(new BsonString(collection));
    }
}
