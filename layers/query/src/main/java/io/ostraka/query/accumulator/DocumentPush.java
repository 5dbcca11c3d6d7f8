package io.ostraka.query.accumulator;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** A {@code $push} of whole documents. They stay encoded, which takes a fraction of the heap of decoded ones. */
@NullMarked
public final class DocumentPush extends RetainingAccumulator {
    private final List<RawDocument> documents = new ArrayList<>();

    public DocumentPush() {
        super("$push");
    }

    public void add(RawDocument document) {
        documents.add(document.compact());
        size.addEncoded(document);
    }

    @Override
    public void add(BsonValue value) {
        add(RawDocument.of(value.asDocument()));
    }

    /** Appends {@link #result} as a field, without decoding it. */
    public void putResult(RawBuilder builder, String name) {
        builder.openArray(name);
        for (int i = 0; i < documents.size(); i++) {
            builder.put(Integer.toString(i), documents.get(i));
        }
        builder.close();
    }

    /** Appends {@link #partial} as a field, without decoding it. */
    public void putPartial(RawBuilder builder, String name) {
        putResult(builder.openDocument(name), "v");
        builder.close();
    }

    @Override
    public BsonValue result() {
        return new BsonArray(documents.stream().map(RawDocument::toBson).toList());
    }

    @Override
    public BsonDocument partial() {
        return new BsonDocument("v", result());
    }

    @Override
    public void combine(BsonDocument partial) {
        partial.getArray("v").forEach(this::add);
    }
}
