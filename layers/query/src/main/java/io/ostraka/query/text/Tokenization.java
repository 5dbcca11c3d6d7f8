package io.ostraka.query.text;

import org.jspecify.annotations.NullMarked;

/** How a text index derives words from strings. An index keeps the rules of the data format in which it was created. */
@NullMarked
public enum Tokenization {
    /** Folds case and diacritics only in the Latin script. */
    LATIN,
    /** Folds every script, and {@code $**} also covers arrays within arrays. */
    UNICODE,
    /** Also ends a word at an apostrophe, except in English. */
    APOSTROPHES;

    public boolean foldsUnicode() {
        return this != LATIN;
    }

    boolean splitsAtApostrophes(Language language) {
        return this == APOSTROPHES && language != Language.ENGLISH;
    }
}
