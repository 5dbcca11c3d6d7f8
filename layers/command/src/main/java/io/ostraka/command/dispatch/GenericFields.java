package io.ostraka.command.dispatch;

import static io.ostraka.core.error.ErrorCode.API_VERSION_ERROR;
import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.IDL_FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.INVALID_NAMESPACE;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.TypeNames;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.RequestHeader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.bson.BsonTimestamp;
import org.bson.BsonType;
import org.bson.BsonValue;

/**
 * The arguments that every command accepts.
 *
 * @param header the unparsed {@link RequestHeader}, or an empty document
 */
record GenericFields(
        Operation.Options options,
        long maxTimeMillis,
        Optional<BsonTimestamp> clusterTime,
        Optional<BsonTimestamp> configTime,
        boolean apiStrict,
        RawDocument header) {
    String database() {
        return options.database();
    }

    static GenericFields parse(List<String> names, List<RawCursor> elements) {
        Reader reader = new Reader();
        for (int i = 0; i < names.size(); i++) {
            reader.take(names.get(i), elements.get(i));
        }
        return reader.finish();
    }

    private static final class Reader {
        private String database;
        private RawDocument lsid;
        private OptionalLong txnNumber = OptionalLong.empty();
        private List<Integer> stmtIds = List.of();
        private RawDocument readConcern;
        private RawDocument writeConcern;
        private RawDocument readPreference;
        private RawDocument shardVersion;
        private RawDocument databaseVersion;
        private BsonValue comment;
        private BsonTimestamp clusterTime;
        private BsonTimestamp configTime;
        private long maxTimeMillis;
        private boolean starts;
        private boolean continues;
        private boolean apiNamed;
        private boolean apiStrict;
        private boolean apiDeprecationErrors;
        private RawDocument header = RawDocument.EMPTY;

        GenericFields finish() {
            if (database == null) {
                throw IDL_FAILED_TO_PARSE.because("OP_MSG requests require a $db argument");
            }
            if (txnNumber.isPresent() && lsid == null) {
                throw INVALID_OPTIONS.because("Transaction number requires a session ID to also be specified");
            }
            if ((apiStrict || apiDeprecationErrors) && !apiNamed) {
                throw ErrorCode.location(4886600, "'apiStrict' and 'apiDeprecationErrors' need an 'apiVersion'");
            }
            return new GenericFields(
                    new Operation.Options(
                            database,
                            Optional.ofNullable(lsid),
                            txnNumber,
                            transaction(),
                            stmtIds,
                            Optional.ofNullable(readConcern),
                            Optional.ofNullable(writeConcern),
                            Optional.ofNullable(readPreference),
                            Optional.ofNullable(shardVersion),
                            Optional.ofNullable(databaseVersion),
                            Optional.ofNullable(comment)),
                    maxTimeMillis,
                    Optional.ofNullable(clusterTime),
                    Optional.ofNullable(configTime),
                    apiStrict,
                    header);
        }

        private void take(String name, RawCursor field) {
            switch (name) {
                case "$db" -> database = checkedDatabase(field);
                case "lsid" -> lsid = SessionIds.parse(document(field));
                case "txnNumber" -> txnNumber = OptionalLong.of(number(field));
                case "stmtId" -> stmtIds = List.of((int) number(field));
                case "stmtIds" -> stmtIds = numbers(field);
                case "readConcern" -> readConcern = Concerns.read(document(field));
                case "writeConcern" -> writeConcern = Concerns.write(document(field));
                case "$readPreference" -> readPreference = document(field);
                case "shardVersion" -> shardVersion = document(field);
                case "databaseVersion" -> databaseVersion = document(field);
                case "comment" -> comment = field.value();
                case "maxTimeMS" -> maxTimeMillis = checkedMaxTime(field);
                case "startTransaction" -> starts = checkedTrue(field);
                case "autocommit" -> continues = checkedFalse(field);
                case "$clusterTime" -> clusterTime = checkedClusterTime(document(field));
                case "$configTime" ->
                    configTime =
                            field.type() == BsonType.TIMESTAMP ? field.value().asTimestamp() : null;
                case "apiVersion" -> apiNamed = checkedApiVersion(field);
                case "apiStrict" -> apiStrict = bool(field);
                case "apiDeprecationErrors" -> apiDeprecationErrors = bool(field);
                case RequestHeader.FIELD -> {
                    header = document(field);
                    RequestHeader.checkVersion(header);
                }
                default -> {}
            }
        }

        private static boolean checkedTrue(RawCursor field) {
            if (!bool(field)) {
                throw INVALID_OPTIONS.because("specifying startTransaction=false is not allowed: omit it");
            }
            return true;
        }

        private static boolean checkedFalse(RawCursor field) {
            if (bool(field)) {
                throw INVALID_OPTIONS.because("specifying autocommit=true is not allowed: omit it");
            }
            return true;
        }

        private Operation.InTransaction transaction() {
            if (!starts && !continues) {
                return Operation.InTransaction.NO;
            }
            if (txnNumber.isEmpty()) {
                throw INVALID_OPTIONS.because(
                        "'autocommit' and 'startTransaction' require a transaction number to also be specified");
            }
            if (!continues) {
                throw INVALID_OPTIONS.because("'startTransaction' requires 'autocommit: false'");
            }
            return starts ? Operation.InTransaction.STARTS : Operation.InTransaction.CONTINUES;
        }

        private static RawDocument document(RawCursor field) {
            if (!field.isDocument()) {
                throw wrongType(field, "object");
            }
            return field.document();
        }

        private static long number(RawCursor field) {
            if (!field.isNumber()) {
                throw wrongType(field, "long");
            }
            BsonValue value = field.value();
            return value.isDecimal128()
                    ? value.asDecimal128().getValue().longValue()
                    : value.asNumber().longValue();
        }

        private static List<Integer> numbers(RawCursor field) {
            if (!field.isArray()) {
                throw wrongType(field, "array");
            }
            List<Integer> numbers = new ArrayList<>();
            RawCursor element = field.document().cursor();
            while (element.next()) {
                numbers.add((int) number(element));
            }
            return List.copyOf(numbers);
        }

        private static long checkedMaxTime(RawCursor field) {
            long millis = number(field);
            if (millis < 0 || millis > Integer.MAX_VALUE) {
                throw BAD_VALUE.because("maxTimeMS value %d is out of range, it must be from 0 to 2147483647", millis);
            }
            return millis;
        }

        private static BsonTimestamp checkedClusterTime(RawDocument gossip) {
            return gossip.get("clusterTime") instanceof BsonTimestamp time ? time : null;
        }

        private static boolean checkedApiVersion(RawCursor field) {
            if (field.type() != BsonType.STRING || !field.string().equals("1")) {
                throw API_VERSION_ERROR.because("API version must be \"1\"");
            }
            return true;
        }

        private static boolean bool(RawCursor field) {
            if (field.type() != BsonType.BOOLEAN) {
                throw wrongType(field, "bool");
            }
            return field.value().asBoolean().getValue();
        }

        private static String checkedDatabase(RawCursor field) {
            if (field.type() != BsonType.STRING) {
                throw wrongType(field, "string");
            }
            String name = field.string();
            boolean bad = name.isEmpty() || name.length() > 63;
            for (int i = 0; i < name.length() && !bad; i++) {
                bad = "/\\. \"$\0".indexOf(name.charAt(i)) >= 0;
            }
            if (bad && !name.equals("$external")) {
                throw INVALID_NAMESPACE.because("Invalid database name: '%s'", name);
            }
            return name;
        }

        private static RuntimeException wrongType(RawCursor field, String expected) {
            return TYPE_MISMATCH.because(
                    "BSON field '%s' is the wrong type '%s', expected type '%s'",
                    field.name(), TypeNames.of(field.type()), expected);
        }
    }
}
