package io.ostraka.query.run;

import static io.ostraka.core.error.ErrorCode.FILE_CHUNK_MISSING;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import org.bson.BsonBinary;
import org.bson.BsonValue;

/** What {@code filemd5} makes of the chunks of a GridFS file. */
public final class FileMd5 {
    private FileMd5() {}

    /** The stages that give a file's chunks in their order. */
    public static List<RawDocument> chunks(BsonValue file) {
        return List.of(
                new RawBuilder()
                        .openDocument("$match")
                        .put("files_id", file)
                        .close()
                        .build(),
                new RawBuilder().openDocument("$sort").put("n", 1).close().build());
    }

    /**
     * The reply, {@code {numChunks, md5}}. The stream stays its owner's.
     *
     * @throws io.ostraka.core.error.CommandException 10040 where a chunk is missing
     */
    public static RawDocument of(DocumentStream chunks) {
        MessageDigest md5 = digest();
        int next = 0;
        for (RawDocument chunk = chunks.next(); chunk != null; chunk = chunks.next()) {
            RawCursor number = chunk.find("n");
            if (number == null
                    || !number.isNumber()
                    || number.value().asNumber().intValue() != next) {
                throw FILE_CHUNK_MISSING.because("should have chunk: %d have: %s", next, number);
            }
            if (chunk.get("data") instanceof BsonBinary data) {
                md5.update(data.getData());
            }
            next++;
        }
        return new RawBuilder()
                .put("numChunks", next)
                .put("md5", HexFormat.of().formatHex(md5.digest()))
                .build();
    }

    private static MessageDigest digest() {
        try {
            return MessageDigest.getInstance("MD5");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has MD5", e);
        }
    }
}
