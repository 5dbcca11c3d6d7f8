package io.ostraka.security.user;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** A member's {@code admin.system.users} and {@code admin.system.roles}, in MongoDB's schema. */
@NullMarked
public interface UserStore {
    Namespace USERS = new Namespace("admin", "system.users");
    Namespace ROLES = new Namespace("admin", "system.roles");
    Namespace VERSIONS = new Namespace("admin", "system.version");

    /** A snapshot. It returns mutable copies. */
    interface Reader {
        Optional<BsonDocument> get(Namespace collection, BsonValue id);

        List<BsonDocument> all(Namespace collection);
    }

    /** One atomic write. Its reads return the state before it. */
    interface Writer extends Reader {
        void put(Namespace collection, BsonDocument document);

        void delete(Namespace collection, BsonValue id);
    }

    <T> T read(Function<Reader, T> body);

    /** Runs the body with the three collections locked, and replicates its changes unless it throws. */
    <T> T write(Operation operation, Function<Writer, T> body);
}
