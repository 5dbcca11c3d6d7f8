package io.ostraka.backup.s3;

import io.ostraka.backup.archive.BackupException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The address of an archive in a bucket.
 *
 * @param prefix empty, or ending with a slash
 */
@NullMarked
public record S3Location(String bucket, String prefix, Optional<URI> endpoint) {
    private static final Pattern FORM = Pattern.compile("(?i)s3://([\\w.-]+)((?:/(?!\\.{1,2}(?:/|$))[^/]+)*)/?");

    public static S3Location parse(String url, Optional<String> endpoint) {
        Matcher parts = FORM.matcher(url);
        if (!parts.matches()) {
            throw new BackupException("'" + url + "' is neither a directory nor s3://BUCKET/PREFIX");
        }
        return new S3Location(
                parts.group(1), (parts.group(2) + "/").substring(1), endpoint.map(S3Location::parseEndpoint));
    }

    private static URI parseEndpoint(String text) {
        String problem = "--endpoint must be a URL such as https://HOST:PORT, without credentials";
        try {
            URI uri = new URI(text);
            if (!text.matches("https?://[^@?#]+") || uri.getHost() == null) {
                throw new BackupException(problem);
            }
            return uri;
        } catch (URISyntaxException e) {
            throw new BackupException(problem, e);
        }
    }

    String url(String object) {
        return "s3://" + bucket + "/" + prefix + object;
    }
}
