package io.ostraka.node.session;

import static io.ostraka.core.error.ErrorCode.INCOMPLETE_TRANSACTION_HISTORY;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.EditOutcome;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.NullMarked;

/**
 * How what a write does is recorded in its own proposal, so that a retry of it is answered with the first result.
 *
 * @param session held by the caller
 * @param numbers the statement's number by its place among what the writer was given
 * @param answer what is recorded of an outcome
 * @param mayFail whether building the answer can fail, in which case it is built before the write even without a session
 */
@NullMarked
public record StatementRecorder(
        HeldSession session, IntUnaryOperator numbers, Function<EditOutcome, RawDocument> answer, boolean mayFail) {
    /** The recorder of a non-retryable write. */
    public static final StatementRecorder NOT =
            new StatementRecorder(HeldSession.NONE, place -> place, _ -> RawDocument.EMPTY);

    public StatementRecorder(HeldSession session, IntUnaryOperator numbers, Function<EditOutcome, RawDocument> answer) {
        this(session, numbers, answer, false);
    }

    /** Returns a recorder for a single statement. */
    public static StatementRecorder one(HeldSession session, int number, Function<EditOutcome, RawDocument> answer) {
        return new StatementRecorder(session, _ -> number, answer);
    }

    /**
     * Throws IncompleteTransactionHistory if a recorded result belongs to another kind of command.
     *
     * @param field a field that identifies this command's results
     */
    public static void checkKind(RawDocument answer, String field) {
        if (answer.find(field) == null) {
            throw INCOMPLETE_TRANSACTION_HISTORY.because(
                    "This txnNumber was already used for a different command. Use a new txnNumber for each write.");
        }
    }

    /** Attributes the following changes to the statement at a position, and to its command. */
    public void attributeChanges(int place, ChangeList changes, Operation operation) {
        changes.setCommand(operation);
        if (session.isRetryable()) {
            changes.setStatement(session.statement(numbers.applyAsInt(place)));
        }
    }

    /** Records the outcome of a statement that made a change. */
    public void recordResult(int place, EditOutcome outcome) {
        if (session.isRetryable()) {
            session.recordResult(numbers.applyAsInt(place), answer.apply(outcome));
        } else if (mayFail) {
            var _ = answer.apply(outcome);
        }
    }

    /** Notes a statement that changed nothing; it is recorded with the next change. */
    public void idle(int place, EditOutcome outcome) {
        if (session.isRetryable()) {
            session.idle(numbers.applyAsInt(place), answer.apply(outcome));
        }
    }
}
