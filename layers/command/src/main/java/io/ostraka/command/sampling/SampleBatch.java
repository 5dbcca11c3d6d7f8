package io.ostraka.command.sampling;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import java.util.List;
import org.bson.BsonBinary;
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

    public static SampleBatch parse(Fields fields) {
        return new SampleBatch(
                fields.ownString(),
                fields.requiredValue("uuid").asBinary(),
                fields.wholeNumber("sender", 0),
                fields.wholeNumber("seen", 1),
                fields.requiredDocuments("samples"));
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
