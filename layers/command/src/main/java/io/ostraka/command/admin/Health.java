package io.ostraka.command.admin;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonString;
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

    private final List<Supplier<Optional<Problem>>> checks = new CopyOnWriteArrayList<>();
    private volatile Supplier<Optional<Instant>> certificateExpiry = Optional::empty;

    /** Adds a check, which must not contact other processes. */
    public void add(Supplier<Optional<Problem>> check) {
        checks.add(check);
    }

    public void setCertificateExpiry(Supplier<Instant> expiry) {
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
        certificateExpiry
                .get()
                .ifPresent(expiry -> section.append("certificateExpiresAt", new BsonDateTime(expiry.toEpochMilli())));
        return section;
    }
}
