package io.ostraka.replicaset;

import static io.ostraka.core.error.ErrorCode.IDL_UNKNOWN_FIELD;
import static io.ostraka.core.error.ErrorCode.INVALID_REPLICA_SET_CONFIG;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;

import io.ostraka.core.error.CommandException;
import io.ostraka.replication.raft.RaftTimes;
import io.ostraka.wire.transport.HostAddresses;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.bson.BsonNumber;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.types.ObjectId;

/**
 * A replica set's configuration, as {@code rs.conf()} shows it.
 *
 * @param name of the set
 * @param version rises with every change
 * @param term of the leadership that made the change
 * @param members in the order given
 * @param settings as given; most have no meaning here
 */
public record ReplicaSetConfig(String name, int version, long term, List<Member> members, BsonDocument settings) {
    private static final String ELECTION_TIMEOUT = "electionTimeoutMillis";
    private static final int SHOWN_ELECTION_TIMEOUT = 10_000;
    /** Confirms that the shown timeout is meant as a constant. It applies to one reconfiguration, and is not stored. */
    private static final String FIX_ELECTION_TIMEOUT = "fixElectionTimeout";

    private static final String SET_ID = "replicaSetId";

    /** As in MongoDB. */
    public static final int MAX_MEMBERS = 50;

    private static final int MAX_VOTERS = 7;

    /**
     * One member.
     *
     * @param id a number of the configuration's own, 0 to 255
     * @param host {@code host:port}
     * @param priority 0 for never primary; of those caught up, the highest leads
     */
    public record Member(
            int id,
            String host,
            double priority,
            boolean votes,
            boolean hidden,
            BsonDocument tags,
            BsonDocument horizons) {
        public Member(int id, String host, double priority, boolean votes, boolean hidden, BsonDocument tags) {
            this(id, host, priority, votes, hidden, tags, new BsonDocument());
        }

        /** Returns the horizon in which this member has a TLS server name, or "" for the default one. */
        public String horizonOf(String serverName) {
            return horizons.keySet().stream()
                    .filter(name -> !hasName(host, serverName) && hasName(hostIn(name), serverName))
                    .findFirst()
                    .orElse("");
        }

        private static boolean hasName(String address, String name) {
            return address.regionMatches(true, 0, name + ":", 0, name.length() + 1);
        }

        public String hostIn(String horizon) {
            return horizons.get(horizon) instanceof BsonString other ? other.getValue() : host;
        }

        /** Whether it may become primary. */
        public boolean isElectable() {
            return priority > 0;
        }

        BsonDocument toBson() {
            BsonDocument shown = new BsonDocument("_id", new BsonInt32(id))
                    .append("host", new BsonString(host))
                    .append("arbiterOnly", BsonBoolean.FALSE)
                    .append("buildIndexes", BsonBoolean.TRUE)
                    .append("hidden", BsonBoolean.valueOf(hidden))
                    .append(
                            "priority",
                            priority == Math.rint(priority) ? new BsonInt32((int) priority) : new BsonDouble(priority))
                    .append("tags", tags)
                    .append("secondaryDelaySecs", new BsonInt64(0))
                    .append("votes", new BsonInt32(votes ? 1 : 0));
            return horizons.isEmpty() ? shown : shown.append("horizons", horizons);
        }
    }

    public ReplicaSetConfig {
        members = List.copyOf(members);
    }

    /** The configuration of a set whose only member is this one. */
    public static ReplicaSetConfig alone(String name, String host, long term) {
        return new ReplicaSetConfig(
                name, 1, term, List.of(new Member(0, host, 1, true, false, new BsonDocument())), new BsonDocument());
    }

    /** The id of a set that nobody has made and that is stored nowhere: made of its only member's, so that it stays. */
    static ObjectId setIdOf(UUID member) {
        return new ObjectId(ByteBuffer.allocate(12)
                .putLong(member.getMostSignificantBits())
                .putInt((int) member.getLeastSignificantBits())
                .flip());
    }

    private static final Set<String> FIELDS = Set.of(
            "_id",
            "version",
            "term",
            "members",
            "settings",
            "configsvr",
            "protocolVersion",
            "writeConcernMajorityJournalDefault");
    private static final Set<String> MEMBER_FIELDS = Set.of(
            "_id",
            "host",
            "arbiterOnly",
            "buildIndexes",
            "hidden",
            "horizons",
            "newlyAdded",
            "priority",
            "secondaryDelaySecs",
            "slaveDelay",
            "tags",
            "votes");
    private static final Set<String> SETTINGS_FIELDS = Set.of(
            "catchUpTakeoverDelayMillis",
            "catchUpTimeoutMillis",
            "chainingAllowed",
            ELECTION_TIMEOUT,
            FIX_ELECTION_TIMEOUT,
            "getLastErrorDefaults",
            "getLastErrorModes",
            "heartbeatIntervalMillis",
            "heartbeatTimeoutSecs",
            SET_ID);

    private static final List<String> POSITIVE_SETTINGS =
            List.of(ELECTION_TIMEOUT, "heartbeatIntervalMillis", "heartbeatTimeoutSecs");

    private static void checkFields(BsonDocument document, String name, Set<String> known) {
        for (String field : document.keySet()) {
            if (!known.contains(field)) {
                throw IDL_UNKNOWN_FIELD.because("BSON field '%s.%s' is an unknown field.", name, field);
            }
        }
    }

    /**
     * Reads one that a client gives. What is checked here alone may stand in configurations that were stored earlier.
     *
     * @throws CommandException as {@link #of}
     */
    public static ReplicaSetConfig given(BsonDocument document) {
        ReplicaSetConfig config = of(document);
        if (number(document, "protocolVersion", 1) != 1) {
            throw invalid("protocolVersion must be 1");
        }
        if (config.settings().get("getLastErrorDefaults") instanceof BsonDocument defaults
                && (!(defaults.get("w", new BsonInt32(1)) instanceof BsonNumber w)
                        || w.doubleValue() != 1
                        || number(defaults, "wtimeout", 0) != 0)) {
            throw invalid(
                    "settings.getLastErrorDefaults can only be { w: 1, wtimeout: 0 }. To change what writes wait for,"
                            + " run db.adminCommand({setDefaultRWConcern: 1, defaultWriteConcern: {...}})");
        }
        if (config.settings().containsKey(FIX_ELECTION_TIMEOUT)
                && !(truth(config.settings(), FIX_ELECTION_TIMEOUT) && config.electionTimeoutMillis() > 0)) {
            throw invalid("settings.fixElectionTimeout can only be true, and needs settings.electionTimeoutMillis");
        }
        for (String field : POSITIVE_SETTINGS) {
            double value = number(config.settings(), field, 1);
            if (!(value > 0)) {
                throw invalid("settings." + field + " must be greater than 0, found " + value);
            }
        }
        return config;
    }

    /** Reads and checks one. @throws CommandException 93 InvalidReplicaSetConfig, 14, 40415 */
    public static ReplicaSetConfig of(BsonDocument document) {
        checkFields(document, "ReplSetConfig", FIELDS);
        String name = string(document, "_id");
        if (name.isEmpty()) {
            throw invalid("_id must be the replica set name");
        }
        double version = number(document, "version", 1);
        if (version < 1 || version > Integer.MAX_VALUE) {
            throw invalid("version must be 1 to 2147483647, found " + version);
        }
        if (!(document.get("members") instanceof BsonArray list) || list.isEmpty()) {
            throw invalid("members must be an array of at least one member");
        }
        List<Member> members = new ArrayList<>();
        for (BsonValue each : list) {
            if (!each.isDocument()) {
                throw TYPE_MISMATCH.because("members must be documents");
            }
            members.add(member(each.asDocument()));
        }
        check(members);
        BsonDocument settings = document.get("settings") instanceof BsonDocument given ? given : new BsonDocument();
        checkFields(settings, "ReplSetConfigSettings", SETTINGS_FIELDS);
        if (settings.containsKey(SET_ID) && !settings.isObjectId(SET_ID)) {
            throw TYPE_MISMATCH.because("'settings.%s' must be an ObjectId", SET_ID);
        }
        return new ReplicaSetConfig(name, (int) version, (long) number(document, "term", 0), members, settings);
    }

    private static Member member(BsonDocument document) {
        checkFields(document, "MemberConfig", MEMBER_FIELDS);
        double id = number(document, "_id", -1);
        if (id < 0 || id > 255 || id != Math.rint(id)) {
            throw invalid("a member's _id must be an integer of 0 to 255");
        }
        String host = host(string(document, "host"));
        if (truth(document, "arbiterOnly")) {
            throw invalid("member " + host + ": arbiters are not supported, as every voter must hold the data it votes"
                    + " for. Add a third member with data, or a hidden one with priority 0.");
        }
        if (document.containsKey("buildIndexes") && !truth(document, "buildIndexes")) {
            throw invalid("member " + host + ": buildIndexes: false is not supported");
        }
        if (number(document, "secondaryDelaySecs", 0) != 0 || number(document, "slaveDelay", 0) != 0) {
            throw invalid("member " + host + ": delayed members are not supported");
        }
        double votes = number(document, "votes", 1);
        if (votes != 0 && votes != 1) {
            throw invalid("member " + host + ": votes must be 0 or 1");
        }
        double priority = number(document, "priority", votes == 0 ? 0 : 1);
        if (!(priority >= 0 && priority <= 1000)) {
            throw invalid("member " + host + ": priority must be 0 to 1000");
        }
        boolean hidden = truth(document, "hidden");
        if (priority > 0 && votes == 0) {
            throw invalid("member " + host + ": priority must be 0 when non-voting (votes:0)");
        }
        if (priority > 0 && hidden) {
            throw invalid("member " + host + ": priority must be 0 when hidden=true");
        }
        BsonDocument tags = document.get("tags") instanceof BsonDocument given ? given : new BsonDocument();
        if (!tags.values().stream().allMatch(BsonValue::isString)) {
            throw invalid("member " + host + ": tags must be strings");
        }
        return new Member((int) id, host, priority, votes == 1, hidden, tags, horizons(document));
    }

    private static BsonDocument horizons(BsonDocument member) {
        BsonDocument horizons = new BsonDocument();
        if (member.get("horizons") instanceof BsonDocument given) {
            for (String name : given.keySet()) {
                if (name.isEmpty()) {
                    throw invalid("a horizon needs a name");
                }
                horizons.put(name, new BsonString(host(string(given, name))));
            }
        }
        return horizons;
    }

    private static void check(List<Member> members) {
        Set<Integer> ids = new HashSet<>();
        Set<String> hosts = new HashSet<>();
        for (Member member : members) {
            if (!ids.add(member.id())) {
                throw invalid("two members have the _id " + member.id());
            }
            if (!hosts.add(member.host())) {
                throw invalid("two members have the host " + member.host());
            }
        }
        if (members.size() > MAX_MEMBERS) {
            throw invalid("a replica set can have at most " + MAX_MEMBERS + " members");
        }
        long voters = members.stream().filter(Member::votes).count();
        if (voters < 1 || voters > MAX_VOTERS) {
            throw invalid("a replica set must have 1 to " + MAX_VOTERS + " voting members, found " + voters);
        }
        if (members.stream().noneMatch(Member::isElectable)) {
            throw invalid("at least one member must be electable, with priority above 0");
        }
    }

    private static String host(String given) {
        int colon = given.lastIndexOf(':');
        if (given.isEmpty() || colon == 0) {
            throw invalid("a member needs a host, as host:port");
        }
        return HostAddresses.withDefaultPort(given);
    }

    private static CommandException invalid(String why) {
        return INVALID_REPLICA_SET_CONFIG.because("%s", why);
    }

    private static String string(BsonDocument document, String field) {
        if (!(document.get(field) instanceof BsonString text)) {
            throw invalid("'" + field + "' must be a string");
        }
        return text.getValue();
    }

    private static double number(BsonDocument document, String field, double otherwise) {
        BsonValue value = document.get(field);
        if (value == null || value instanceof BsonNull) {
            return otherwise;
        }
        if (!(value instanceof BsonNumber number)) {
            throw TYPE_MISMATCH.because("'%s' must be a number", field);
        }
        return number.doubleValue();
    }

    private static boolean truth(BsonDocument document, String field) {
        BsonValue value = document.get(field);
        return value instanceof BsonBoolean flag
                ? flag.getValue()
                : value instanceof BsonNumber number && number.doubleValue() != 0;
    }

    public Optional<Member> member(int id) {
        return members.stream().filter(member -> member.id() == id).findFirst();
    }

    public Optional<Member> member(String host) {
        return members.stream().filter(member -> member.host().equals(host)).findFirst();
    }

    /** What tells this set from others of its name: made with it, never changed. */
    public Optional<ObjectId> setId() {
        return settings.get(SET_ID) instanceof BsonObjectId id ? Optional.of(id.getValue()) : Optional.empty();
    }

    ReplicaSetConfig withSetId(ObjectId id) {
        BsonDocument own = settings.clone();
        own.append(SET_ID, new BsonObjectId(id));
        return new ReplicaSetConfig(name, version, term, members, own);
    }

    /** Returns the configured election timeout, or 0 for the adaptive default. */
    public long electionTimeoutMillis() {
        return settings.get(ELECTION_TIMEOUT) instanceof BsonNumber millis ? Math.max(0, millis.longValue()) : 0;
    }

    /** Treats the value that {@code rs.conf()} shows for the default election timeout as unset. */
    ReplicaSetConfig withoutShownElectionTimeout() {
        if (electionTimeoutMillis() != SHOWN_ELECTION_TIMEOUT || settings.containsKey(FIX_ELECTION_TIMEOUT)) {
            return this;
        }
        BsonDocument own = settings.clone();
        own.remove(ELECTION_TIMEOUT);
        return new ReplicaSetConfig(name, version, term, members, own);
    }

    /** How many voters make a majority. */
    public int majority() {
        return (int) members.stream().filter(Member::votes).count() / 2 + 1;
    }

    public ReplicaSetConfig with(int newVersion, long newTerm) {
        return new ReplicaSetConfig(name, newVersion, newTerm, members, settings);
    }

    public ReplicaSetConfig withMembers(List<Member> others) {
        return new ReplicaSetConfig(name, version, term, others, settings);
    }

    /** Describes the parts that have no effect. */
    public List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        BsonDocument defaults = new ReplicaSetConfig(name, version, term, members, new BsonDocument())
                .toBson()
                .getDocument("settings");
        for (String field : List.of(
                "heartbeatIntervalMillis",
                "heartbeatTimeoutSecs",
                "catchUpTimeoutMillis",
                "catchUpTakeoverDelayMillis")) {
            if (settings.isNumber(field) && number(settings, field, 0) != number(defaults, field, 0)) {
                warnings.add("settings." + field + " has no effect: only electionTimeoutMillis affects failover");
            }
        }
        if (electionTimeoutMillis() > 0 && electionTimeoutMillis() < RaftTimes.DEFAULT.electionMin()) {
            warnings.add("settings.electionTimeoutMillis is raised to " + RaftTimes.DEFAULT.electionMin());
        }
        if (members.stream()
                        .map(member -> member.horizons().keySet())
                        .distinct()
                        .count()
                > 1) {
            warnings.add("The members have different horizons; clients get the host of a member that lacks theirs");
        }
        return warnings;
    }

    /** As {@code rs.conf()} shows it. */
    public BsonDocument toBson() {
        BsonDocument shown = new BsonDocument("chainingAllowed", BsonBoolean.TRUE)
                .append("heartbeatIntervalMillis", new BsonInt32(2000))
                .append("heartbeatTimeoutSecs", new BsonInt32(10))
                .append(ELECTION_TIMEOUT, new BsonInt32(SHOWN_ELECTION_TIMEOUT))
                .append("catchUpTimeoutMillis", new BsonInt32(-1))
                .append("catchUpTakeoverDelayMillis", new BsonInt32(30_000))
                .append("getLastErrorModes", new BsonDocument())
                .append(
                        "getLastErrorDefaults",
                        new BsonDocument("w", new BsonInt32(1)).append("wtimeout", new BsonInt32(0)));
        shown.putAll(settings);
        shown.remove(FIX_ELECTION_TIMEOUT);
        return new BsonDocument("_id", new BsonString(name))
                .append("version", new BsonInt32(version))
                .append("term", new BsonInt64(term))
                .append(
                        "members",
                        new BsonArray(members.stream().map(Member::toBson).toList()))
                .append("protocolVersion", new BsonInt64(1))
                .append("writeConcernMajorityJournalDefault", BsonBoolean.TRUE)
                .append("settings", shown);
    }
}
