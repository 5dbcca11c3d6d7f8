package io.ostraka.node.command.read;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.execute.Execution;
import io.ostraka.query.execute.Row;
import java.util.Optional;
import java.util.function.Predicate;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;

/** Consumes the documents of an explained plan as its command would. Single use. */
interface PlanConsumer {
    /** A read. */
    PlanConsumer READ = execution -> {
        long unused = execution.count();
    };

    /** Reads as many documents as the real command would. */
    void pull(Execution execution);

    /** Returns the plan with any write stage added. */
    default BsonDocument planned(BsonDocument plan) {
        return plan;
    }

    /** Adds the would-be write counts to {@code executionStats}. */
    default BsonDocument done(BsonDocument stats) {
        return stats;
    }

    /** An update or delete that writes nothing. */
    final class Write implements PlanConsumer {
        private final String stage;
        private final Optional<Predicate<RawDocument>> changes;
        private final boolean multi;
        private final boolean upsert;
        private int found;
        private int changed;

        private Write(String stage, Optional<Predicate<RawDocument>> changes, boolean multi, boolean upsert) {
            this.stage = stage;
            this.changes = changes;
            this.multi = multi;
            this.upsert = upsert;
        }

        /** Describes a delete. */
        static Write delete(boolean multi) {
            return new Write("DELETE", Optional.empty(), multi, false);
        }

        /** Describes an update; {@code changes} tests whether a document would be modified. */
        static Write update(Predicate<RawDocument> changes, boolean multi, boolean upsert) {
            return new Write("UPDATE", Optional.of(changes), multi, upsert);
        }

        @Override
        public void pull(Execution execution) {
            for (Row row = execution.next(); row != null; row = multi ? execution.next() : null) {
                found++;
                changed += changes.isPresent() && changes.get().test(row.document()) ? 1 : 0;
            }
        }

        @Override
        public BsonDocument planned(BsonDocument plan) {
            return new BsonDocument("stage", new BsonString(stage)).append("inputStage", plan);
        }

        @Override
        public BsonDocument done(BsonDocument stats) {
            BsonDocument shown = new BsonDocument("stage", new BsonString(stage)).append("nReturned", new BsonInt32(0));
            if (changes.isPresent()) {
                shown.append("nMatched", new BsonInt32(found))
                        .append("nWouldModify", new BsonInt32(changed))
                        .append("nWouldUpsert", new BsonInt32(upsert && found == 0 ? 1 : 0));
            } else {
                shown.append("nWouldDelete", new BsonInt32(found));
            }
            stats.put("executionStages", shown.append("inputStage", stats.get("executionStages")));
            stats.put("nReturned", new BsonInt32(0));
            return stats;
        }
    }
}
