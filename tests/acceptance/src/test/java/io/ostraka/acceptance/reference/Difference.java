package io.ostraka.acceptance.reference;

import java.util.Optional;
import org.bson.BsonArray;

/** A case on which the two servers disagree. */
record Difference(Kind kind, Case input, Outcome mongodb, Outcome ostraka) {
    enum Kind {
        /** The stored documents differ. */
        WRITE,
        /** The replies differ in more than an error. */
        VALUE,
        /** Only Ostraka reports an error. */
        REJECTED,
        /** Only MongoDB reports an error. */
        ACCEPTED,
        /** Both report errors, with different codes. */
        CODE
    }

    static Optional<Difference> between(Case input, Outcome mongodb, Outcome ostraka) {
        Kind kind;
        if (!Outcome.identical(mongodb.stored(), ostraka.stored())) {
            kind = Kind.WRITE;
        } else if (mongodb.codes().size() != ostraka.codes().size()) {
            kind = mongodb.codes().size() < ostraka.codes().size() ? Kind.REJECTED : Kind.ACCEPTED;
        } else if (!mongodb.codes().equals(ostraka.codes())) {
            kind = Kind.CODE;
        } else if (!Outcome.identical(new BsonArray(mongodb.replies()), new BsonArray(ostraka.replies()))) {
            kind = Kind.VALUE;
        } else {
            return Optional.empty();
        }
        return Optional.of(new Difference(kind, input, mongodb, ostraka));
    }

    /** The kind and both servers' error codes, which shrinking preserves. */
    String signature() {
        return kind + " " + mongodb.codes() + " " + ostraka.codes();
    }

    /** The commands as the report prints them. */
    String commandText() {
        return Report.text(new BsonArray(input.commands()));
    }
}
