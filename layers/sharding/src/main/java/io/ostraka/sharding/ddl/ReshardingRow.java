package io.ostraka.sharding.ddl;

import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.protocol.ReshardingReplies.DonateReply;
import java.util.List;
import java.util.function.Function;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;

/** The row of {@code config.reshardingOperations} that tells people of a copy that runs. */
final class ReshardingRow {
    private ReshardingRow() {}

    /**
     * @param state the coordinator's, in the words clients know
     *
     * @param error why it is being ended, as a reply; empty if it is not
     */
    static BsonDocument of(ReshardPlan plan, String state, List<DonateReply> donors, BsonDocument error) {
        BsonDocument row = new BsonDocument("_id", new BsonBinary(plan.id()))
                .append("ns", new BsonString(plan.namespace().toString()))
                .append("ui", new BsonBinary(plan.uuid()))
                .append("tempNs", new BsonString(plan.hidden().toString()))
                .append("reshardingKey", plan.key().pattern())
                .append("provenance", new BsonString(plan.purpose().word()))
                .append("startTime", new BsonDateTime(plan.wallMillis()))
                .append("state", new BsonString(state))
                .append("donorShards", shards(donors, donor -> donor(donor, state)))
                .append("recipientShards", shards(plan.recipients(), shard -> shard(shard.name(), ofRecipient(state))));
        if (!plan.zones().isEmpty()) {
            row.append("zones", new BsonArray(plan.zones()));
        }
        if (!error.isEmpty()) {
            row.append("abortReason", error);
        }
        return row;
    }

    private static <T> BsonArray shards(List<T> all, Function<T, BsonDocument> shown) {
        return new BsonArray(all.stream().map(shown).toList());
    }

    private static BsonDocument shard(String name, String state) {
        return new BsonDocument("id", new BsonString(name))
                .append("mutableState", new BsonDocument("state", new BsonString(state)));
    }

    private static BsonDocument donor(DonateReply reply, String state) {
        BsonDocument donor = shard(reply.donor().shard().name(), ofDonor(state));
        donor.getDocument("mutableState")
                .append("bytesToClone", new BsonInt64(reply.bytes()))
                .append("documentsToClone", new BsonInt64(reply.documents()));
        return donor;
    }

    private static String ofDonor(String state) {
        return switch (state) {
            case "cloning" -> "donating-initial-data";
            case "applying" -> "donating-oplog-entries";
            case "committing" -> "done";
            case "aborting" -> "error";
            default -> state;
        };
    }

    private static String ofRecipient(String state) {
        return switch (state) {
            case "initializing", "preparing-to-donate" -> "awaiting-fetch-timestamp";
            case "blocking-writes" -> "strict-consistency";
            case "committing" -> "done";
            case "aborting" -> "error";
            default -> state;
        };
    }
}
