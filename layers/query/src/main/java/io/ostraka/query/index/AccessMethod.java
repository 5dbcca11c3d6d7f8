package io.ostraka.query.index;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.text.TextRules;
import java.util.Optional;

/** What the keys of an index are made of, with the options that only such an index has. */
public sealed interface AccessMethod {
    /** Values of fields, or hashes of them. */
    record Ordered() implements AccessMethod {}

    /**
     * The same, for a shard key with defaults: a document without a field has the default's key. It orders documents by where
     * they are placed and answers no query, for its keys do not say what the documents hold.
     *
     * @param defaults by field's name
     */
    record Placement(RawDocument defaults) implements AccessMethod {}

    /**
     * Paths and values.
     *
     * @param projection which fields are meant, as the client wrote it; empty for all but {@code _id}
     */
    record Wildcard(Optional<RawDocument> projection) implements AccessMethod {}

    /** Words. */
    record Text(TextRules rules) implements AccessMethod {
        static final int VERSION = 3;
    }

    /**
     * Cells of a square of the plane.
     *
     * @param bits of each coordinate
     * @param min of each coordinate
     * @param max of each coordinate, itself outside
     */
    record Planar(int bits, double min, double max) implements AccessMethod {
        public static final Planar DEFAULT = new Planar(26, -180, 180);
    }

    /** Cells of the earth's surface. */
    record Sphere(int version) implements AccessMethod {
        static final int VERSION = 3;
    }

    /** Adds the options to the document that {@code listIndexes} shows. */
    default void addTo(RawBuilder document) {
        switch (this) {
            case Ordered _ -> {}
            case Placement(var defaults) -> document.put(AccessMethodParser.KEY_DEFAULTS, defaults);
            case Wildcard(var projection) -> projection.ifPresent(each -> document.put("wildcardProjection", each));
            case Text(var rules) -> {
                document.openDocument("weights");
                rules.weights().forEach(document::put);
                document.close()
                        .put("default_language", rules.language())
                        .put("language_override", rules.override())
                        .put("textIndexVersion", Text.VERSION);
            }
            case Planar _ -> {} // Its options are listed as they were given.

            case Sphere(var version) -> document.put("2dsphereIndexVersion", version);
        }
    }
}
