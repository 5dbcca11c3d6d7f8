package io.ostraka.command.admin;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import java.util.Map;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonNumber;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * The cluster parameter {@code placement}, which decides where a cluster of hosts runs its members.
 *
 * @param voters the number of voters of each replica set
 * @param preferredLocality the locality for majorities and primaries, or empty for none
 */
@NullMarked
public record HostPlacement(int voters, String preferredLocality) {
    public static final String NAME = "placement";
    public static final int MIN_VOTERS = 3;
    public static final HostPlacement DEFAULT = new HostPlacement(MIN_VOTERS, "");

    private static final int MAX_VOTERS = 5;
    private static final String VOTERS = "voters";
    private static final String PREFERRED_LOCALITY = "preferredLocality";

    /** Returns this placement with the fields of a parameter's value. Throws BadValue if that is invalid. */
    public HostPlacement with(BsonDocument value) {
        if (value.isEmpty()) {
            throw invalid(value);
        }
        int newVoters = voters;
        String newLocality = preferredLocality;
        for (Map.Entry<String, BsonValue> field : value.entrySet()) {
            if (field.getKey().equals(VOTERS) && field.getValue() instanceof BsonNumber number && isVoters(number)) {
                newVoters = number.intValue();
            } else if (field.getKey().equals(PREFERRED_LOCALITY) && field.getValue() instanceof BsonString name) {
                newLocality = name.getValue();
            } else {
                throw invalid(value);
            }
        }
        return new HostPlacement(newVoters, newLocality);
    }

    private static boolean isVoters(BsonNumber number) {
        double value = number.doubleValue();
        return value >= MIN_VOTERS && value <= MAX_VOTERS && value == Math.rint(value);
    }

    private static RuntimeException invalid(BsonDocument value) {
        return BAD_VALUE.because(
                "Invalid value for cluster parameter %s: %s. Expected {%s: N, %s: NAME} or one of these fields, where N is 3, 4 or 5, and NAME is a locality or \"\" for none.",
                NAME, value, VOTERS, PREFERRED_LOCALITY);
    }

    public boolean hasPreferredLocality() {
        return !preferredLocality.isEmpty();
    }

    public boolean prefers(String locality) {
        return hasPreferredLocality() && preferredLocality.equals(locality);
    }

    BsonDocument toBson() {
        return new BsonDocument(VOTERS, new BsonInt32(voters))
                .append(PREFERRED_LOCALITY, new BsonString(preferredLocality));
    }
}
