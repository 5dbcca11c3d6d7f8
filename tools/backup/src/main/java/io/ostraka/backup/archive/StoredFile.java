package io.ostraka.backup.archive;

import java.util.UUID;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** A checkpoint file. Backups that contain the same file share one copy. */
@NullMarked
public record StoredFile(String name, UUID id, long size, long crc) {
    static final int BUFFER_BYTES = 128 << 10;

    public StoredFile {
        Manifest.checkFileName(name);
    }

    /** The file's name in the archive. */
    public String storedName() {
        return Archive.FILES + "/" + id + "." + Long.toHexString(crc);
    }

    BsonDocument toBson() {
        return new BsonDocument("name", new BsonString(name))
                .append("id", new BsonString(id.toString()))
                .append("size", new BsonInt64(size))
                .append("crc", new BsonInt64(crc));
    }

    static StoredFile parse(BsonValue value) {
        BsonDocument file = value.asDocument();
        return new StoredFile(
                file.getString("name").getValue(),
                UUID.fromString(file.getString("id").getValue()),
                file.getNumber("size").longValue(),
                file.getNumber("crc").longValue());
    }
}
