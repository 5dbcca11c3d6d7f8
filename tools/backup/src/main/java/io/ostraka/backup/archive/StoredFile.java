package io.ostraka.backup.archive;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A checkpoint file. Backups that contain the same file share one copy. */
@NullMarked
public record StoredFile(String name, UUID id, long size, long crc) {
    public StoredFile {
        Manifest.checkFileName(name);
    }

    /** The file's name in the archive. */
    public String storedName() {
        return id + "." + Long.toHexString(crc);
    }

    public static long checksum(Path file) throws IOException {
        return copy(file, null);
    }

    /** Returns the checksum of a file, which is also written to {@code out} if that is given. */
    public static long copy(Path file, @Nullable FileChannel out) throws IOException {
        CRC32C crc = new CRC32C();
        try (FileChannel in = FileChannel.open(file);
                Arena arena = Arena.ofConfined()) {
            ByteBuffer buffer = arena.allocate(256 << 10).asByteBuffer();
            while (in.read(buffer.clear()) >= 0) {
                crc.update(buffer.flip());
                buffer.rewind();
                while (out != null && buffer.hasRemaining()) {
                    out.write(buffer);
                }
            }
        }
        return crc.getValue();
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
