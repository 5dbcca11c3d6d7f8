package io.ostraka.command.request.cluster;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import org.jspecify.annotations.NullMarked;

/** Internal commands that routers send to shards in support of writes. */
@NullMarked
public final class ShardWriteRequests {
    private ShardWriteRequests() {}

    /** Creates the temporary collection of {@code $out} with the options and indexes of its target. */
    public record CreateLikeRequest(Namespace namespace, Namespace like) {
        public static final String NAME = "_shardsvrCreateLike";

        public static CreateLikeRequest parse(Fields fields) {
            return new CreateLikeRequest(
                    Namespace.parse(fields.ownString()), Namespace.parse(fields.requiredString("like")));
        }

        public RawBuilder toBuilder() {
            return new RawBuilder().put(NAME, namespace.toString()).put("like", like.toString());
        }
    }

    /** Checks whether any of {@code count} consecutive statements of a retryable write has run on a shard. */
    public record HasRunRequest(RawDocument lsid, long number, int statement, int count) {
        public static final String NAME = "_shardsvrHasRun";

        public static HasRunRequest parse(Fields fields) {
            return new HasRunRequest(
                    fields.requiredDocument(NAME),
                    fields.wholeNumber("number", 0),
                    (int) fields.wholeNumber("statement", 0),
                    fields.count("count").orElse(1));
        }

        public RawDocument toRaw() {
            RawBuilder command =
                    new RawBuilder().put(NAME, lsid).put("number", number).put("statement", statement);
            return (count == 1 ? command : command.put("count", count)).build();
        }
    }
}
