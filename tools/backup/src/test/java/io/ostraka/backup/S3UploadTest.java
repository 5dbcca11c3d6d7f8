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
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.utils.Md5Utils;

/** The headers of uploads, as a store with Object Lock checks them. */
class S3UploadTest {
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
                            && !headers.containsKey("Expect");
                    objects.put(name, body);
                    accepted.add(name);
                    exchange.sendResponseHeaders(valid ? 200 : 400, -1);
                }
                case "POST" -> reply(exchange, 200, "<Result><UploadId>1</UploadId></Result>");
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
    void everyUploadHasItsChecksum() throws IOException {
        System.setProperty("aws.accessKeyId", "test");
        System.setProperty("aws.secretAccessKey", "test");
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::serve);
        server.start();
        PrintWriter silent = new PrintWriter(Writer.nullWriter());
        S3Location location = S3Location.parse(
                "s3://bucket",
                Optional.of("http://127.0.0.1:" + server.getAddress().getPort()));
        try (S3Store store = new S3Store(location, Duration.ZERO, new Reporter(silent, silent, false));
                var _ = store.lock()) {
            store.write("small", 3, out -> out.write(new byte[3]));
            store.write("large", 20 << 20, out -> out.write(new byte[20 << 20]));
        } finally {
            server.stop(0);
            System.clearProperty("aws.accessKeyId");
            System.clearProperty("aws.secretAccessKey");
        }
        assertThat(accepted).contains("/bucket/small").anyMatch(name -> name.contains("partNumber=2"));
    }
}
