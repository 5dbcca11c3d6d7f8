package io.ostraka.acceptance.support;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;

/** Sends GET requests to a test's server. */
public record Http(HttpClient client, String url) implements AutoCloseable {
    public Http(String url) {
        this(HttpClient.newHttpClient(), url);
    }

    /** Headers are given as alternating names and values. */
    public HttpResponse<String> get(String path, String... headers) {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create(url + path)).timeout(Duration.ofMinutes(2));
        return client.sendAsync(
                        (headers.length == 0 ? request : request.headers(headers)).build(),
                        HttpResponse.BodyHandlers.ofString())
                .join();
    }

    public int statusAs(String credentials, String path) {
        return get(
                        path,
                        "Authorization",
                        "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(StandardCharsets.UTF_8)))
                .statusCode();
    }

    @Override
    public void close() {
        client.close();
    }
}
