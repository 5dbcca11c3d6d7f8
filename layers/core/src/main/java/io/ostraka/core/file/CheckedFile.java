package io.ostraka.core.file;

import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/** Small texts whose damage is found when they are read: the last line is the checksum of those before, CRC32C in hexadecimal. */
public final class CheckedFile {
    private CheckedFile() {}

    /**
     * Replaces a file at once, as {@link Durable#replace}.
     *
     * @param text one line or several; no line break at its end
     */
    public static void replace(Path file, String text) throws IOException {
        Durable.replace(file, encode(text));
    }

    /** Appends the checksum line. */
    public static String encode(String text) {
        return text + "\n" + checksum(text) + "\n";
    }

    /** The text of a file that was written here; empty if it is damaged. */
    public static Optional<String> read(Path file) throws IOException {
        String all;
        try {
            all = Files.readString(file, StandardCharsets.UTF_8);
        } catch (CharacterCodingException damaged) {
            return Optional.empty();
        }
        return decode(all);
    }

    /** Removes the checksum line, or returns empty if it does not match. */
    public static Optional<String> decode(String all) {
        int end = all.lastIndexOf('\n', all.length() - 2);
        boolean whole = end >= 0 && all.substring(end + 1).equals(checksum(all.substring(0, end)) + "\n");
        return whole ? Optional.of(all.substring(0, end)) : Optional.empty();
    }

    private static String checksum(String text) {
        CRC32C checksum = new CRC32C();
        checksum.update(text.getBytes(StandardCharsets.UTF_8));
        return Long.toHexString(checksum.getValue());
    }
}
