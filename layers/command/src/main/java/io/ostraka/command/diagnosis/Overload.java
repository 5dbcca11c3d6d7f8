package io.ostraka.command.diagnosis;

import io.ostraka.command.admin.Health;
import io.ostraka.command.admin.QuerySettings;
import io.ostraka.command.dispatch.OperationDescription;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.MessageJson;
import io.ostraka.core.log.Advisory;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.OperationStats;
import io.ostraka.core.operation.Operations;
import io.ostraka.core.operation.Tenant;
import io.ostraka.core.operation.Waits;
import io.ostraka.core.operation.Workload;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Samples the queue for the cores, and reports the application that keeps it long, with its most frequent shapes. Writes count only if
 * they scan a collection, because a bulk load is meant to keep the cores busy. Thread-safe.
 */
@NullMarked
public final class Overload implements Health.Diagnosis {
    private static final int SAMPLES = 10;

    /** The queue must be long in this many of the samples, and in one of the last {@link #RECENT_SAMPLES}. */
    private static final int LONG_SAMPLES = 5;

    private static final int RECENT_SAMPLES = 3;
    private static final int MAX_SHAPES = 5;
    private static final int MAX_SHAPE_LENGTH = 400;

    /** An application whose requests fill the queue, and its most frequent shapes. */
    private record Sample(String application, List<Shape> shapes) {}

    /**
     * @param waiting the requests of this shape in the queue
     * @param ofApplication those of all the application's shapes
     */
    private record Shape(
            Workload workload, Requests requests, int waiting, int ofApplication, int queue, boolean abandons) {}

    /** What the requests of one shape have in common. */
    private record Requests(
            Client client,
            String namespace,
            String command,
            String shape,
            Optional<String> hash,
            Optional<String> filterHash,
            String plan,
            Optional<BsonValue> tenant) {
        static Requests of(Operation operation, Optional<Tenant> tenant) {
            RawDocument request = operation
                    .examined()
                    .cursor()
                    .map(OperationStats.Cursor::originatingCommand)
                    .orElse(operation.request());
            return new Requests(
                    operation.client(),
                    OperationDescription.namespace(operation),
                    Objects.requireNonNullElse(request.firstName(), operation.command()),
                    operation
                            .examined()
                            .shape()
                            .map(shape -> shape.text(MAX_SHAPE_LENGTH))
                            .orElse(""),
                    operation.examined().shapeHash(),
                    OperationDescription.unreportedShapeHash(operation),
                    operation.examined().plan(),
                    tenant.map(Tenant::value));
        }
    }

    private final Operations operations;
    private final ProcessPlace place;
    private final int longQueue = 2 * Runtime.getRuntime().availableProcessors();

    /** Newest first. A sample is empty if the queue was short. */
    private final Deque<Optional<Sample>> samples = new ArrayDeque<>();

    public Overload(Operations operations, ProcessPlace place) {
        this.operations = operations;
        this.place = place;
    }

    /** Must be called once a second. */
    public void sample() {
        List<Operation> queue =
                operations.all().stream().filter(Overload::counts).toList();
        Optional<Sample> sample = queue.size() < longQueue
                ? Optional.empty()
                : Advisory.DIAGNOSIS.get(() -> largest(queue), Optional.empty());
        synchronized (this) {
            samples.addFirst(sample);
            if (samples.size() > SAMPLES) {
                samples.removeLast();
            }
        }
    }

    private static boolean counts(Operation operation) {
        return operation.waits().isWaitingFor(Waits.Kind.CORE)
                && (CrudSpecs.isQuery(operation.command())
                        || operation.command().equals("getMore")
                        || operation.examined().plan().equals("COLLSCAN"));
    }

    private Optional<Sample> largest(List<Operation> queue) {
        List<Operation> application =
                largestGroup(queue, operation -> Workload.of(operation).application());
        if (application.size() < longQueue) {
            return Optional.empty();
        }
        Map<Workload, List<Operation>> byShape = application.stream()
                .collect(Collectors.groupingBy(
                        operation -> Workload.of(operation).withoutTenant(), LinkedHashMap::new, Collectors.toList()));
        int largest = byShape.values().stream().mapToInt(List::size).max().orElseThrow();
        // A rare shape of the same application is a victim.
        List<Shape> shapes = byShape.entrySet().stream()
                .filter(shape -> 2 * shape.getValue().size() > largest)
                .sorted(Comparator.comparingInt(shape -> -shape.getValue().size()))
                .limit(MAX_SHAPES)
                .map(shape -> shape(shape.getKey(), shape.getValue(), application.size(), queue.size()))
                .toList();
        return Optional.of(new Sample(shapes.getFirst().workload().application(), shapes));
    }

    /** Blames a tenant that has more than three quarters of a shape's requests. */
    private static Shape shape(Workload workload, List<Operation> all, int ofApplication, int queue) {
        List<Operation> ofTenant =
                largestGroup(all, operation -> operation.examined().tenant());
        Optional<Tenant> tenant =
                ofTenant.getFirst().examined().tenant().filter(_ -> 4 * ofTenant.size() > 3 * all.size());
        List<Operation> blamed = tenant.isPresent() ? ofTenant : all;
        return new Shape(
                workload,
                Requests.of(Collections.min(blamed, Comparator.comparingLong(Operation::startedNanos)), tenant),
                blamed.size(),
                ofApplication,
                queue,
                blamed.stream().map(Workload::of).distinct().anyMatch(Workload::isAbandoningRequests));
    }

    private static <T> List<T> largestGroup(List<T> all, Function<T, Object> key) {
        return Collections.max(
                all.stream()
                        .collect(Collectors.groupingBy(key, LinkedHashMap::new, Collectors.toList()))
                        .values(),
                Comparator.comparingInt(List::size));
    }

    @Override
    public Health.Problem problem() {
        return Health.Problem.warning(
                "overload",
                "Requests are queuing for the cores behind one workload. See health.causes and docs/runbooks/overload.md.");
    }

    @Override
    public synchronized List<Health.Cause> causes() {
        List<Sample> congested = samples.stream().flatMap(Optional::stream).toList();
        if (congested.size() < LONG_SAMPLES
                || samples.stream().limit(RECENT_SAMPLES).allMatch(Optional::isEmpty)) {
            return List.of();
        }
        List<Sample> top = largestGroup(congested, Sample::application);
        List<Workload> abandoning = top.stream()
                .flatMap(sample -> sample.shapes().stream())
                .filter(Shape::abandons)
                .map(Shape::workload)
                .toList();
        return top.getFirst().shapes().stream()
                .map(shape -> withSubject(
                        describe(shape, Collections.frequency(abandoning, shape.workload()) > 1), shape.requests()))
                .toList();
    }

    private static Health.Cause withSubject(Health.Cause cause, Requests requests) {
        Health.Cause located = cause.on(List.of(requests.namespace()))
                .ofShapes(requests.hash().or(requests::filterHash).stream().toList());
        return requests.tenant()
                .map(tenant -> located.with(QuerySettings.TENANT, tenant))
                .orElse(located);
    }

    private Health.Cause describe(Shape sample, boolean abandons) {
        Requests requests = sample.requests();
        String application = requests.tenant()
                        .map(tenant -> "tenant " + MessageJson.ofValue(tenant) + " in ")
                        .orElse("")
                + ShellText.application(requests.client());
        boolean ofTenant = requests.tenant().isPresent();
        String title = (abandons ? "A retry storm of " : "Queries of ") + application
                + (abandons ? " overloads" : " overload") + " the cores";
        String facts = sample.waiting() + " of its " + requests.command() + " requests on "
                + ShellText.quote(requests.namespace()) + " are waiting for a core. The application has "
                + sample.ofApplication() + " of the " + sample.queue() + " requests in that queue. One came from "
                + requests.client().originalAddress() + "."
                + (requests.shape().isEmpty() ? "" : " Their shape is " + requests.shape() + ".")
                + (requests.plan().isEmpty() ? "" : " Their plan is " + requests.plan() + ".")
                + (abandons
                        ? " They are timing out or losing their clients, and more keep arriving. The application should retry less, and with a backoff."
                        : "");
        // A shard applies no query settings to its direct clients.
        Optional<String> hash = requests.hash()
                .filter(_ ->
                        requests.client().ofCluster() || place.shard().get().isEmpty());
        if (hash.isEmpty()) {
            return new Health.Cause(
                    title,
                    facts + " The command interrupts only this " + (ofTenant ? "tenant's" : "application's and user's")
                            + " running requests of this shape. What they have written stays. The application must also stop sending them.",
                    kill(requests),
                    "");
        }
        return new Health.Cause(
                title,
                facts + " The command rejects this shape with QueryRejectedBySettings for "
                        + (ofTenant ? "this tenant in " : "")
                        + "every client with this application name and user, and interrupts their running queries of it. What an interrupted $merge has written stays. Other "
                        + (ofTenant ? "tenants, " : "") + "clients and shapes are not affected.",
                place.onDeployment(setting(hash.get(), QuerySettings.REJECT_FROM, requests)) + "\n" + kill(requests),
                place.onDeployment(setting(hash.get(), QuerySettings.ACCEPT_FROM, requests)));
    }

    private static String setting(String hash, String name, Requests requests) {
        Client client = requests.client();
        return ShellText.adminCommand(QuerySettings.command(
                hash, name, QuerySettings.client(client.appName().orElse(""), client.userName(), requests.tenant())));
    }

    private String kill(Requests requests) {
        Client client = requests.client();
        BsonDocument filter = requests.hash()
                .map(hash -> new BsonDocument("queryShapeHash", new BsonString(hash)))
                .orElseGet(() -> new BsonDocument("ns", new BsonString(requests.namespace()))
                        .append("command." + requests.command(), new BsonDocument("$exists", BsonBoolean.TRUE))
                        .append(
                                "planSummary",
                                requests.plan().isEmpty() ? BsonNull.VALUE : new BsonString(requests.plan())));
        requests.filterHash()
                .ifPresent(hash -> filter.append(OperationDescription.FILTER_SHAPE_HASH, new BsonString(hash)));
        filter.append(
                "appName", client.appName().<BsonValue>map(BsonString::new).orElse(BsonNull.VALUE));
        client.user().effective().ifPresent(user -> filter.append("effectiveUsers", user.toBson()));
        requests.tenant().ifPresent(tenant -> filter.append("tenant", tenant));
        boolean throughRouter = place.reachedByRouters().isPresent();
        String command = ShellText.currentOp(throughRouter ? "" : ", localOps: true", filter)
                + ".forEach(op => db.killOp(op.opid))";
        return throughRouter ? place.onDeployment(command) : place.onThisProcess(command);
    }
}
