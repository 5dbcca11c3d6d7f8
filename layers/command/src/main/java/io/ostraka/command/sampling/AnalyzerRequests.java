package io.ostraka.command.sampling;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.HashVersion;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.Set;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** The parsed arguments of the shard key analysis commands. */
@NullMarked
public final class AnalyzerRequests {
    /** {@code {name: namespace, key?}}: asks a shard for its {@code KeySummary}. */
    public static final String SUMMARIZE = "_ostrakaSummarizeKey";
    /** {@code configureQueryAnalyzer} with the collection's {@code uuid}, from a router to the config server. */
    public static final String CONFIGURE = "_ostrakaConfigureQueryAnalyzer";

    private static final int MAX_SAMPLES_PER_SECOND = 50;
    private static final int MIN_SAMPLE_SIZE = 5;
    private static final long DEFAULT_SAMPLE_SIZE = 10_000_000;

    private AnalyzerRequests() {}

    /** The arguments of {@code analyzeShardKey}. */
    public record Analyze(
            Namespace namespace,
            ShardKey key,
            boolean characteristics,
            boolean distribution,
            OptionalDouble rate,
            OptionalLong size) {
        public static Analyze parse(Fields fields) {
            Analyze request = new Analyze(
                    userNamespace(fields.ownString()),
                    ShardKey.parse(fields.requiredDocument("key")).withHashVersion(HashVersion.V2),
                    flag(fields, "keyCharacteristics"),
                    flag(fields, "readWriteDistribution"),
                    fields.number("sampleRate"),
                    fields.truncated("sampleSize"));
            double rate = request.rate.orElse(1);
            long size = request.size.orElse(DEFAULT_SAMPLE_SIZE);
            if (!(rate > 0 && rate <= 1)) {
                throw BAD_VALUE.because("BSON field 'sampleRate' value must be > 0 and <= 1, actual value '%s'", rate);
            }
            if (size <= 0) {
                throw BAD_VALUE.because("BSON field 'sampleSize' value must be > 0, actual value '%d'", size);
            }
            if (request.rate.isPresent() && request.size.isPresent()) {
                throw INVALID_OPTIONS.because("Cannot specify both 'sampleRate' and 'sampleSize'");
            }
            if (!request.characteristics && !request.distribution) {
                throw INVALID_OPTIONS.because("Cannot skip analyzing all metrics");
            }
            if (request.characteristics && size < MIN_SAMPLE_SIZE) {
                throw INVALID_OPTIONS.because(
                        "'sampleSize' must be at least %d, the number of most common values", MIN_SAMPLE_SIZE);
            }
            return request;
        }

        /** Returns how many documents the key characteristics need, if they are requested. */
        public Optional<Long> sampleSize(long documents) {
            return characteristics
                    ? Optional.of(
                            rate.isPresent()
                                    ? (long) Math.ceil(rate.getAsDouble() * documents)
                                    : size.orElse(DEFAULT_SAMPLE_SIZE))
                    : Optional.empty();
        }

        /** Returns the key if its index must be examined. */
        public Optional<ShardKey> indexedKey() {
            return characteristics ? Optional.of(key) : Optional.empty();
        }

        private static boolean flag(Fields fields, String name) {
            return fields.value(name).orElse(BsonBoolean.TRUE).asBoolean().getValue();
        }
    }

    /** The arguments of {@code configureQueryAnalyzer}. The rate is absent for mode {@code off}. */
    public record Configure(Namespace namespace, OptionalDouble samplesPerSecond) {
        public static Configure parse(Fields fields) {
            String mode = fields.requiredString("mode");
            OptionalDouble rate = fields.number("samplesPerSecond");
            if (!mode.equals("full") && !mode.equals("off")) {
                throw BAD_VALUE.because("configureQueryAnalyzer: 'mode' must be \"full\" or \"off\", not '%s'", mode);
            }
            if (mode.equals("full") != rate.isPresent()) {
                throw INVALID_OPTIONS.because(
                        "'samplesPerSecond' must be specified if, and only if, 'mode' is \"full\"");
            }
            if (!(rate.orElse(1) > 0 && rate.orElse(1) <= MAX_SAMPLES_PER_SECOND)) {
                throw INVALID_OPTIONS.because(
                        "'samplesPerSecond' must be greater than 0 and at most %d", MAX_SAMPLES_PER_SECOND);
            }
            return new Configure(userNamespace(fields.ownString()), rate);
        }

        /** Returns the settings, as the request and the reply spell them. */
        public BsonDocument toBson() {
            BsonDocument settings =
                    new BsonDocument("mode", new BsonString(samplesPerSecond.isPresent() ? "full" : "off"));
            samplesPerSecond.ifPresent(rate -> settings.put("samplesPerSecond", new BsonDouble(rate)));
            return settings;
        }
    }

    /** Validates a {@code $listSampledQueries} stage and returns the namespace that it selects, if any. */
    public static Optional<Namespace> listed(String aggregated, BsonDocument options) {
        if (!aggregated.equals("admin.$cmd.aggregate")) {
            throw ErrorCode.INVALID_NAMESPACE.because(
                    "$listSampledQueries must be run against the 'admin' database with {aggregate: 1}");
        }
        Fields fields = new Fields("aggregate", "admin", RawDocument.EMPTY, Map.of())
                .nested("$listSampledQueries", RawDocument.of(options));
        Optional<Namespace> namespace = fields.string("namespace").map(AnalyzerRequests::userNamespace);
        fields.refuseUnknown();
        return namespace;
    }

    private static Namespace userNamespace(String name) {
        Namespace namespace = Namespace.parse(name);
        if (Set.of("admin", "config", "local").contains(namespace.database())) {
            throw ILLEGAL_OPERATION.because("Cannot analyze %s: it is in an internal database", namespace);
        }
        if (namespace.isSystem()) {
            throw ILLEGAL_OPERATION.because("Cannot run against a system collection");
        }
        return namespace;
    }
}
