package io.ostraka.replicaset;

import io.ostraka.storage.directory.FolderRefused;
import java.util.List;
import java.util.Locale;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Keeps a restored directory, which has no replica set configuration, from starting as another part of its cluster. */
@NullMarked
public final class RestoredName {
    private static final BsonString ID = new BsonString("restored");

    private RestoredName() {}

    /** Returns the document that a restore stores, given the names of all replica sets in the backup. */
    public static BsonDocument document(String name, List<String> all) {
        return new BsonDocument("_id", ID)
                .append("name", new BsonString(name))
                .append(
                        "others",
                        new BsonArray(all.stream()
                                .filter(other -> !other.equals(name))
                                .map(BsonString::new)
                                .toList()));
    }

    /** Throws {@link FolderRefused} if the member was started with the name of another restored replica set. */
    static void check(ReplicaSet.Parts parts) {
        parts.data()
                .find(ID)
                .filter(stored -> stored.getArray("others").contains(new BsonString(parts.name())))
                .ifPresent(stored -> {
                    throw new FolderRefused(String.format(
                            Locale.ROOT,
                            "The directory %s was restored for replica set %s, not %s. Check --dbpath.",
                            parts.folder(),
                            stored.getString("name").getValue(),
                            parts.name()));
                });
    }
}
