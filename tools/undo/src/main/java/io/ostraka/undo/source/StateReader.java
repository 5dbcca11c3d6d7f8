package io.ostraka.undo.source;

import io.ostraka.core.bson.RawDocument;
import java.util.List;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Reads the state of one time. */
@NullMarked
public interface StateReader {
    /** Returns the collections and views in the scope. */
    List<CollectionInfo> collections();

    /** Returns the UUIDs of all collections and views of a database, by name. */
    BsonDocument uuids(String database);

    /** Whether the collection with a UUID exists, but not in this database. */
    boolean isInOtherDatabase(BsonBinary uuid, String database);

    /** Opens the matching documents. The caller consumes them with {@code forEach}, and closes the stream. */
    Stream<RawDocument> read(String namespace, RawDocument filter);
}
