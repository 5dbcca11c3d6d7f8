package io.ostraka.command.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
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
            {find: 1}                                              | none     | false | RetryableError
            {update: 1}                                            | write    | false |
            {update: 1, txnNumber: 1}                              | write    | false | RetryableError
            {update: 1, txnNumber: 1}                              | batch    | false |
            {getMore: 1}                                           | advanced | false |
            {getMore: 1}                                           | advanced | true  | ResumableChangeStreamError
            {update: 1, txnNumber: 1, autocommit: false}           | none     | false | RetryableError
            {update: 1, txnNumber: 1, autocommit: false}           | advanced | false | TransientTransactionError
            {commitTransaction: 1, txnNumber: 1, autocommit: false}| advanced | false |
            """)
    void anOverloadIsRetryableOnlyWithoutEffects(String request, String effect, boolean changeStream, String label) {
        Operation operation = Operation.ofProcess("test", "d", Deadline.never(Clock.SYSTEM));
        switch (effect) {
            case "write" -> operation.proposes();
            case "batch" -> {
                operation.writes().declareStatements(2);
                operation.proposes();
            }
            case "advanced" -> operation.writes().markUnrepeatable();
            default -> {}
        }
        CommandException local = MemoryAccount.overloaded(MemoryUse.DOCUMENTS, 1);
        for (CommandException error :
                new CommandException[] {local, local.labelled(CommandException.REPEATABLE_LABEL)}) {
            assertThat(RetryLabels.on(
                                    error,
                                    RawDocument.of(BsonDocument.parse(request)),
                                    changeStream,
                                    operation.writes())
                            .labels())
                    .containsExactly(
                            label == null
                                    ? new String[] {"SystemOverloadedError"}
                                    : new String[] {"SystemOverloadedError", label});
        }
    }
}
