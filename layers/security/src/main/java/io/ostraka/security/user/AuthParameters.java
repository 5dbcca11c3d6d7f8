package io.ostraka.security.user;

import io.ostraka.command.admin.Parameters.Parameter;
import io.ostraka.core.error.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.bson.BsonArray;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The server parameters of authentication. Thread-safe. */
@NullMarked
public final class AuthParameters {
    public static final String X509 = "MONGODB-X509";
    static final BsonInt32 SCHEMA_VERSION = new BsonInt32(5);
    private static final List<String> SUPPORTED = List.of(X509, "SCRAM-SHA-1", "SCRAM-SHA-256");

    private final Map<Scram, Integer> iterations = new ConcurrentHashMap<>();
    private volatile List<String> mechanisms = SUPPORTED;
    private volatile boolean localhostException;
    private volatile long failureDelayMillis = 100;
    private volatile long userCacheSeconds = 2;

    private final Predicate<String> memberSubjects;
    private final boolean onHost;

    /**
     * Creates the default parameters.
     *
     * @param memberSubjects the test for certificate subjects that authenticate as cluster members
     * @param onHost whether the server belongs to a host, whose new members are open to connections before they have users
     */
    public AuthParameters(Predicate<String> memberSubjects, boolean onHost) {
        this.onHost = onHost;
        localhostException = !onHost;
        this.memberSubjects = memberSubjects;
    }

    boolean isMemberSubject(String name) {
        return memberSubjects.test(name);
    }

    public boolean isEnabled(String mechanism) {
        return mechanisms.contains(mechanism);
    }

    public boolean localhostException() {
        return localhostException;
    }

    public long failureDelayMillis() {
        return failureDelayMillis;
    }

    /** Returns how long a user change made through another process can go unnoticed. */
    public long userCacheMillis() {
        return userCacheSeconds * 1_000;
    }

    int iterations(Scram scram) {
        return iterations.getOrDefault(scram, scram.defaultIterations());
    }

    public List<Parameter> all() {
        return List.of(
                Parameter.fixed("authSchemaVersion", SCHEMA_VERSION),
                Parameter.flag("enableLocalhostAuthBypass", !onHost, this::setLocalhostException),
                Parameter.number(
                        "authFailedDelayMs", failureDelayMillis, 0, 5_000, value -> failureDelayMillis = value),
                Parameter.number(
                        "userCacheInvalidationIntervalSecs",
                        userCacheSeconds,
                        1,
                        86_400,
                        value -> userCacheSeconds = value),
                iterationCount("scramIterationCount", Scram.SHA_1),
                iterationCount("scramSHA256IterationCount", Scram.SHA_256),
                new Parameter(
                        "authenticationMechanisms",
                        () -> new BsonArray(
                                mechanisms.stream().map(BsonString::new).toList()),
                        this::setMechanisms));
    }

    private void setLocalhostException(boolean enabled) {
        if (enabled && onHost) {
            throw ErrorCode.BAD_VALUE.because(
                    "enableLocalhostAuthBypass cannot be enabled on a host. 'ostraka init' creates the first user.");
        }
        localhostException = enabled;
    }

    private Parameter iterationCount(String name, Scram scram) {
        return Parameter.number(
                name, scram.defaultIterations(), 5_000, 10_000_000, value -> iterations.put(scram, (int) value));
    }

    private BsonValue setMechanisms(BsonValue value) {
        List<String> names = switch (value) {
            case BsonString text -> List.of(text.getValue().split(" *, *", -1));
            case BsonArray array
            when array.stream().allMatch(BsonValue::isString) ->
                array.stream().map(name -> name.asString().getValue()).toList();
            default -> List.of();
        };
        if (names.isEmpty() || !SUPPORTED.containsAll(names)) {
            throw ErrorCode.BAD_VALUE.because(
                    "authenticationMechanisms must be a comma-separated list of %s", SUPPORTED);
        }
        mechanisms = names;
        return value;
    }
}
