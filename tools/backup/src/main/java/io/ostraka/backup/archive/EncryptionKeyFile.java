package io.ostraka.backup.archive;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import org.jspecify.annotations.NullMarked;

/** Reads a key of 32 bytes in base64. Whitespace and the encodings of Windows editors and shells do not change the key. */
@NullMarked
final class EncryptionKeyFile {
    private static final int MAX_FILE_BYTES = 4096;

    private EncryptionKeyFile() {}

    static byte[] read(Path file) {
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) {
            bytes = in.readNBytes(MAX_FILE_BYTES);
        } catch (IOException e) {
            throw new BackupException("Cannot read the encryption key file " + file + ": " + e, e);
        }
        boolean utf16 = bytes.length > 0 && Byte.toUnsignedInt(bytes[0]) >= 0xFE;
        String text = new String(bytes, utf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8)
                .replaceAll("[\\h\\v\\uFEFF]", "");
        if (!text.matches("[A-Za-z0-9+/]{43}=?")) {
            throw new BackupException("The encryption key file " + file
                    + " must contain only 32 bytes in base64, as 'openssl rand -base64 32' prints them.");
        }
        return Base64.getDecoder().decode(text);
    }
}
