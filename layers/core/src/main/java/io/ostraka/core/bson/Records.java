package io.ostraka.core.bson;

import org.bson.BsonDocument;
import org.bson.BsonDocumentReader;
import org.bson.BsonDocumentWriter;
import org.bson.codecs.DecoderContext;
import org.bson.codecs.EncoderContext;
import org.bson.codecs.configuration.CodecRegistries;
import org.bson.codecs.configuration.CodecRegistry;
import org.bson.codecs.record.RecordCodecProvider;
import org.bson.conversions.Bson;
import org.jspecify.annotations.NullMarked;

/** Converts public Java records to documents and back. A null component is omitted, and an unknown field is ignored. */
@NullMarked
public final class Records {
    private static final CodecRegistry CODECS =
            CodecRegistries.fromProviders(new RecordCodecProvider(), Bson.DEFAULT_CODEC_REGISTRY);

    private Records() {}

    public static <T extends Record> BsonDocument encode(T value) {
        @SuppressWarnings("unchecked") // A record class is final.
        Class<T> type = (Class<T>) value.getClass();
        BsonDocument document = new BsonDocument();
        CODECS.get(type)
                .encode(
                        new BsonDocumentWriter(document),
                        value,
                        EncoderContext.builder().build());
        return document;
    }

    public static <T extends Record> T decode(Class<T> type, BsonDocument document) {
        return CODECS.get(type)
                .decode(
                        new BsonDocumentReader(document),
                        DecoderContext.builder().build());
    }
}
