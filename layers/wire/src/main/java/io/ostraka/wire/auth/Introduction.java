package io.ostraka.wire.auth;

import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * What a server tells another in the handshake, beyond the key: an address alone does not show whose server answers there,
 * or from what time its data is. A server that says nothing sends an empty document. Thread-safe.
 */
@NullMarked
public interface Introduction {
    Introduction NONE = new Introduction() {};

    /** Returns the replica set of this server, or an empty text. A connecting process learns it before it has authenticated. */
    default String replicaSet() {
        return "";
    }

    /** Describes this server to one of the given replica set. */
    default BsonDocument greet(String otherReplicaSet) {
        return new BsonDocument();
    }

    /** Receives the greeting of an authenticated process that has connected, before its first request, and returns one. */
    default BsonDocument answer(BsonDocument greeting) {
        return new BsonDocument();
    }

    /** Returns why a server that has not introduced itself, and supports data formats up to this one, must be treated as absent.
     * {@code hello} asks it, and returns an empty document if it refuses. */
    default Optional<String> whyTooOld(String address, int maxFormat, Supplier<BsonDocument> hello) {
        return Optional.empty();
    }

    /** Receives the answer of an authenticated server, and returns why that must be treated as absent. */
    default Optional<String> whyAbsent(BsonDocument answer) {
        return Optional.empty();
    }
}
