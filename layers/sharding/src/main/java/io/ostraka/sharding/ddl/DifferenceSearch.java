package io.ostraka.sharding.ddl;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.sharding.protocol.VerificationRequests;
import io.ostraka.sharding.protocol.VerificationRequests.Digest;
import io.ostraka.sharding.protocol.VerificationRequests.DigestRequest;
import io.ostraka.sharding.protocol.VerificationRequests.PinRequest;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Names the documents in which a resharding's copy differs, by splitting buckets of hashed {@code _id}s until they are small. */
@NullMarked
final class DifferenceSearch {
    private static final int MAX_REPORTED = 10;
    private static final int MAX_BUCKET_DOCUMENTS = 1_000;
    private static final int MAX_BITS = 40;

    private final StepRunner steps;
    private final Effect.FindDifferences request;

    DifferenceSearch(StepRunner steps, Effect.FindDifferences request) {
        this.steps = steps;
        this.request = request;
    }

    /** Returns the operation's error. It must be called inside the critical section, which it ends before scanning. */
    CommandException run() {
        BsonArray differences = new BsonArray();
        String detail;
        try {
            var _ = callAll(new PinRequest(request.plan()).toBson());
            var _ = steps.call(request.unblock().commands());
            StringJoiner names = new StringJoiner("; ");
            for (Digest digest : search()) {
                long extra = digest.copy().documents() - digest.original().documents();
                String problem = extra == 0 ? "different" : extra > 0 ? "unexpected" : "missing";
                BsonDocument id = new BsonDocument("_id", digest.key());
                names.add(id.toJson() + " is " + problem);
                differences.add(id.append("problem", new BsonString(problem)));
            }
            detail = differences.isEmpty()
                    ? "The checksums differ, but a second scan found no difference"
                    : "In the copy, " + names + (differences.size() == MAX_REPORTED ? "; there may be more" : "");
        } catch (CommandException e) {
            detail = "The differing documents could not be listed: " + e.getMessage();
        }
        return ErrorCode.OPERATION_FAILED
                .because(
                        "The %s of '%s' failed verification. %s. The collection is unchanged.",
                        request.plan().purpose().word(), request.plan().namespace(), detail)
                .with(new BsonDocument("differences", differences));
    }

    private List<Digest> search() {
        List<Long> buckets = List.of(0L);
        boolean small = false;
        for (int bits = 0; ; bits += VerificationRequests.BITS_PER_ROUND) {
            Map<BsonValue, Digest> merged = new LinkedHashMap<>();
            callAll(new DigestRequest(request.plan().id(), buckets, bits, small).toBson())
                    .forEach(reply ->
                            Digest.parseAll(reply).forEach(digest -> merged.merge(digest.key(), digest, Digest::plus)));
            List<Digest> differing = merged.values().stream()
                    .filter(digest -> !digest.original().equals(digest.copy()))
                    .limit(MAX_REPORTED)
                    .toList();
            if (small) {
                return differing;
            }
            buckets = differing.stream()
                    .map(digest -> digest.key().asInt64().getValue())
                    .toList();
            small = bits >= MAX_BITS
                    || differing.stream()
                            .allMatch(digest ->
                                    digest.original().plus(digest.copy()).documents() <= MAX_BUCKET_DOCUMENTS);
        }
    }

    private Collection<BsonDocument> callAll(BsonDocument command) {
        return steps.call(Effect.Call.toAll(request.step(), request.shards(), command)
                        .commands())
                .values();
    }
}
