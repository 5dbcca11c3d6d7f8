package io.ostraka.node.session;

import static io.ostraka.core.error.ErrorCode.INCOMPLETE_TRANSACTION_HISTORY;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.EditOutcome;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;

/**
 * How what a write does is recorded in its own proposal, so that a retry of it is answered with the first result.
 *
 * @param session held by the caller
 * @param numbers the statement's number by its place among what the writer was given
 * @param answer what is recorded of an outcome
 * @param mayFail whether building the answer can fail, in which case it is built before the write even without a session
 */
public record StatementRecorder(
        HeldSession session, IntUnaryOperator numbers, Function<EditOutcome, RawDocument> answer, boolean mayFail) {
    /** Of a write that is no retryable one. */
    public static final StatementRecorder NOT =
            new StatementRecorder(HeldSession.NONE, place -> place, _ -> RawDocument.EMPTY);

    public StatementRecorder(HeldSession session, IntUnaryOperator numbers, Function<EditOutcome, RawDocument> answer) {
        this(session, numbers, answer, false);
    }

    /** One statement alone. */
    public static StatementRecorder one(HeldSession session, int number, Function<EditOutcome, RawDocument> answer) {
        return new StatementRecorder(session, _ -> number, answer);
    }

    /**
     * Sees to it that a recorded answer is of the kind of command that asks for it.
     *
     * @param field that all its answers have, and no other kind's
     * @throws io.ostraka.core.error.CommandException 217 IncompleteTransactionHistory if the number was another command's
     */
    public static void checkKind(RawDocument answer, String field) {
        if (answer.find(field) == null) {
            throw INCOMPLETE_TRANSACTION_HISTORY.because(
                    "This txnNumber was already used for a different command. Use a new txnNumber for each write.");
        }
    }

    /** The changes that follow are of the statement at a place. */
    public void under(int place, ChangeList changes) {
        if (session.isNumbered()) {
            changes.under(session.statement(numbers.applyAsInt(place)));
        }
    }

    /** The statement at a place has changed something, and this is how. */
    public void did(int place, EditOutcome outcome) {
        if (session.isNumbered()) {
            session.did(numbers.applyAsInt(place), answer.apply(outcome));
        } else if (mayFail) {
            RawDocument unused = answer.apply(outcome);
        }
    }

    /** The statement at a place has changed nothing; recorded with the next that does. */
    public void idle(int place, EditOutcome outcome) {
        if (session.isNumbered()) {
            session.idle(numbers.applyAsInt(place), answer.apply(outcome));
        }
    }
}
