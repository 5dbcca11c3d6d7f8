package io.ostraka.core.log;

import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Removes the users' values from an error message that is kept: in the log, or in the config servers' history. Erasure does not reach
 * those places, and others can read them. Only the client that caused an error gets it whole.
 */
@NullMarked
public final class QuotedValues {
    private static final String DUPLICATE_KEY = "dup key: ";

    /**
     * Messages quote values as documents, which start with a space or a quotation mark, unlike a suggested command. A value can hold
     * any character and be truncated, so the quotation is taken to end at the last closing brace, or else with the message.
     */
    private static final Pattern DOCUMENTS = Pattern.compile("(?s)\\{[ \"](.*}|.*)");

    private QuotedValues() {}

    /** Removes only the key of a duplicate key error. */
    static String removeDuplicateKey(String text) {
        int start = text.indexOf(DUPLICATE_KEY);
        return start < 0 ? text : text.substring(0, start) + DUPLICATE_KEY + "###";
    }

    public static String remove(String message) {
        return DOCUMENTS.matcher(removeDuplicateKey(message)).replaceFirst("###");
    }
}
