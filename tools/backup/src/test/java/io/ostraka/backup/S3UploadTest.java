package io.ostraka.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.backup.s3.S3Location;
import io.ostraka.backup.s3.S3Store;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.utils.Md5Utils;

/** Uploads with a web identity, to a store that checks their headers as one with Object Lock does. */
class S3UploadTest {
    private static final String CREDENTIALS = """
            <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
            <AccessKeyId>temporary</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
            <SessionToken>session</SessionToken><Expiration>2200-01-01T00:00:00Z</Expiration>
            </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>""";

    private final Map<String, byte[]> objects = new ConcurrentHashMap<>();
    private final List<String> accepted = new CopyOnWriteArrayList<>();

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            String name = exchange.getRequestURI().toString();
            byte[] body = exchange.getRequestBody().readAllBytes();
            exchange.getResponseHeaders().add("ETag", "\"tag\"");
            switch (exchange.getRequestMethod()) {
                case "PUT" -> {
                    var headers = exchange.getRequestHeaders();
                    boolean valid = Md5Utils.md5AsBase64(body).equals(headers.getFirst("Content-MD5"))
                            && !headers.containsKey("Expect")
                            && headers.getFirst("Authorization").contains("Credential=temporary/");
                    objects.put(name, body);
                    accepted.add(name);
                    exchange.sendResponseHeaders(valid ? 200 : 400, -1);
                }
                case "POST" -> {
                    boolean login = new String(body, StandardCharsets.UTF_8).contains("WebIdentityToken=the-token");
                    reply(exchange, 200, login ? CREDENTIALS : "<Result><UploadId>1</UploadId></Result>");
                }
                case "GET" -> {
                    if (objects.containsKey(name)) {
                        reply(exchange, 200, new String(objects.get(name), StandardCharsets.UTF_8));
                    } else if (name.contains("?")) {
                        reply(exchange, 200, "<Result><IsTruncated>false</IsTruncated></Result>");
                    } else {
                        reply(exchange, 404, "<Error><Code>NoSuchKey</Code></Error>");
                    }
                }
                default -> exchange.sendResponseHeaders(204, -1);
            }
        }
    }

    private static void reply(HttpExchange exchange, int status, String text) throws IOException {
        byte[] body = text.getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
        exchange.getResponseBody().write(body);
    }

    @Test
    void everyUploadHasItsChecksumAndTheRolesCredentials(@TempDir Path directory) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::serve);
        server.start();
        PrintWriter silent = new PrintWriter(Writer.nullWriter());
        String endpoint = "http://127.0.0.1:" + server.getAddress().getPort();
        Map<String, String> properties = Map.of(
                "aws.webIdentityTokenFile",
                        Files.writeString(directory.resolve("token"), "the-token")
                                .toString(),
                "aws.roleArn", "arn:aws:iam::1:role/backup",
                "aws.endpointUrlSts", endpoint,
                "aws.region", "us-east-1",
                "aws.disableEc2Metadata", "true");
        properties.forEach(System::setProperty);
        S3Location location = S3Location.parse("s3://bucket", Optional.of(endpoint));
        try (S3Store store = new S3Store(location, Duration.ZERO, new Reporter(silent, silent, false));
                var _ = store.lock()) {
            store.write("small", 3, out -> out.write(new byte[3]));
            store.write("large", 20 << 20, out -> out.write(new byte[20 << 20]));
        } finally {
            server.stop(0);
            properties.keySet().forEach(System::clearProperty);
        }
        assertThat(accepted).contains("/bucket/small").anyMatch(name -> name.contains("partNumber=2"));
    }
}
