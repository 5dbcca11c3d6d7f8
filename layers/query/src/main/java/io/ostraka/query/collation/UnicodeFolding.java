package io.ostraka.query.collation;

import com.ibm.icu.lang.UCharacter;
import com.ibm.icu.lang.UProperty;
import com.ibm.icu.text.Normalizer2;
import org.jspecify.annotations.NullMarked;

/** Removes differences of case and diacritics in any script, one character at a time. Text index keys depend on it. */
@NullMarked
public final class UnicodeFolding {
    private UnicodeFolding() {}

    /** Unifies the lowercase forms of a letter, such as the two of sigma. */
    public static String foldCase(String lowercase) {
        if (isAscii(lowercase)) {
            return lowercase;
        }
        StringBuilder folded = new StringBuilder(lowercase.length());
        lowercase.codePoints().forEach(point -> folded.appendCodePoint(UCharacter.foldCase(point, true)));
        return folded.toString();
    }

    /** Removes the diacritics of a text, unless it has nothing else. */
    public static String removeDiacritics(String text) {
        if (isAscii(text)) {
            return text;
        }
        StringBuilder plain = new StringBuilder(text.length());
        text.codePoints().filter(point -> !isDiacritic(point)).forEach(point -> {
            String parts = Normalizer2.getNFDInstance().getDecomposition(point);
            if (parts == null || parts.codePoints().noneMatch(UnicodeFolding::isDiacritic)) {
                plain.appendCodePoint(point);
            } else {
                parts.codePoints().filter(part -> !isDiacritic(part)).forEach(plain::appendCodePoint);
            }
        });
        return plain.isEmpty() ? text : plain.toString();
    }

    private static boolean isDiacritic(int point) {
        return UCharacter.getCombiningClass(point) != 0 && UCharacter.hasBinaryProperty(point, UProperty.DIACRITIC);
    }

    public static boolean isAscii(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) >= 0x80) {
                return false;
            }
        }
        return true;
    }
}
