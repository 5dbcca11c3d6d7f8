package io.ostraka.command.admin;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.ProfileSettings;
import io.ostraka.command.dispatch.SlowOperations;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.script.Scripts;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.Predicate;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * Implements {@code profile}.
 *
 * <pre>
 * { profile: -1 | 0 | 1 | 2, slowms?, sampleRate?, filter?: {…} | "unset" }
 *   →  { was, slowms, sampleRate, filter?, note? }, as it was before
 * </pre>
 *
 * A router's level is always 0.
 */
final class ProfileCommand extends DeclaredCommand<ProfileCommand.Request> {
    /** The arguments. A level of -1 or an absent filter changes nothing; an empty filter removes it. */
    record Request(
            String database, int level, OptionalLong slowms, OptionalDouble sampleRate, Optional<RawDocument> filter) {}

    private static final int LEVELS = 2;
    private static final String NOTE =
            "When a filter expression is set, slowms and sampleRate are not used for profiling"
                    + " and slow-query log lines.";

    private final SlowOperations slow;
    private final Function<RawDocument, Predicate<RawDocument>> filters;

    ProfileCommand(SlowOperations slow, Function<RawDocument, Predicate<RawDocument>> filters) {
        super(DiagnosticSpecs.PROFILE.withParser(ProfileCommand::parseRequest));
        this.slow = slow;
        this.filters = filters;
    }

    private static Request parseRequest(Fields fields) {
        long level = fields.own().isNumber() ? fields.own().asNumber().longValue() : Long.MIN_VALUE;
        if (level < -1 || level > LEVELS) {
            throw BAD_VALUE.because("BSON field 'profile.profile' value must be -1, 0, 1 or 2");
        }
        return new Request(fields.database(), (int) level, fields.wholeNumber("slowms"), rate(fields), filter(fields));
    }

    private static OptionalDouble rate(Fields fields) {
        Optional<BsonValue> rate = fields.value("sampleRate");
        if (rate.isEmpty()) {
            return OptionalDouble.empty();
        }
        if (!rate.get().isNumber()) {
            throw TYPE_MISMATCH.because("BSON field 'profile.sampleRate' is the wrong type, expected a number");
        }
        double part = rate.get().asNumber().doubleValue();
        if (!(part >= 0 && part <= 1)) {
            throw BAD_VALUE.because("'sampleRate' must be between 0.0 and 1.0 inclusive, not %s", part);
        }
        return OptionalDouble.of(part);
    }

    private static Optional<RawDocument> filter(Fields fields) {
        Optional<BsonValue> filter = fields.value("filter");
        if (filter.isPresent()
                && filter.get() instanceof BsonString text
                && text.getValue().equals("unset")) {
            return Optional.of(RawDocument.EMPTY);
        }
        if (filter.isPresent() && !filter.get().isDocument()) {
            throw TYPE_MISMATCH.because("Expected an object, or the string 'unset', for 'filter'");
        }
        return filter.map(document -> RawDocument.of(document.asDocument()));
    }

    @Override
    public RawDocument run(Request request, Operation operation) {
        if (request.level > 0 && slow.store().isEmpty()) {
            throw ILLEGAL_OPERATION.because(
                    "Profiling is not permitted on mongos: the profile level must be 0 there; profile on the shards");
        }
        if (request.level > 0 && request.database.equals("local")) {
            throw ILLEGAL_OPERATION.because("The local database cannot be profiled");
        }
        ProfileSettings before = slow.of(request.database);
        BsonDocument reply = new BsonDocument("was", new BsonInt32(before.level()))
                .append("slowms", new BsonInt32(slow.thresholdMillis()))
                .append("sampleRate", new BsonDouble(slow.sampleRate()));
        before.filter()
                .ifPresent(filter ->
                        reply.append("filter", filter.source().toBson()).append("note", new BsonString(NOTE)));
        Optional<ProfileSettings.Chosen> filter = request.filter.isEmpty()
                ? before.filter()
                : request.filter
                        .filter(source -> !source.isEmpty())
                        .map(source -> new ProfileSettings.Chosen(
                                source, Scripts.forbid("a profiler filter", () -> filters.apply(source))));
        request.slowms.ifPresent(millis -> slow.thresholdMillis(Math.clamp(millis, -1, 1 << 30)));
        request.sampleRate.ifPresent(slow::sampleRate);
        slow.profile(request.database, new ProfileSettings(request.level < 0 ? before.level() : request.level, filter));
        return RawDocument.of(reply);
    }
}
