package io.ostraka.command.request.read;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import org.bson.BsonValue;

/**
 * {@code filemd5}: the MD5 of a GridFS file.
 *
 * <pre>{ filemd5: id, root?: "fs" }  →  { numChunks, md5 }</pre>
 *
 * @param collection where its chunks are
 */
public record FileMd5Request(String database, String collection, BsonValue file) {
    public static FileMd5Request parse(Fields fields) {
        IgnoredOptions.acceptBoolean(fields, "partialOk");
        return new FileMd5Request(fields.database(), fields.string("root").orElse("fs") + ".chunks", fields.own());
    }
}
