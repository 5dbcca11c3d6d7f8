package io.ostraka.router.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.query.timeseries.TimeSeries;
import io.ostraka.router.gather.BucketNamespace;
import java.util.Optional;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class NameResolverTest {
    private static final Namespace SERIES = new Namespace("db", "weather");
    private static final Namespace BUCKETS = new Namespace("db", "system.buckets.weather");
    private static final TimeSeries LAYOUT =
            TimeSeries.of(BsonDocument.parse("{timeField: 'at', granularity: 'seconds'}"));

    private final Operation operation = Operation.ofProcess("find", "db", Deadline.in(Clock.SYSTEM, 60_000));
    private final NameResolver names = new NameResolver((namespace, _) ->
            namespace.equals(BUCKETS) ? Optional.of(new BucketNamespace(SERIES, LAYOUT)) : Optional.empty());

    @Test
    void resolvesEachKindOfName() {
        assertThat(names.resolve(new Namespace("config", "chunks"), operation))
                .isInstanceOf(ResolvedName.ConfigCollection.class);
        assertThat(names.resolve(SERIES, operation)).isInstanceOf(ResolvedName.UserCollection.class);
        assertThat(names.resolve(BUCKETS, operation)).isEqualTo(new ResolvedName.Buckets(SERIES, LAYOUT));
        assertThatThrownBy(() -> names.resolve(new Namespace("local", "c"), operation))
                .hasMessageContaining("'local'");
    }

    @Test
    void repeatsAReadOnTheViewThatAShardReports() {
        ResolvedName.View view = readViewOn(SERIES);
        assertThat(view.source()).isEqualTo(SERIES);
        assertThat(view.pipeline()).extracting(RawDocument::firstName).containsExactly("$limit");
    }

    @Test
    void aViewOnBucketsReadsTheTimeSeries() {
        ResolvedName.View view = readViewOn(BUCKETS);
        assertThat(view.source()).isEqualTo(SERIES);
        assertThat(view.pipeline())
                .extracting(RawDocument::firstName)
                .containsExactly(LAYOUT.packStage().getFirstKey(), "$limit");
    }

    private ResolvedName.View readViewOn(Namespace source) {
        return names.read(new Namespace("db", "view"), operation, name -> {
            if (name instanceof ResolvedName.View view) {
                return view;
            }
            throw ErrorCode.COMMAND_ON_SHARDED_VIEW_NOT_SUPPORTED_ON_MONGOD
                    .because("The namespace is a view")
                    .with(BsonDocument.parse("{resolvedView: {ns: '" + source
                            + "', pipeline: [{$limit: 1}], collation: {locale: 'simple'}}}"));
        });
    }
}
