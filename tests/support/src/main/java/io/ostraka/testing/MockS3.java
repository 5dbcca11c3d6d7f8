package io.ostraka.testing;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * One versioned bucket in memory, on loopback. Listings have one page, and a multipart upload is not stored. While it is open,
 * the AWS SDK of this JVM has dummy credentials.
 */
@NullMarked
public final class MockS3 implements AutoCloseable {
    /** The system properties that keep the SDK from looking for credentials or a region elsewhere. */
    public static final Map<String, String> SDK_PROPERTIES = Map.of(
            "aws.accessKeyId", "test",
            "aws.secretAccessKey", "test",
            "aws.region", "us-east-1",
            "aws.disableEc2Metadata", "true",
            "aws.configFile", "absent",
            "aws.sharedCredentialsFile", "absent");

    public static final String URL = "s3://bucket";
    private static final Pattern KEY = Pattern.compile("<Key>(.*?)</Key>");

    /** A request. The key is empty if it concerns the bucket. */
    public record Request(String method, String key, Map<String, String> query, int bytes) {
        public boolean is(String wantedMethod, String keyRegex) {
            return method.equals(wantedMethod) && key.matches(keyRegex);
        }
    }

    /** A status, and a body in XML. */
    public record Reply(int status, String body) {
        public static Optional<Reply> error(int status, String code) {
            return Optional.of(new Reply(status, "<Error><Code>" + code + "</Code><Message>mock</Message></Error>"));
        }
    }

    /** Sees each request first. It may block, and may reply in place of the bucket. */
    public interface Interceptor {
        Optional<Reply> intercept(Request request) throws InterruptedException;
    }

    private record Stored(ByteBuffer body, String tag, String storageClass, boolean readable) {}

    private final NavigableMap<String, Stored> objects = new ConcurrentSkipListMap<>();
    private final AtomicLong versions = new AtomicLong();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HttpServer server;
    private volatile Interceptor interceptor = _ -> Optional.empty();
    private String delayedKey = "";
    private CompletableFuture<Runnable> delayed = CompletableFuture.completedFuture(() -> {});

    public MockS3() throws IOException {
        SDK_PROPERTIES.forEach(System::setProperty);
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 256);
        server.createContext("/", this::serve);
        server.setExecutor(threads);
        server.start();
    }

    public String endpoint() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    public void intercept(Interceptor next) {
        interceptor = next;
    }

    /** Answers the next PUT of a matching key with a gateway timeout. The result lets that request reach the bucket. */
    public synchronized Future<Runnable> delayNextPut(String keyRegex) {
        delayedKey = keyRegex;
        delayed = new CompletableFuture<>();
        return delayed;
    }

    public NavigableSet<String> keys() {
        return new TreeSet<>(objects.keySet());
    }

    public void put(String key, byte[] body) {
        objects.put(key, new Stored(ByteBuffer.wrap(body), "\"" + versions.incrementAndGet() + "\"", "STANDARD", true));
    }

    /** Moves an object to another storage class, as a lifecycle rule does. */
    public void transition(String key, String storageClass, boolean readable) {
        objects.computeIfPresent(key, (_, old) -> new Stored(old.body(), old.tag(), storageClass, readable));
    }

    public String storageClass(String key) {
        return Optional.ofNullable(objects.get(key)).orElseThrow().storageClass();
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            Map<String, String> query = new HashMap<>();
            Pattern.compile("([^&=]+)=?([^&]*)")
                    .matcher(Optional.ofNullable(exchange.getRequestURI().getRawQuery())
                            .orElse(""))
                    .results()
                    .forEach(
                            pair -> query.put(pair.group(1), URLDecoder.decode(pair.group(2), StandardCharsets.UTF_8)));
            byte[] body = exchange.getRequestBody().readAllBytes();
            String key = exchange.getRequestURI().getPath().replaceFirst("/[^/]*/?", "");
            Request request = new Request(exchange.getRequestMethod(), key, query, body.length);
            Optional<Reply> reply = interceptor.intercept(request).or(() -> apply(request, body, exchange));
            Stored found = objects.get(key);
            if (reply.isEmpty() && found == null) {
                reply = Reply.error(404, "NoSuchKey");
            } else if (reply.isEmpty() && found != null) {
                exchange.getResponseHeaders().add("ETag", found.tag());
                if (found.readable() || request.method().equals("HEAD")) {
                    send(exchange, 200, found.body().array());
                    return;
                }
                reply = Reply.error(403, "InvalidObjectState");
            }
            send(
                    exchange,
                    reply.orElseThrow().status(),
                    reply.orElseThrow().body().getBytes(StandardCharsets.UTF_8));
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private static void send(HttpExchange exchange, int status, byte[] body) throws IOException {
        boolean empty = body.length == 0 || exchange.getRequestMethod().equals("HEAD");
        exchange.sendResponseHeaders(status, empty ? -1 : body.length);
        if (!empty) {
            exchange.getResponseBody().write(body);
        }
    }

    /** Returns no reply for the read of an object. */
    private synchronized Optional<Reply> apply(Request request, byte[] body, HttpExchange exchange) {
        if (request.query().containsKey("uploads") || request.query().containsKey("uploadId")) {
            return Optional.of(new Reply(200, "<Result><UploadId>1</UploadId></Result>"));
        }
        if (request.is("PUT", delayedKey) && delayed.complete(() -> apply(request, body, exchange))) {
            return Reply.error(504, "GatewayTimeout");
        }
        return switch (request.method()) {
            case "PUT" -> {
                Stored old = objects.get(request.key());
                String expected = exchange.getRequestHeaders().getFirst("If-Match");
                if (old == null
                        ? expected != null
                        : exchange.getRequestHeaders().containsKey("If-None-Match")
                                || (expected != null && !expected.equals(old.tag()))) {
                    yield Reply.error(412, "PreconditionFailed");
                }
                put(request.key(), body);
                exchange.getResponseHeaders().add("x-amz-version-id", versions.toString());
                yield Optional.of(new Reply(200, ""));
            }
            case "DELETE" -> {
                objects.remove(request.key());
                yield Optional.of(new Reply(204, ""));
            }
            case "POST" -> {
                KEY.matcher(new String(body, StandardCharsets.UTF_8))
                        .results()
                        .forEach(match -> objects.remove(match.group(1)));
                yield Optional.of(new Reply(200, "<DeleteResult/>"));
            }
            default -> request.key().isEmpty() ? Optional.of(list(request.query())) : Optional.empty();
        };
    }

    private Reply list(Map<String, String> query) {
        String prefix = query.getOrDefault("prefix", "");
        StringBuilder xml = new StringBuilder("<ListBucketResult><IsTruncated>false</IsTruncated>");
        TreeSet<String> directories = new TreeSet<>();
        objects.subMap(prefix, prefix + Character.MAX_VALUE).forEach((key, object) -> {
            int slash = query.containsKey("delimiter") ? key.indexOf('/', prefix.length()) : -1;
            if (slash >= 0) {
                directories.add(key.substring(0, slash + 1));
            } else {
                xml.append(
                        "<Contents><Key>" + key + "</Key><Size>" + object.body().capacity() + "</Size><StorageClass>"
                                + object.storageClass() + "</StorageClass></Contents>");
            }
        });
        directories.forEach(name -> xml.append("<CommonPrefixes><Prefix>" + name + "</Prefix></CommonPrefixes>"));
        return new Reply(200, xml + "</ListBucketResult>");
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
        SDK_PROPERTIES.keySet().forEach(System::clearProperty);
    }
}
