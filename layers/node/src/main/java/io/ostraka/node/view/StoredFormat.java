package io.ostraka.node.view;

import io.ostraka.core.format.DataFormat;
import io.ostraka.core.key.HashVersion;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.text.Tokenization;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** The document in which a replica set records its data format version. */
@NullMarked
public final class StoredFormat {
    public static final BsonString ID = new BsonString("format");

    private StoredFormat() {}

    public static int read(Snapshots snapshots) {
        return Lookup.setDocument(snapshots, ID)
                .map(stored -> stored.getInt32("version").getValue())
                .orElse(DataFormat.FIRST);
    }

    public static BsonDocument document(int version) {
        return new BsonDocument("_id", ID).append("version", new BsonInt32(version));
    }

    /**
     * Assigns a new index the newest hash function and tokenization. A collection keeps its hash function. A unique
     * index keeps the first tokenization, so that its documents do not become duplicates in a migration or restore.
     */
    public static IndexDefinition assignKeyRules(CollectionEntry collection, IndexDefinition index) {
        return index.assignHash(collection.hashVersion().orElse(HashVersion.V2))
                .withTokenization(
                        index.uniqueness() == IndexDefinition.Uniqueness.NONE
                                ? Tokenization.APOSTROPHES
                                : Tokenization.LATIN);
    }
}
