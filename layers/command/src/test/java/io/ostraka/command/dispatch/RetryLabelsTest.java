package io.ostraka.command.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.error.ErrorLabels;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import org.bson.BsonDocument;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetryLabelsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {find: 1}                                              | none     | false | RetryableError NoWritesPerformed
            {update: 1}                                            | rejected | false | RetryableError NoWritesPerformed
            {update: 1}                                            | write    | false |
            {update: 1, txnNumber: 1}                              | none     | false | RetryableError NoWritesPerformed RetryableWriteError
            {update: 1, txnNumber: 1}                              | write    | false | RetryableWriteError
            {update: 1, txnNumber: 1}                              | batch    | false |
            {getMore: 1}                                           | advanced | false |
            {getMore: 1}                                           | none     | true  | RetryableError NoWritesPerformed ResumableChangeStreamError
            {getMore: 1}                                           | advanced | true  | ResumableChangeStreamError
            {update: 1, txnNumber: 1, autocommit: false}           | none     | false | RetryableError NoWritesPerformed TransientTransactionError
            {update: 1, txnNumber: 1, autocommit: false}           | advanced | false | TransientTransactionError
            {update: 1, txnNumber: 1, autocommit: false}           | batch    | false | TransientTransactionError
            {commitTransaction: 1, txnNumber: 1, autocommit: false}| none     | false | RetryableError NoWritesPerformed RetryableWriteError UnknownTransactionCommitResult
            {commitTransaction: 1, txnNumber: 1, autocommit: false}| advanced | false | RetryableWriteError UnknownTransactionCommitResult
            """)
    void theEffectDecidesTheLabelsOfAnOverload(String request, String effect, boolean changeStream, String labels) {
        Operation operation = Operation.ofProcess("test", "d", Deadline.never(Clock.SYSTEM));
        switch (effect) {
            case "write" -> operation.proposes();
            case "batch" -> {
                operation.writes().declareStatements(2);
                operation.proposes();
            }
            case "rejected" -> {
                operation.proposes();
                operation.writes().markRejected();
            }
            case "advanced" -> operation.writes().markUnrepeatable();
            default -> {}
        }
        CommandException local = MemoryAccount.overloaded(MemoryUse.DOCUMENTS, 1);
        CommandException fromShard = local.labelled(ErrorLabels.REPEATABLE)
                .labelled(ErrorLabels.NOTHING_WRITTEN)
                .labelled(ErrorLabels.RETRYABLE)
                .labelled(ErrorLabels.TRANSIENT);
        for (CommandException error : new CommandException[] {local, fromShard}) {
            assertThat(RetryLabels.on(
                                    error,
                                    RawDocument.of(BsonDocument.parse(request)),
                                    changeStream,
                                    operation.writes())
                            .labels())
                    .containsExactlyInAnyOrder(
                            ("SystemOverloadedError " + (labels == null ? "" : labels)).split(" ", 0));
        }
    }

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void aFailoverDeniesAnEffectOnlyIfNoShardMayHaveWritten(boolean written) {
        Operation operation = Operation.ofProcess("test", "d", Deadline.never(Clock.SYSTEM));
        if (written) {
            operation.proposes();
        }
        CommandException error = RetryLabels.on(
                ErrorCode.HOST_UNREACHABLE.because("down").labelled(ErrorLabels.NOTHING_WRITTEN),
                RawDocument.of(BsonDocument.parse("{update: 1, txnNumber: 1}")),
                false,
                operation.writes());
        assertThat(error.labels()).contains(ErrorLabels.RETRYABLE);
        assertThat(error.hadNoEffect()).isEqualTo(!written);
    }
}
