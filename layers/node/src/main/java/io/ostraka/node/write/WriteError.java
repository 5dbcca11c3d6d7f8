package io.ostraka.node.write;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.RetainedErrors;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;

/**
 * One entry of {@code writeErrors}. It is kept encoded, because a batch can have 100,000.
 *
 * @param index the statement's position in the request
 * @param fields {@code {code, …, errmsg}}, with {@code keyPattern} and {@code keyValue} for a duplicate key
 */
public record WriteError(int index, RawDocument fields, List<String> labels) {
    public WriteError(int index, CommandException error) {
        this(index, encode(error), error.labels());
    }

    private static RawDocument encode(CommandException error) {
        BsonDocument fields = new BsonDocument("code", new BsonInt32(error.number()));
        fields.putAll(error.extra());
        return RetainedErrors.encode(fields.append("errmsg", new BsonString(String.valueOf(error.getMessage()))));
    }

    public WriteError withIndex(int position) {
        return new WriteError(position, fields, labels);
    }

    public CommandException error() {
        CommandException error = CommandException.fromReply(fields.toBson());
        for (String label : labels) {
            error = error.labelled(label);
        }
        return error;
    }

    public RawDocument toDocument() {
        return new RawBuilder().put("index", index).elements(fields).build();
    }

    /** Fails a batch from an index on. An ordered batch reports only its first error. */
    public static List<WriteError> ofRemaining(int first, int size, boolean ordered, CommandException error) {
        return IntStream.range(first, ordered ? first + 1 : size)
                .mapToObj(index -> new WriteError(index, error))
                .toList();
    }
}
