package io.ostraka.acceptance.reference;

import java.util.Locale;
import java.util.Optional;
import org.bson.BsonDocument;

/** Generates one family of cases. Implementations in this package are found automatically. */
interface Family {
    /** The name in reports and in the property {@code reference.family}. */
    default String name() {
        return getClass().getSimpleName().replace("Family", "").toLowerCase(Locale.ROOT);
    }

    /** The family's share of a run, relative to the other families. */
    default int weight() {
        return 100;
    }

    /**
     * Generates a case.
     *
     * @param random is seeded differently for each case
     * @param shared repeats its sequence for a block of cases, so that documents drawn from it are loaded only once
     */
    Case generate(Draw random, Draw shared);

    /** Runs one command and returns the reply to compare. Override to remove unspecified parts or to follow up. */
    default BsonDocument observe(Server server, BsonDocument command) {
        return server.drain(command);
    }

    /** Returns the subject in docs/reference/differences-in-detail.md that explains this difference, if it is intentional. */
    default Optional<String> intentional(Difference difference) {
        return Optional.empty();
    }

    /** A case with the same meaning that avoids a documented optimization of MongoDB, and the subject that documents it. */
    record Equivalent(String subject, Case input) {}

    /** A difference counts as documented if MongoDB's outcome for the equivalent case is exactly Ostraka's. */
    default Optional<Equivalent> equivalent(Case input) {
        return Optional.empty();
    }

    /** Whether the shrinker may change fields of this name. Protects the fields that make a result deterministic. */
    default boolean shrinks(String field) {
        return !field.equals("_id");
    }
}
