package io.ostraka.console;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsServer;
import io.ostraka.command.admin.HostProbes;
import io.ostraka.command.admin.MonitoredProcess;
import io.ostraka.command.dispatch.LocalConnection;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves health checks, metrics and, for a router, the web console. */
@NullMarked
public final class HttpEndpoint implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("NETWORK");
    private static final int MAX_CONCURRENT_REQUESTS = 16;

    /** The JDK's server takes its limits only from system properties. Times are in seconds. */
    private static final Map<String, String> SERVER_LIMITS = Map.of(
            "jdk.httpserver.maxConnections",
            "512",
            "sun.net.httpserver.maxReqTime",
            "15",
            "sun.net.httpserver.maxRspTime",
            "180",
            "sun.net.httpserver.maxReqHeaderSize",
            "32768",
            "sun.net.httpserver.nodelay",
            "true");

    private final HttpSettings settings;
    private final Supplier<List<MonitoredProcess>> processes;
    private final HttpServer server;
    private final HttpLogins logins;
    private final Metrics metrics;
    private final SharedResponses polls;
    private final RequestLimit requests = new RequestLimit(MAX_CONCURRENT_REQUESTS);
    private final ExecutorService threads = Executors.newThreadPerTaskExecutor(
            Thread.ofVirtual().name("http-", 0).factory());

    /** Starts serving. The first of the processes logs users in and runs the console's commands. */
    public HttpEndpoint(HttpSettings settings, Supplier<List<MonitoredProcess>> processes, Clock clock)
            throws IOException {
        this.settings = settings;
        this.processes = processes;
        SERVER_LIMITS.forEach(System.getProperties()::putIfAbsent);
        InetSocketAddress address = new InetSocketAddress(InetAddress.getByName(settings.bindIp()), settings.port());
        server = settings.tls().isPresent() ? HttpsServer.create(address, 0) : HttpServer.create(address, 0);
        if (server instanceof HttpsServer secure) {
            secure.setHttpsConfigurator(RotatingTls.configurator(settings.tls().orElseThrow()));
        }
        logins = new HttpLogins(settings, clock);
        polls = new SharedResponses(clock);
        metrics = new Metrics(processes);
        server.setExecutor(threads);
        server.createContext("/", exchange -> {
            try (exchange) {
                respond(exchange).send(exchange);
            }
        });
        server.start();
        LogEvent.log(LOG.atInfo(), 20_000_480, "Serving HTTP at {url}", url());
        if (!address.getAddress().isLoopbackAddress()
                && settings.authorization()
                && settings.tls().isEmpty()) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_481,
                    "The HTTP port is reachable from other machines without {protection}",
                    "TLS, so passwords are sent in clear text");
        }
    }

    public String url() {
        String host = server.getAddress().getAddress().isAnyLocalAddress() ? "localhost" : settings.bindIp();
        return (settings.tls().isPresent() ? "https://" : "http://") + (host.contains(":") ? "[" + host + "]" : host)
                + ":" + server.getAddress().getPort() + "/";
    }

    private Response respond(HttpExchange exchange) {
        List<String> hosts = exchange.getRequestHeaders().getOrDefault("Host", List.of());
        if (hosts.size() != 1 || !settings.acceptsHost(hosts.getFirst())) {
            return Response.text(421, "Unknown host name. Use an IP address, or list the name in --http-hosts.");
        }
        if (!Set.of("GET", "HEAD").contains(exchange.getRequestMethod())) {
            return Response.text(405, "This endpoint is read-only.");
        }
        String path = exchange.getRequestURI().getRawPath();
        String site = exchange.getRequestHeaders().getFirst("Sec-Fetch-Site");
        if (!path.equals("/") && site != null && !Set.of("same-origin", "none").contains(site)) {
            return Response.text(403, "Requests from other sites are rejected.");
        }
        try {
            MonitoredProcess first = processes.get().getFirst();
            return switch (path) {
                case "/health/live" -> Response.text(200, "live");
                case "/health/ready" ->
                    first.health()
                            .whyNotReady()
                            .map(reason -> Response.text(503, reason))
                            .orElseGet(() -> Response.text(200, "ready"));
                case "/health/restartable" -> probeHost(first, HttpEndpoint::restartable);
                case "/health/caught-up" -> probeHost(first, HttpEndpoint::caughtUp);
                default ->
                    logins.asUser(exchange, first.dispatcher(), (user, login) -> serve(exchange, first, user, login));
            };
        } catch (CommandException error) {
            return Response.of(error);
        } catch (RuntimeException bug) {
            LogEvent.log(LOG.atError(), 20_000_482, "The HTTP request for {path} failed", path, bug);
            return Response.text(500, "Internal error. See the server's log.");
        }
    }

    private static Response probeHost(MonitoredProcess process, Function<HostProbes, Response> probe) {
        return process.health()
                .hostProbes()
                .map(probe)
                .orElseGet(() -> Response.text(404, "Only a host of 'ostraka start' has this check."));
    }

    private static Response restartable(HostProbes host) {
        return host.whyNotRestartable()
                .map(obstacle -> Response.text(obstacle.lasting() ? 409 : 503, obstacle.reason()))
                .orElseGet(() -> Response.text(200, "restartable"));
    }

    private static Response caughtUp(HostProbes host) {
        return host.whyNotCaughtUp()
                .map(reason -> Response.text(503, reason))
                .orElseGet(() -> Response.text(200, "caught up"));
    }

    private Response serve(HttpExchange exchange, MonitoredProcess process, LocalConnection user, String login) {
        Supplier<Response> request = () -> requests.run(() -> serve(exchange.getRequestURI(), process, user));
        return SharedResponses.ACCEPTED.equals(exchange.getRequestHeaders().getFirst("Cache-Control"))
                ? polls.get(login + " " + exchange.getRequestURI(), request)
                : request.get();
    }

    private Response serve(URI uri, MonitoredProcess process, LocalConnection user) {
        if (uri.getRawPath().equals("/metrics")) {
            if (settings.authorization()) {
                var _ = user.run("admin", new Document("serverStatus", 1)); // Checks the privilege.
            }
            return new Response(200, "text/plain; version=0.0.4", metrics.scrape());
        }
        return process.isRouter()
                ? ConsoleRoutes.serve(uri, user)
                : Response.text(
                        404, "A member serves /metrics, /health/live and /health/ready. Routers serve the console.");
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
        metrics.close();
    }
}
