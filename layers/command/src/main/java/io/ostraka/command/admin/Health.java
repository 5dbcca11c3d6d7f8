package io.ostraka.command.admin;

import io.ostraka.core.log.Advisory;
import io.ostraka.wire.tls.Expiry;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The problems of one process. The readiness probe, the metrics and the console all report these. Thread-safe. */
@NullMarked
public final class Health {
    /** {@code code} is a stable name for alerts, and {@code message} gives the cause and the remedy. */
    public record Problem(String code, String message, boolean blocksReadiness) {
        /** The readiness probe shows the message without a login, so it must not name hosts or data. */
        public static Problem notReady(String code, String message) {
            return new Problem(code, message, true);
        }

        public static Problem warning(String code, String message) {
            return new Problem(code, message, false);
        }
    }

    /** The field with the {@link Cause}s by problem code. Only users with the {@code inprog} action may see it. */
    public static final String CAUSES = "causes";

    /**
     * The clients or queries behind a problem, and how to end it.
     *
     * @param command for mongosh
     * @param revert undoes the command; empty if nothing can
     * @param subject further fields, which name the collections or queries that the cause concerns
     */
    public record Cause(String title, String detail, String command, String revert, BsonDocument subject) {
        /** The field that lists the affected collections. A cause without it can affect all. */
        public static final String NAMESPACES = "namespaces";

        /** The field that lists the hashes of the responsible query shapes. */
        public static final String SHAPES = "queryShapeHashes";

        public Cause(String title, String detail, String command, String revert) {
            this(title, detail, command, revert, new BsonDocument());
        }

        public Cause on(List<String> namespaces) {
            return with(
                    NAMESPACES,
                    new BsonArray(namespaces.stream().map(BsonString::new).toList()));
        }

        public Cause ofShapes(List<String> hashes) {
            return with(
                    SHAPES, new BsonArray(hashes.stream().map(BsonString::new).toList()));
        }

        public Cause with(String field, BsonValue value) {
            return new Cause(title, detail, command, revert, subject.clone().append(field, value));
        }

        BsonDocument toBson() {
            BsonDocument cause = new BsonDocument("title", new BsonString(title))
                    .append("detail", new BsonString(detail))
                    .append("command", new BsonString(command));
            cause.putAll(subject);
            return revert.isEmpty() ? cause : cause.append("revert", new BsonString(revert));
        }
    }

    /** Finds the causes of a problem that clients create. It must be thread-safe, and must not wait. */
    public interface Diagnosis {
        /** The problem that exists while there are causes. Its message names no client or query. */
        Problem problem();

        List<Cause> causes();
    }

    private final List<Diagnosis> diagnoses = new CopyOnWriteArrayList<>();
    private final List<Supplier<Optional<Problem>>> checks = new CopyOnWriteArrayList<>();
    private volatile Supplier<Optional<Expiry>> certificateExpiry = Optional::empty;

    private volatile Optional<HostProbes> hostProbes = Optional.empty();

    public void setHostProbes(HostProbes probes) {
        hostProbes = Optional.of(probes);
    }

    /** Only the router of a host has these checks. */
    public Optional<HostProbes> hostProbes() {
        return hostProbes;
    }

    /** Adds a check, which must not contact other processes. */
    public void add(Supplier<Optional<Problem>> check) {
        checks.add(check);
    }

    public void addDiagnosis(Diagnosis diagnosis) {
        diagnoses.add(diagnosis);
    }

    public void setCertificateExpiry(Supplier<Expiry> expiry) {
        certificateExpiry = () -> Optional.of(expiry.get());
    }

    public List<Problem> problems() {
        return checks.stream().flatMap(check -> check.get().stream()).toList();
    }

    /** Returns why the process is not ready, or empty if it is. */
    public Optional<String> whyNotReady() {
        return problems().stream()
                .filter(Problem::blocksReadiness)
                .map(Problem::message)
                .findFirst();
    }

    /** Returns {@code serverStatus.health}. */
    public BsonDocument toBson() {
        List<Problem> problems = problems();
        BsonDocument messages = new BsonDocument();
        problems.forEach(problem -> messages.put(problem.code(), new BsonString(problem.message())));
        BsonDocument section = new BsonDocument(
                        "ready", BsonBoolean.valueOf(problems.stream().noneMatch(Problem::blocksReadiness)))
                .append("problems", messages);
        BsonDocument causes = new BsonDocument();
        for (Diagnosis diagnosis : diagnoses) {
            List<BsonDocument> found = Advisory.DIAGNOSIS.get(diagnosis::causes, List.<Cause>of()).stream()
                    .map(Cause::toBson)
                    .toList();
            if (!found.isEmpty()) {
                messages.put(
                        diagnosis.problem().code(),
                        new BsonString(diagnosis.problem().message()));
                causes.put(diagnosis.problem().code(), new BsonArray(found));
            }
        }
        if (!causes.isEmpty()) {
            section.put(CAUSES, causes);
        }
        certificateExpiry
                .get()
                .ifPresent(expiry -> section.append(
                                "certificateExpiresAt",
                                new BsonDateTime(expiry.time().toEpochMilli()))
                        .append("firstToExpire", new BsonString(expiry.subject())));
        return section;
    }
}
