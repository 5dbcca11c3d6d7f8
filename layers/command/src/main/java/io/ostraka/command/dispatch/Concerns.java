package io.ostraka.command.dispatch;

import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.IDL_UNKNOWN_FIELD;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonType;
import org.bson.BsonValue;

/** Validates read and write concerns before a command changes anything. */
final class Concerns {
    private static final Set<String> OF_WRITES =
            Set.of("w", "j", "fsync", "wtimeout", "wtimeoutMS", "provenance", "getLastError");
    private static final Set<String> OF_READS = Set.of(
            "level",
            "afterClusterTime",
            "atClusterTime",
            "afterOpTime",
            "provenance",
            "allowTransactionTableSnapshot",
            "waitLastStableRecoveryTimestamp");

    /** MongoDB's maximum replica set size. */
    private static final int MEMBERS_MAX = 50;

    private static final Set<String> IN_TRANSACTIONS = Set.of("local", "majority", "snapshot");

    private Concerns() {}

    /** Validates a write concern. */
    static RawDocument write(RawDocument concern) {
        checkFields(concern, "writeConcern", OF_WRITES);
        BsonValue w = concern.get("w");
        if (w == null || w.isString() || w.isDocument()) {
            return concern;
        }
        if (!w.isNumber()) {
            throw FAILED_TO_PARSE.because("w has to be a number, string, or object; found: %s", w.getBsonType());
        }
        double number = w.asNumber().doubleValue();
        if (!(number >= 0 && number <= MEMBERS_MAX)) {
            throw FAILED_TO_PARSE.because(
                    "w has to be a non-negative number and not greater than %d; found: %s", MEMBERS_MAX, number);
        }
        return concern;
    }

    /** Validates a read concern, including which times its level allows. */
    static RawDocument read(RawDocument concern) {
        checkFields(concern, "readConcern", OF_READS);
        RawCursor level = concern.find("level");
        if (level != null && level.type() != BsonType.STRING) {
            throw ErrorCode.TYPE_MISMATCH.because("readConcern.level must be a string");
        }
        String name = level == null ? "local" : level.string();
        boolean after = concern.find("afterClusterTime") != null;
        boolean at = concern.find("atClusterTime") != null;
        if (after && at) {
            throw INVALID_OPTIONS.because("Specifying both afterClusterTime and atClusterTime is not allowed");
        }
        if (at && !name.equals("snapshot")) {
            throw INVALID_OPTIONS.because("readConcern atClusterTime can only be set if level is equal to snapshot");
        }
        if (after && (name.equals("linearizable") || name.equals("available"))) {
            throw INVALID_OPTIONS.because(
                    "readConcern afterClusterTime can only be set if level is equal to majority, local, or snapshot");
        }
        return concern;
    }

    private static void checkFields(RawDocument concern, String name, Set<String> known) {
        RawCursor field = concern.cursor();
        while (field.next()) {
            if (!known.contains(field.name()) && !InternalOptions.accept(name, field.name(), field.value())) {
                throw IDL_UNKNOWN_FIELD.because("BSON field '%s.%s' is an unknown field.", name, field.name());
            }
        }
    }

    /** Throws InvalidOptions if the command does not support the read concern level. */
    static void check(Command<?> command, Operation.Options options) {
        Optional<String> level = options.readConcern()
                .map(concern -> concern.find("level"))
                .map(RawCursor::string)
                .filter(name -> !name.equals("local"));
        if (level.isEmpty()) {
            return;
        }
        boolean inside = options.transaction() != Operation.InTransaction.NO;
        boolean has = inside
                ? IN_TRANSACTIONS.contains(level.get())
                : command.needs().kind() != CommandRequirements.Kind.WRITE
                        && !(level.get().equals("snapshot")
                                && command.needs().kind() == CommandRequirements.Kind.READ
                                && !command.is(CommandTrait.AT_SNAPSHOT));
        if (!has) {
            throw INVALID_OPTIONS.because(
                    "Command %s does not support { readConcern: { level: \"%s\" } }%s",
                    command.name(), level.get(), inside ? " in a transaction" : "");
        }
    }
}
