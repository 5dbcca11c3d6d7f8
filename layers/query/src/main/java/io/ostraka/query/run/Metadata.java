package io.ostraka.query.run;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * What {@code $meta} tells of documents beside what is in them. Where somebody asks for it, it travels in a field of its
 * own at the end of the document, which no client is shown.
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
    RAND_VAL("randVal", false);

    private static final Metadata[] ALL = values();
    private static final Set<Metadata> EVERY = EnumSet.allOf(Metadata.class);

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
        return this == TEXT_SCORE || this == GEO_NEAR_DISTANCE;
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

    /** Whether a document's field is one of these. */
    public static boolean isField(RawCursor field) {
        return field.nameLength() > 0 && field.array()[field.nameOffset()] == '$' && isField(field.name());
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

    /** A document that tells it. */
    public RawDocument with(RawDocument document, double value) {
        return beside(document, 32).put(field, value).build();
    }

    /** A document that tells it. */
    public RawDocument with(RawDocument document, long value) {
        return beside(document, 32).put(field, value).build();
    }

    /** A document that tells it. */
    public RawDocument with(RawDocument document, RawDocument value) {
        return beside(document, value.size() + 32).put(field, value).build();
    }

    /** A document that tells it, in the place of what it told before. */
    public RawDocument withArray(RawDocument document, RawDocument array) {
        RawDocument before = document.find(field) == null ? document : without(document, Set.of(this));
        return beside(before, array.size() + 32).putArray(field, array).build();
    }

    private static RawBuilder beside(RawDocument document, int more) {
        return new RawBuilder(document.size() + more).elements(document);
    }

    private static boolean tells(RawDocument document) {
        RawCursor field = document.cursor();
        while (field.next()) {
            if (isField(field)) {
                return true;
            }
        }
        return false;
    }

    /** A document that tells nothing. */
    public static RawDocument without(RawDocument document) {
        return tells(document) ? without(document, EVERY) : document;
    }

    private static RawDocument without(RawDocument document, Set<Metadata> what) {
        RawBuilder shown = new RawBuilder(document.size());
        RawCursor field = document.cursor();
        while (field.next()) {
            if (!isField(field)
                    || !what.contains(
                            of(new BsonString(field.name().substring(1))).orElseThrow())) {
                shown.element(field);
            }
        }
        return shown.build();
    }
}
