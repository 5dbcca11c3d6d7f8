package io.ostraka.sharding.protocol;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.sharding.catalog.ReshardPlan;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The commands that compare a resharding's copy with the original; see docs/internals/migrations.md. */
@NullMarked
public final class VerificationRequests {
    /** Each round of the search for differences fixes this many more bits of the hash of {@code _id}. */
    public static final int BITS_PER_ROUND = 10;

    private VerificationRequests() {}

    /** Continues a shard's scan of its parts of the original and the copy. */
    public record VerifyRequest(ReshardPlan plan) {
        public static final String NAME = "_shardsvrReshardVerify";

        public static VerifyRequest parse(Fields fields) {
            return new VerifyRequest(
                    ReshardPlan.of(fields.requiredDocument("plan").toBson()));
        }

        public BsonDocument toBson() {
            return command(NAME, plan);
        }
    }

    /**
     * The state of a shard's scan.
     *
     * @param correction what the stored documents add to "original minus copy" beyond the running checksums
     */
    public record VerifyReply(boolean done, DocumentSum correction) {
        public static VerifyReply parse(BsonDocument reply) {
            return new VerifyReply(reply.getBoolean("done").getValue(), DocumentSum.in(reply));
        }

        public BsonDocument toBson() {
            return correction.putInto(new BsonDocument("done", BsonBoolean.valueOf(done)));
        }
    }

    /** Retains the snapshot of the critical section for {@link DigestRequest}. */
    public record PinRequest(ReshardPlan plan) {
        public static final String NAME = "_shardsvrReshardPin";

        public static PinRequest parse(Fields fields) {
            return new PinRequest(ReshardPlan.of(fields.requiredDocument("plan").toBson()));
        }

        public BsonDocument toBson() {
            return command(NAME, plan);
        }
    }

    /**
     * Summarizes the documents in some buckets. A document's bucket is the lowest {@code bits} of the hash of its {@code _id}.
     *
     * @param byId whether to return a digest for each {@code _id}, instead of each bucket of the next round
     */
    public record DigestRequest(UUID plan, List<Long> buckets, int bits, boolean byId) {
        public static final String NAME = "_shardsvrReshardDigest";

        public static DigestRequest parse(Fields fields) {
            return new DigestRequest(
                    fields.own().asBinary().asUuid(),
                    fields.array("buckets").stream()
                            .map(bucket -> bucket.asInt64().getValue())
                            .toList(),
                    (int) fields.wholeNumber("bits", 0),
                    fields.bool("byId", false));
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonBinary(plan))
                    .append(
                            "buckets",
                            new BsonArray(buckets.stream().map(BsonInt64::new).toList()))
                    .append("bits", new BsonInt32(bits))
                    .append("byId", BsonBoolean.valueOf(byId));
        }
    }

    /** The checksums of the documents of a bucket or an {@code _id}. */
    public record Digest(BsonValue key, DocumentSum original, DocumentSum copy) {
        public static List<Digest> parseAll(BsonDocument reply) {
            return reply.getArray("digests").stream()
                    .map(BsonValue::asDocument)
                    .map(each -> new Digest(
                            Objects.requireNonNull(each.get("key")),
                            DocumentSum.in(each.getDocument("original")),
                            DocumentSum.in(each.getDocument("copy"))))
                    .toList();
        }

        public static BsonDocument toReply(Collection<Digest> digests) {
            return new BsonDocument(
                    "digests",
                    new BsonArray(digests.stream()
                            .map(each -> new BsonDocument("key", each.key)
                                    .append("original", each.original.putInto(new BsonDocument()))
                                    .append("copy", each.copy.putInto(new BsonDocument())))
                            .toList()));
        }

        public Digest plus(Digest other) {
            return new Digest(key, original.plus(other.original), copy.plus(other.copy));
        }
    }

    private static BsonDocument command(String name, ReshardPlan plan) {
        return new BsonDocument(name, new BsonString(plan.namespace().toString())).append("plan", plan.toBson());
    }
}
