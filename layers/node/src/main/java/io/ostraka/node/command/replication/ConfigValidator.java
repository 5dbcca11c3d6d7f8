package io.ostraka.node.command.replication;

import static io.ostraka.core.error.ErrorCode.INVALID_REPLICA_SET_CONFIG;

import io.ostraka.node.set.SetConfig;
import io.ostraka.wire.transport.HostAddresses;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.bson.BsonDocument;
import org.bson.BsonNumber;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Checks the addresses and field types of a client's replica set configuration. A stored one loads without these checks. */
@NullMarked
final class ConfigValidator {
    private ConfigValidator() {}

    /** Returns the configuration, or throws InvalidReplicaSetConfig. */
    static SetConfig parse(BsonDocument document) {
        SetConfig config = SetConfig.given(document);
        checkDocuments(document, "settings");
        checkBooleans(document, "configsvr", "writeConcernMajorityJournalDefault");
        for (BsonValue member : document.getArray("members")) {
            checkDocuments(member.asDocument(), "tags", "horizons");
            checkBooleans(member.asDocument(), "arbiterOnly", "hidden");
        }
        for (SetConfig.Member member : config.members()) {
            checkAddress(member.host());
            member.horizons().keySet().forEach(horizon -> checkAddress(member.hostIn(horizon)));
        }
        BsonDocument settings = config.settings();
        checkDocuments(settings, "getLastErrorDefaults");
        checkBooleans(settings, "chainingAllowed");
        checkType(
                settings,
                "a number",
                BsonNumber.class::isInstance,
                "catchUpTimeoutMillis",
                "catchUpTakeoverDelayMillis");
        if (!(settings.get("getLastErrorModes", new BsonDocument()) instanceof BsonDocument modes)
                || !modes.values().stream().allMatch(ConfigValidator::isTagMode)) {
            throw INVALID_REPLICA_SET_CONFIG.because(
                    "settings.getLastErrorModes must give each mode positive tag counts, as in {twoSites: {site: 2}}");
        }
        return config;
    }

    /** Describes the settings that have no effect, and the horizons that no client can select. */
    static List<String> warnings(SetConfig config) {
        List<String> warnings = new ArrayList<>(config.warnings());
        for (SetConfig.Member member : config.members()) {
            for (String horizon : member.horizons().keySet()) {
                String name = HostAddresses.host(member.hostIn(horizon));
                if (name.matches("[\\d.]+|\\[.*") || !member.horizonOf(name).equals(horizon)) {
                    warnings.add(
                            "Horizon '" + horizon + "' of " + member.host()
                                    + " needs a DNS name of its own: clients select it by TLS server name, not by IP address or port");
                }
            }
        }
        return warnings;
    }

    /** One address that a driver cannot parse makes it reject every member's {@code hello}. */
    private static void checkAddress(String address) {
        if (!HostAddresses.isWellFormed(address)) {
            throw INVALID_REPLICA_SET_CONFIG.because(
                    "Invalid member address '%s'. Expected host:port or [IPv6]:port, with a port of 1 to 65535.",
                    address);
        }
    }

    private static boolean isTagMode(BsonValue mode) {
        return mode instanceof BsonDocument counts
                && counts.values().stream()
                        .allMatch(count -> count instanceof BsonNumber number && number.doubleValue() >= 1);
    }

    private static void checkDocuments(BsonDocument parent, String... fields) {
        checkType(parent, "a document", BsonValue::isDocument, fields);
    }

    private static void checkBooleans(BsonDocument parent, String... fields) {
        checkType(parent, "a boolean", value -> value.isBoolean() || value instanceof BsonNumber, fields);
    }

    private static void checkType(BsonDocument parent, String type, Predicate<BsonValue> matches, String... fields) {
        for (String field : fields) {
            BsonValue value = parent.get(field);
            if (value != null && !value.isNull() && !matches.test(value)) {
                throw INVALID_REPLICA_SET_CONFIG.because("'%s' must be %s in a replica set configuration", field, type);
            }
        }
    }
}
