package io.ostraka.node.command.replication;

import static io.ostraka.core.error.ErrorCode.INVALID_REPLICA_SET_CONFIG;

import io.ostraka.node.set.SetConfig;
import io.ostraka.wire.transport.HostAddresses;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonNumber;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** A client's replica set configuration and its warnings. Fields of the wrong type only warn, because earlier releases accept them. */
@NullMarked
final class ConfigValidator {
    private final SetConfig config;
    private final List<String> warnings;

    /** Parses a configuration, or throws as {@link SetConfig#given} does. */
    ConfigValidator(BsonDocument document) {
        config = SetConfig.given(document);
        warnings = new ArrayList<>(config.warnings());
        checkDocuments(document, "settings");
        checkBooleans(document, "configsvr", "writeConcernMajorityJournalDefault");
        for (BsonValue member : document.getArray("members")) {
            checkDocuments(member.asDocument(), "tags", "horizons");
            checkBooleans(member.asDocument(), "arbiterOnly", "hidden");
        }
        BsonDocument settings = config.settings();
        checkDocuments(settings, "getLastErrorDefaults", "getLastErrorModes");
        checkBooleans(settings, "chainingAllowed");
        checkType(
                settings,
                "a number",
                BsonNumber.class::isInstance,
                "catchUpTimeoutMillis",
                "catchUpTakeoverDelayMillis");
        if (settings.get("getLastErrorModes") instanceof BsonDocument modes
                && !modes.values().stream().allMatch(ConfigValidator::isTagMode)) {
            warnings.add(
                    "settings.getLastErrorModes must give each mode positive tag counts, as in {twoSites: {site: 2}}");
        }
        config.members().forEach(this::checkHorizons);
    }

    /** Returns the configuration, unless it adds a malformed address. That would make drivers reject every member's {@code hello}. */
    SetConfig checkedAgainst(Optional<SetConfig> current) {
        List<String> existing = current.map(ConfigValidator::addresses).orElse(List.of());
        for (String address : addresses(config)) {
            if (!HostAddresses.isWellFormed(address) && !existing.contains(address)) {
                throw INVALID_REPLICA_SET_CONFIG.because(
                        "Invalid member address '%s'. Expected host:port or [IPv6]:port, with a port of 1 to 65535.",
                        address);
            }
        }
        return config;
    }

    List<String> warnings() {
        return List.copyOf(warnings);
    }

    private static List<String> addresses(SetConfig of) {
        return of.members().stream()
                .flatMap(member -> Stream.concat(
                        Stream.of(member.host()),
                        member.horizons().keySet().stream().map(member::hostIn)))
                .toList();
    }

    private void checkHorizons(SetConfig.Member member) {
        for (String horizon : member.horizons().keySet()) {
            String name = HostAddresses.host(member.hostIn(horizon));
            if (name.matches("[\\d.]+|\\[.*") || !member.horizonOf(name).equals(horizon)) {
                warnings.add(
                        "Horizon '" + horizon + "' of " + member.host()
                                + " needs a DNS name of its own: clients select it by TLS server name, not by IP address or port");
            }
        }
    }

    private static boolean isTagMode(BsonValue mode) {
        return mode instanceof BsonDocument counts
                && counts.values().stream()
                        .allMatch(count -> count instanceof BsonNumber number && number.doubleValue() >= 1);
    }

    private void checkDocuments(BsonDocument parent, String... fields) {
        checkType(parent, "a document", BsonValue::isDocument, fields);
    }

    private void checkBooleans(BsonDocument parent, String... fields) {
        checkType(parent, "a boolean", value -> value.isBoolean() || value instanceof BsonNumber, fields);
    }

    private void checkType(BsonDocument parent, String type, Predicate<BsonValue> matches, String... fields) {
        for (String field : fields) {
            BsonValue value = parent.get(field);
            if (value != null && !value.isNull() && !matches.test(value)) {
                warnings.add("'" + field + "' is ignored: it must be " + type);
            }
        }
    }
}
