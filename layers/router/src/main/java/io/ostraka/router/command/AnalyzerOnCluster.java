package io.ostraka.router.command;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.sampling.AnalyzerRequests;
import io.ostraka.command.sampling.QueryAnalyzer;
import io.ostraka.command.sampling.SampleBatch;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.query.analysis.KeySummary;
import io.ostraka.query.analysis.LeadingFilter;
import io.ostraka.query.analysis.ShardKeyAnalyzer;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.CollectionZones;
import io.ostraka.router.gather.Forward;
import io.ostraka.router.gather.RulesOfCluster;
import io.ostraka.router.gather.ShardCursor;
import io.ostraka.router.gather.ShardRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Shard key analysis through a router. The config servers hold the sampling settings and the sampled queries. */
@NullMarked
public final class AnalyzerOnCluster {
    private final ClusterServices services;
    private final RulesOfCluster settings;

    public AnalyzerOnCluster(ClusterServices services, RulesOfCluster settings) {
        this.services = services;
        this.settings = settings;
    }

    List<Command<?>> commands(PipelineRunner pipelines) {
        return List.of(
                ShardingSpecs.ANALYZE_SHARD_KEY
                        .withParser(AnalyzerRequests.Analyze::parse)
                        .handle((request, operation) -> analyze(request, pipelines, operation)),
                ShardingSpecs.CONFIGURE_QUERY_ANALYZER
                        .withParser(AnalyzerRequests.Configure::parse)
                        .handleRaw(this::configure));
    }

    /** Creates the sampler of this router's clients. */
    public QueryAnalyzer sampler(String address) {
        return new QueryAnalyzer(
                LeadingFilter::of,
                settings::analyzers,
                (batch, operation) -> services.config()
                        .run(
                                "admin",
                                withinZones(batch, operation).toCommand(isDropped(batch, operation)),
                                false,
                                operation),
                services.clock(),
                address.hashCode());
    }

    /** The config servers are in no zone, so they get no values of a collection that has zones. */
    private SampleBatch withinZones(SampleBatch batch, Operation operation) {
        CollectionZones zones =
                CollectionZones.read(batch.namespace(), (name, filter) -> services.ofConfig(name, filter, operation));
        return zones.tags().isEmpty() ? batch : batch.redacted();
    }

    private List<RawDocument> samplesWithValues(Namespace namespace, Operation operation) {
        List<RawDocument> samples = samples(Optional.of(namespace), operation);
        if (samples.stream().anyMatch(sample -> sample.find(SampleBatch.REDACTED) != null)) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "analyzeShardKey cannot compute the read and write distribution of '%s': the queries of a collection with zones are sampled without their values. Pass readWriteDistribution: false, or run shardKeyReport.",
                    namespace);
        }
        return samples;
    }

    private boolean isDropped(SampleBatch batch, Operation operation) {
        try {
            return !uuid(Namespace.parse(batch.namespace()), operation).equals(batch.uuid());
        } catch (CommandException e) {
            return e.code() == ErrorCode.NAMESPACE_NOT_FOUND;
        }
    }

    private BsonDocument analyze(AnalyzerRequests.Analyze request, PipelineRunner pipelines, Operation operation) {
        KeySummary summary = summarize(request.namespace(), request.indexedKey(), Long.MAX_VALUE, operation);
        return new ShardKeyAnalyzer(
                        request.key(),
                        summary,
                        pipeline -> pipelines.read(request.namespace(), pipeline, operation),
                        services.context(operation))
                .analyze(
                        request.sampleSize(summary.documents()),
                        request.distribution()
                                ? Optional.of(samplesWithValues(request.namespace(), operation))
                                : Optional.empty());
    }

    private RawDocument configure(AnalyzerRequests.Configure request, Operation operation) {
        RawDocument command = new RawBuilder()
                .put(AnalyzerRequests.CONFIGURE, request.namespace().toString())
                .put("uuid", uuid(request.namespace(), operation))
                .elements(RawDocument.of(request.toBson()))
                .build();
        RawDocument reply = services.config().run("admin", command, false, operation);
        var _ = settings.read(operation);
        settings.tellOthers(operation);
        return Forward.reply(reply);
    }

    private BsonBinary uuid(Namespace namespace, Operation operation) {
        return summarize(namespace, Optional.empty(), 1, operation).uuid();
    }

    private KeySummary summarize(Namespace namespace, Optional<ShardKey> key, long maxShards, Operation operation) {
        return services.retry().run(namespace, operation, routing -> {
            if (routing.isNowhere()) {
                throw ErrorCode.NAMESPACE_NOT_FOUND.because("database %s not found", namespace.database());
            }
            List<ShardRequest> requests = routing.shards().stream()
                    .limit(maxShards)
                    .map(shard -> {
                        RawBuilder command = new RawBuilder().put(AnalyzerRequests.SUMMARIZE, namespace.toString());
                        key.ifPresent(wanted -> command.put("key", wanted.pattern()));
                        return ShardRequest.read(
                                shard, routing.addVersions(command, shard).build());
                    })
                    .toList();
            return KeySummary.merge(services.gather().replies("admin", requests, operation).stream()
                    .map(reply -> KeySummary.parse(reply.toBson()))
                    .toList());
        });
    }

    List<RawDocument> samples(Optional<Namespace> namespace, Operation operation) {
        RawBuilder find = new RawBuilder().put("find", "sampledQueries");
        namespace.ifPresent(
                name -> find.openDocument("filter").put("ns", name.toString()).close());
        ShardCursor cursor = ShardCursor.onConfig(services.config(), "config", find.build(), operation);
        try {
            List<RawDocument> samples = new ArrayList<>();
            cursor.forEach(operation, samples::add);
            return samples;
        } finally {
            cursor.close(services.clock());
        }
    }
}
