package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.memory.ParsedSize;
import io.ostraka.core.operation.Operation;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/** Logs slow operations and feeds the profiler. Thread-safe. */
public final class SlowOperations {
    /** MongoDB's default. */
    public static final int DEFAULT_MILLIS = 100;

    private static final int SHOWN_BYTES = 4096;
    private static final int SHOWN_TEXT = 512;
    private static final Logger LOG = LoggerFactory.getLogger("COMMAND");

    private final DoubleSupplier random;
    private final Map<String, ProfileSettings> profiled = new ConcurrentHashMap<>();
    private final ProfileSettings standard;
    private volatile int thresholdMillis;
    private volatile double sampleRate;
    private volatile boolean redacts = true;
    private volatile Optional<ProfileStore> store = Optional.empty();

    /** Creates an instance that samples with {@code random}, which returns values in [0, 1). */
    public SlowOperations(int thresholdMillis, DoubleSupplier random) {
        this(SlowSettings.over(thresholdMillis), _ -> _ -> true, random);
    }

    public SlowOperations(
            SlowSettings settings, Function<RawDocument, Predicate<RawDocument>> compile, DoubleSupplier random) {
        this.random = random;
        thresholdMillis = settings.millis();
        sampleRate = settings.sampleRate();
        standard = new ProfileSettings(
                settings.level(),
                settings.filter().map(source -> new ProfileSettings.Chosen(source, compile.apply(source))));
    }

    /** Sets the store for profiler entries. */
    public void profileTo(ProfileStore place) {
        store = Optional.of(place);
    }

    /** The profiler's store; empty on a router. */
    public Optional<ProfileStore> store() {
        return store;
    }

    public int thresholdMillis() {
        return thresholdMillis;
    }

    public void thresholdMillis(int millis) {
        thresholdMillis = millis;
    }

    /** The fraction of slow operations that is logged and profiled. */
    public double sampleRate() {
        return sampleRate;
    }

    public void sampleRate(double part) {
        sampleRate = part;
    }

    /** Sets whether the log omits the values of commands, and the messages of errors, which can quote documents. */
    public void setRedaction(boolean on) {
        redacts = on;
    }

    /** Returns a database's profiler settings. */
    public ProfileSettings of(String database) {
        // The local database is never profiled.
        return profiled.getOrDefault(database, database.equals("local") ? ProfileSettings.OFF : standard);
    }

    public synchronized void profile(String database, ProfileSettings settings) {
        if (settings.equals(standard)) {
            profiled.remove(database);
        } else {
            long others = profiled.entrySet().stream()
                    .filter(entry -> !entry.getKey().equals(database))
                    .mapToLong(entry -> heapBytes(entry.getValue()))
                    .sum();
            if (others + heapBytes(settings) > HeapShare.PROFILER_FILTERS.perMember()) {
                throw ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                        "The profiler settings of all databases would use more than %d bytes. Remove or shorten some filters.",
                        HeapShare.PROFILER_FILTERS.perMember());
            }
            profiled.put(database, settings);
        }
        store.ifPresent(place -> place.profiling(database, settings.level() > 0));
    }

    private static long heapBytes(ProfileSettings settings) {
        return 1_024
                + settings.filter()
                        .map(filter ->
                                ParsedSize.of(filter.source()) + filter.source().array().length)
                        .orElse(0L);
    }

    /** Whether an operation of this duration can reach the log or a profile. */
    boolean maySelect(long tookNanos) {
        return tookNanos / 1_000_000 >= thresholdMillis || !isUnprofiled();
    }

    private boolean isUnprofiled() {
        return profiled.isEmpty() && standard.level() == 0 && standard.filter().isEmpty();
    }

    void note(ProfileEntry ended) {
        Operation operation = ended.operation();
        // Awaitable and internal commands are slow by design.
        String command = operation.command();
        if (command.equals("hello") || command.equals("isMaster") || command.startsWith("_ostraka")) {
            return;
        }
        boolean unprofiled = isUnprofiled();
        ProfileSettings settings = unprofiled ? ProfileSettings.OFF : of(operation.database());
        boolean slow = isSlow(ended, settings);
        if (slow || settings.level() == 2) {
            log(ended);
        }
        addToProfile(operation.database(), ended, settings, slow);
        if (!unprofiled && command.equals("bulkWrite") && ended.reply().isPresent()) {
            profileBulkWrite(ended);
        }
    }

    /** A {@code bulkWrite} runs on admin, but belongs in the profiles of the databases that it writes. */
    private void profileBulkWrite(ProfileEntry ended) {
        for (ProfileEntry part : ended.splitBulkWrite(name -> !name.equals("admin") && of(name).level() > 0)) {
            String database = ProfileEntry.databaseOf(part.namespace());
            ProfileSettings settings = of(database);
            addToProfile(database, part, settings, isSlow(part, settings));
        }
    }

    private boolean isSlow(ProfileEntry ended, ProfileSettings settings) {
        return settings.filter().isPresent()
                ? settings.filter().get().test().test(ended.toRaw())
                : ended.millis() >= thresholdMillis && isInSample();
    }

    private void addToProfile(String database, ProfileEntry ended, ProfileSettings settings, boolean slow) {
        // At level 2 a filter still chooses what is kept.
        boolean kept = settings.level() == 1 && slow
                || settings.level() == 2 && (slow || settings.filter().isEmpty());
        // Requests forwarded by a router are profiled; other internal requests are not.
        if (kept && !ended.operation().command().startsWith("_")) {
            store.ifPresent(place -> place.add(database, ended.toRaw()));
        }
    }

    private boolean isInSample() {
        return sampleRate >= 1 || random.getAsDouble() < sampleRate;
    }

    private void log(ProfileEntry ended) {
        if (!LOG.isInfoEnabled()) {
            return;
        }
        Operation operation = ended.operation();
        LoggedCommand command = ended.shortened(SHOWN_BYTES);
        BsonDocument attributes = new BsonDocument("type", new BsonString("command"))
                .append(
                        "isFromUserConnection",
                        BsonBoolean.valueOf(operation.client().connectionId() != 0))
                .append("ns", prefix(ended.ns()));
        operation.client().appName().ifPresent(name -> attributes.append("appName", new BsonString(name)));
        LoggingEventBuilder line = LOG.atInfo()
                .addKeyValue("id", 51803)
                .addKeyValue("ctx", "conn" + operation.client().connectionId());
        BsonDocument shown = shown(operation, command.body());
        attributes.append("command", shown);
        if (command.body().size() > SHOWN_BYTES) {
            int omitted = -shown.size();
            for (RawCursor field = command.body().cursor(); field.next(); ) {
                omitted++;
            }
            line = line.addKeyValue(
                            "truncated",
                            new BsonDocument("command", new BsonDocument("omitted", new BsonInt32(omitted))))
                    .addKeyValue(
                            "size",
                            new BsonDocument(
                                    "command", new BsonInt32(command.body().size())));
        }
        operation
                .examined()
                .cursor()
                .ifPresent(cursor ->
                        attributes.append("originatingCommand", shown(operation, cursor.originatingCommand())));
        attributes.putAll(ended.counters().toBson());
        // The profiler omits the holder, because its readers need not have the inprog action.
        operation
                .waits()
                .longestBlocker()
                .ifPresent(holder -> attributes.append(
                        OperationDescription.BLOCKED_BY,
                        OperationDescription.holder(holder).toBson()));
        ended.inserted().ifPresent(count -> attributes.append("ninserted", new BsonInt64(count)));
        if (command.omittedStatements() > 0) {
            attributes.append("omittedStatements", new BsonInt32(command.omittedStatements()));
        }
        attributes.append("numYields", new BsonInt32(0));
        ended.error()
                .ifPresent(error -> attributes
                        .append("ok", new BsonInt32(0))
                        .append(
                                "errMsg",
                                redacts ? LogRedaction.PLACEHOLDER : prefix(String.valueOf(error.getMessage())))
                        .append("errName", new BsonString(error.codeName()))
                        .append("errCode", new BsonInt32(error.number())));
        ended.reply().ifPresent(reply -> attributes.append("reslen", new BsonInt32(reply.size())));
        attributes
                .append("remote", new BsonString(operation.client().remote()))
                .append("protocol", new BsonString("op_msg"))
                .append("durationMillis", new BsonInt64(ended.millis()));
        for (Map.Entry<String, BsonValue> attribute : attributes.entrySet()) {
            line = line.addKeyValue(attribute.getKey(), attribute.getValue());
        }
        line.log("Slow query");
    }

    /** Returns a request, or of a long one the small fields, which name its collection, database and comment. */
    private BsonDocument shown(Operation operation, RawDocument request) {
        RawBuilder kept = new RawBuilder();
        for (RawCursor field = request.cursor(); field.next(); ) {
            boolean small = field.elementSize() <= SHOWN_TEXT && kept.size() + field.elementSize() <= SHOWN_BYTES;
            if (request.size() <= SHOWN_BYTES || small) {
                kept.element(field);
            }
        }
        BsonDocument shown =
                Secrets.maskCredentials(operation.database(), kept.build()).toBson();
        return redacts ? LogRedaction.command(shown, false) : shown;
    }

    private static BsonString prefix(String text) {
        return new BsonString(text.substring(0, Math.min(text.length(), SHOWN_TEXT)));
    }
}
