package io.ostraka.command.request.read;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import java.util.List;
import java.util.Map;

/** The arguments of {@code explain}. */
public record ExplainRequest(String database, RawDocument command, Verbosity verbosity) {
    /** Verbosity levels, in increasing order. */
    public enum Verbosity {
        QUERY_PLANNER("queryPlanner"),
        EXECUTION_STATS("executionStats"),
        ALL_PLANS_EXECUTION("allPlansExecution");

        private final String word;

        Verbosity(String word) {
            this.word = word;
        }

        public String word() {
            return word;
        }

        static Verbosity of(String word) {
            for (Verbosity verbosity : values()) {
                if (verbosity.word.equals(word)) {
                    return verbosity;
                }
            }
            throw BAD_VALUE.because(
                    "verbosity string must be one of {'queryPlanner', 'executionStats', 'allPlansExecution'}");
        }
    }

    public static ExplainRequest parse(Fields fields) {
        RawDocument explained = fields.requiredOwnDocument();
        if ("aggregate".equals(explained.firstName())) {
            checkAggregate(explained);
        }
        return new ExplainRequest(
                fields.database(),
                explained,
                Verbosity.of(fields.string("verbosity").orElse("allPlansExecution")));
    }

    /** Returns the explained command's fields for its parser. */
    public Fields fields() {
        String name = command.firstName() == null ? "" : command.firstName();
        return new Fields(name, database, command, Map.<String, List<RawDocument>>of());
    }

    static void checkAggregate(RawDocument command) {
        if (command.find("writeConcern") != null) {
            throw ErrorCode.FAILED_TO_PARSE.because("Aggregation explain does not support the 'writeConcern' option");
        }
    }
}
