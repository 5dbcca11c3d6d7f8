package io.ostraka.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.ManualClock;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.search.AnalyzerName;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class SynonymsTest {
    private final Clock clock = new ManualClock();
    private Supplier<String> rule = () -> "{mappingType: 'equivalent', synonyms: ['seat', 'chair']}";
    private final Synonyms synonyms =
            new Synonyms((_, _) -> DocumentStream.of(List.of(RawDocument.of(BsonDocument.parse(rule.get())))), clock);

    @Test
    void theLastCopyServesDuringAnOutage() {
        assertThat(expandLater()).containsExactlyInAnyOrder("seat", "chair");
        failWith(ErrorCode.HOST_UNREACHABLE);
        assertThat(expandLater()).containsExactlyInAnyOrder("seat", "chair");
        rule = () -> "{mappingType: 'explicit', input: ['seat'], synonyms: ['stool']}";
        assertThat(expandLater()).containsExactly("stool");
    }

    @Test
    void aMalformedRuleIsReportedAlthoughACopyExists() {
        assertThat(expandLater()).contains("chair");
        rule = () -> "{}";
        assertFails(ErrorCode.BAD_VALUE);
    }

    @Test
    void routingErrorsOfTheSourceDoNotReachTheRouter() {
        failWith(ErrorCode.STALE_CONFIG);
        assertFails(ErrorCode.TEMPORARILY_UNAVAILABLE);
        failWith(ErrorCode.COMMAND_ON_SHARDED_VIEW_NOT_SUPPORTED_ON_MONGOD);
        assertFails(ErrorCode.BAD_VALUE);
    }

    private void failWith(ErrorCode code) {
        rule = () -> {
            throw code.because("the read failed");
        };
    }

    private void assertFails(ErrorCode code) {
        assertThatThrownBy(this::expandLater)
                .isInstanceOfSatisfying(
                        CommandException.class, e -> assertThat(e.code()).isEqualTo(code));
    }

    private List<String> expandLater() {
        clock.pause(TimeUnit.MILLISECONDS.toNanos(Synonyms.REFRESH_MILLIS + 1));
        Synonyms.Loaded loaded = synonyms.of(new Namespace("d", "words"), AnalyzerName.STANDARD, _ -> {});
        return Analyzers.terms(loaded.expand(Analyzers.tokens(AnalyzerName.STANDARD, "seat")));
    }
}
