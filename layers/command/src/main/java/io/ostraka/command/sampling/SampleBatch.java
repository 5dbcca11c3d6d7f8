package io.ostraka.command.sampling;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.LogRedaction;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import java.util.List;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * One process's samples of one collection from about a second, on their way to the primary that stores them.
 *
 * @param seen the number of queries that the samples were drawn from
 * @param samples documents with {@code cmdName} and {@code cmd}, in random order
 */
@NullMarked
public record SampleBatch(String namespace, BsonBinary uuid, long sender, long seen, List<RawDocument> samples) {
    public static final String COMMAND = "_ostrakaStoreQuerySamples";
    public static final String DROPPED = "collectionDropped";

    /** The field that marks a sample without values. */
    public static final String REDACTED = "redacted";

    public static SampleBatch parse(Fields fields) {
        return new SampleBatch(
                fields.ownString(),
                fields.requiredValue("uuid").asBinary(),
                fields.wholeNumber("sender", 0),
                fields.wholeNumber("seen", 1),
                fields.requiredDocuments("samples"));
    }

    /** Returns the batch without the values of its queries, which are replaced as in the log. */
    public SampleBatch redacted() {
        return new SampleBatch(
                namespace,
                uuid,
                sender,
                seen,
                samples.stream().map(SampleBatch::redact).toList());
    }

    private static RawDocument redact(RawDocument sample) {
        BsonDocument stored = sample.toBson();
        BsonDocument command = stored.getDocument("cmd");
        BsonDocument redacted = LogRedaction.command(command, false);
        if (command.get("join") instanceof BsonDocument join) {
            redacted.put("join", LogRedaction.command(join, false));
        }
        return RawDocument.of(stored.append("cmd", redacted).append(REDACTED, BsonBoolean.TRUE));
    }

    /** Returns the command that stores the samples, or stops the sampling if the collection no longer exists. */
    public RawDocument toCommand(boolean collectionDropped) {
        RawBuilder command = new RawBuilder()
                .put(COMMAND, namespace)
                .put("uuid", uuid)
                .put("sender", sender)
                .put("seen", seen)
                .put(DROPPED, collectionDropped)
                .openArray("samples");
        for (int i = 0; i < samples.size(); i++) {
            command.put(Integer.toString(i), samples.get(i));
        }
        return command.close().build();
    }
}
