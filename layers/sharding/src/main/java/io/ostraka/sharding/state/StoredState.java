package io.ostraka.sharding.state;

import io.ostraka.core.error.ErrorCode;
import java.util.Set;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Reads and writes the {@code state} field of a state document. */
@NullMarked
final class StoredState {
    private static final String FIELD = "state";

    private StoredState() {}

    static <S extends Enum<S>> S read(Class<S> type, BsonDocument document) {
        return Enum.valueOf(type, document.getString(FIELD).getValue());
    }

    /** Returns an updated copy. Storing the current state again is always allowed, because steps are retried. */
    static <S extends Enum<S>> BsonDocument transition(BsonDocument document, S next, Function<S, Set<S>> successors) {
        S current = read(next.getDeclaringClass(), document);
        if (!current.equals(next) && !successors.apply(current).contains(next)) {
            throw ErrorCode.INTERNAL_ERROR.because(
                    "Invalid %s transition from %s to %s",
                    next.getDeclaringClass().getSimpleName(), current, next);
        }
        return document.clone().append(FIELD, new BsonString(next.name()));
    }
}
