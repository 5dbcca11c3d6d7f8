package io.ostraka.command.request.cluster;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonDouble;
import org.jspecify.annotations.NullMarked;

/** Requests a sample of a member's operations in the last {@code millis}, which are divided into {@code periods}. */
@NullMarked
public record LoadSamplesRequest(long millis, int periods, int maxSamples, int maxBytes) {
    public static final String NAME = "_shardsvrLoadSamples";

    /** An operation that stands for {@code rate} per second in its period. The key is empty if there is no shard key. */
    public record Sample(UUID collection, RawDocument key, int period, double rate) {}

    /** The samples, and whether the member takes any. */
    public record Reply(boolean enabled, List<Sample> samples) {
        public static Reply parse(RawDocument reply) {
            List<Sample> samples = new ArrayList<>();
            for (RawCursor each = Objects.requireNonNull(reply.find("samples"))
                            .document()
                            .cursor();
                    each.next(); ) {
                RawDocument sample = each.document();
                samples.add(new Sample(
                        sample.get("uuid").asBinary().asUuid(),
                        Objects.requireNonNull(sample.find("key")).document().compact(),
                        sample.get("period").asInt32().getValue(),
                        sample.get("rate").asDouble().getValue()));
            }
            return new Reply(reply.get("enabled").asBoolean().getValue(), samples);
        }

        public RawDocument toRaw() {
            RawBuilder reply = new RawBuilder().put("enabled", enabled).openArray("samples");
            int index = 0;
            for (Sample sample : samples) {
                reply.openDocument(Integer.toString(index++))
                        .put("uuid", new BsonBinary(sample.collection()))
                        .put("key", sample.key())
                        .put("period", sample.period())
                        .put("rate", new BsonDouble(sample.rate()))
                        .close();
            }
            return reply.close().build();
        }
    }

    public static LoadSamplesRequest parse(Fields fields) {
        return new LoadSamplesRequest(
                fields.wholeNumber("millis", 0),
                fields.count("periods").orElse(1),
                fields.count("maxSamples").orElse(0),
                fields.count("maxBytes").orElse(0));
    }

    public RawDocument toRaw() {
        return new RawBuilder()
                .put(NAME, 1)
                .put("millis", millis)
                .put("periods", periods)
                .put("maxSamples", maxSamples)
                .put("maxBytes", maxBytes)
                .build();
    }
}
