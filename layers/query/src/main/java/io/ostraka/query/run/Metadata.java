package io.ostraka.query.run;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * A value that {@code $meta} reads. It is attached to the document as {@link RawDocument#metadata}, and becomes a trailing
 * field only on the way from a shard to the router that requested it, or out of a {@code $unionWith}.
 */
public enum Metadata {
    /** How well the words match; the greatest first. */
    TEXT_SCORE("textScore", true),
    /** How far away it is; the nearest first. */
    GEO_NEAR_DISTANCE("geoNearDistance", false),
    /** The key of the index entry by which it was found, as a document; nothing where no index was used. */
    INDEX_KEY("indexKey", false),
    /** The number of its record on its member. */
    RECORD_ID("recordId", false),
    /** The values it was sorted by, as an array. */
    SORT_KEY("sortKey", false),
    /** The lot it had when a sample was drawn, from 0 to 1; the least have won. */
    RAND_VAL("randVal", false),
    SEARCH_SCORE("searchScore", true),
    VECTOR_SEARCH_SCORE("vectorSearchScore", true),
    SEARCH_HIGHLIGHTS("searchHighlights", false),
    SEARCH_SEQUENCE_TOKEN("searchSequenceToken", false),
    /** The score of a search stage or of a fusion. */
    SCORE("score", true),
    /** How a fusion computed its score. */
    SCORE_DETAILS("scoreDetails", false);

    private static final Metadata[] ALL = values();

    private final String word;
    private final String field;
    private final boolean descending;

    Metadata(String word, boolean descending) {
        this.word = word;
        this.descending = descending;
        field = "$" + word;
    }

    /** As clients write it behind {@code $meta}. */
    public String word() {
        return word;
    }

    /** The same for people: {@code text score}. */
    public String inWords() {
        return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }

    /** The field it travels in. */
    public String field() {
        return field;
    }

    /** Whether documents can be sorted by it. */
    public boolean isOrder() {
        return descending || this == GEO_NEAR_DISTANCE;
    }

    /** Whether a stage of the pipeline tells it, and not who finds the documents. */
    public boolean isOfStages() {
        return this == SORT_KEY || this == RAND_VAL;
    }

    /** Whether a sort by it begins with the greatest. */
    public boolean isDescending() {
        return descending;
    }

    public static Optional<Metadata> of(BsonValue word) {
        for (Metadata each : ALL) {
            if (word instanceof BsonString text && text.getValue().equals(each.word)) {
                return Optional.of(each);
            }
        }
        return Optional.empty();
    }

    /** Whether a field's name is one of these. */
    public static boolean isField(String name) {
        for (Metadata each : ALL) {
            if (name.equals(each.field)) {
                return true;
            }
        }
        return false;
    }

    /** All that some part of a command asks for. */
    public static Set<Metadata> named(BsonValue value) {
        Set<Metadata> found = EnumSet.noneOf(Metadata.class);
        collect(value, found);
        return found;
    }

    /** A projection that keeps all, and tells more. */
    public static RawDocument telling(Set<Metadata> metadata) {
        RawBuilder told = new RawBuilder();
        metadata.forEach(
                each -> told.openDocument(each.field).put("$meta", each.word).close());
        return told.build();
    }

    private static void collect(BsonValue value, Set<Metadata> found) {
        if (value instanceof BsonDocument document) {
            document.forEach((name, inner) -> {
                if (name.equals("$meta")) {
                    of(inner).ifPresent(found::add);
                } else {
                    collect(inner, found);
                }
            });
        } else if (value.isArray()) {
            value.asArray().forEach(each -> collect(each, found));
        }
    }

    public RawDocument with(RawDocument document, double value) {
        return document.withMetadata(others(document).put(field, value).build());
    }

    public RawDocument with(RawDocument document, long value) {
        return document.withMetadata(others(document).put(field, value).build());
    }

    public RawDocument with(RawDocument document, RawDocument value) {
        return document.withMetadata(others(document).put(field, value).build());
    }

    public RawDocument with(RawDocument document, String value) {
        return document.withMetadata(others(document).put(field, value).build());
    }

    public RawDocument withArray(RawDocument document, RawDocument array) {
        return document.withMetadata(others(document).putArray(field, array).build());
    }

    private RawBuilder others(RawDocument document) {
        RawBuilder others = new RawBuilder(document.metadata().size() + 32);
        for (RawCursor value = document.metadata().cursor(); value.next(); ) {
            if (!value.nameEquals(field)) {
                others.element(value);
            }
        }
        return others;
    }

    public static RawDocument without(RawDocument document) {
        return document.withMetadata(RawDocument.EMPTY);
    }

    /** Appends a document's metadata to its fields, for a router. */
    public static RawDocument encode(RawDocument document) {
        return new RawBuilder(document.sizeWithMetadata())
                .elements(document)
                .elements(document.metadata())
                .build();
    }

    /** Appends only the metadata that the receiver will decode. */
    public static RawDocument encode(RawDocument document, Set<Metadata> requested) {
        RawBuilder encoded = new RawBuilder(document.sizeWithMetadata()).elements(document);
        for (Metadata each : requested) {
            if (document.metadata().find(each.field) instanceof RawCursor value) {
                encoded.element(value);
            }
        }
        return encoded.build();
    }

    /** Reverses {@link #encode}. Of two fields with one name, the first is the user's. */
    public static RawDocument decode(RawDocument encoded, Set<Metadata> requested) {
        if (requested.isEmpty()) {
            return encoded;
        }
        Map<Metadata, Integer> offsets = new EnumMap<>(Metadata.class);
        for (RawCursor value = encoded.cursor(); value.next(); ) {
            for (Metadata each : requested) {
                if (value.nameEquals(each.field)) {
                    offsets.put(each, value.elementOffset());
                }
            }
        }
        RawBuilder document = new RawBuilder(encoded.size());
        RawBuilder metadata = new RawBuilder(32).elements(encoded.metadata());
        for (RawCursor value = encoded.cursor(); value.next(); ) {
            (offsets.containsValue(value.elementOffset()) ? metadata : document).element(value);
        }
        return document.build().withMetadata(metadata.build());
    }
}
