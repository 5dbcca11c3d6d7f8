import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** {@code java ExtractLicenses.java DIRECTORY JAR...} copies the licence and notice files of each jar to a subdirectory. */
final class ExtractLicenses {
    private static final Pattern NAME =
            Pattern.compile("(^|/)(LICEN[CS]E|NOTICE)(\\.txt|\\.md)?$|/licenses?/.*[^/]$", Pattern.CASE_INSENSITIVE);

    public static void main(String[] arguments) throws IOException {
        for (String jar : List.of(arguments).subList(1, arguments.length)) {
            String name = Path.of(jar).getFileName().toString().replaceFirst("\\.jar$", "");
            extract(jar, Path.of(arguments[0], name).toAbsolutePath().normalize());
        }
    }

    private static void extract(String jar, Path directory) throws IOException {
        try (ZipFile zip = new ZipFile(jar)) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                Path target = directory.resolve(entry.getName()).normalize();
                if (NAME.matcher(entry.getName()).find() && target.startsWith(directory)) {
                    Files.createDirectories(target.getParent());
                    try (InputStream in = zip.getInputStream(entry)) {
                        Files.write(target, in.readAllBytes());
                    }
                }
            }
        }
    }
}
