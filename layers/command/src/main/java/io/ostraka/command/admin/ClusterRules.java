package io.ostraka.command.admin;

import static io.ostraka.core.error.ErrorCode.USER_WRITES_BLOCKED;

import io.ostraka.command.dispatch.QueryRules;
import io.ostraka.command.dispatch.TenantFields;
import io.ostraka.command.sampling.AnalyzerSettings;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Tenant;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Query settings, cluster parameters, query sampling and tenant fields, stored in one document of {@code config.settings}. */
public record ClusterRules(
        QuerySettings queries, ClusterParameters parameters, AnalyzerSettings analyzers, TenantFields tenants)
        implements QueryRules {
    public static final String ID = "ClusterRules";

    public static final ClusterRules NONE =
            new ClusterRules(QuerySettings.EMPTY, ClusterParameters.NONE, AnalyzerSettings.NONE, TenantFields.NONE);

    private static final String PARAMETERS = "parameters";
    private static final String ANALYZERS = "queryAnalyzers";
    private static final String TENANTS = "tenants";
    private static final Set<String> READS = Set.of("find", "aggregate", "count", "distinct", "dbHash");

    public ClusterRules with(QuerySettings.Wanted wanted) {
        return new ClusterRules(queries.with(wanted), parameters, analyzers, tenants);
    }

    /** Returns a copy with a parameter from {@link ClusterParameters#parse}. */
    public ClusterRules with(BsonDocument parameter) {
        return new ClusterRules(queries, parameters.with(parameter), analyzers, tenants);
    }

    public ClusterRules with(AnalyzerSettings.Entry analyzer) {
        return new ClusterRules(queries, parameters, analyzers.with(analyzer), tenants);
    }

    public ClusterRules with(TenantFields.Change change) {
        return new ClusterRules(queries, parameters, analyzers, tenants.with(change));
    }

    public ClusterRules blocking(boolean writes) {
        return new ClusterRules(queries, parameters.blocking(writes), analyzers, tenants);
    }

    /** Returns the rules as config servers apply them. The result must not be stored. */
    public ClusterRules withClusterDefaults() {
        return new ClusterRules(queries, parameters.withClusterDefaults(), analyzers, tenants);
    }

    /** The reply of {@code getClusterParameter}. */
    public BsonDocument shown(BsonValue names) {
        return parameters.shown(names);
    }

    public BsonDocument toStored() {
        BsonDocument stored = new BsonDocument("_id", new BsonString(ID))
                .append("shapes", queries.toStored())
                .append(PARAMETERS, parameters.toStored());
        if (!tenants.byDatabase().isEmpty()) {
            stored.append(TENANTS, tenants.toStored());
        }
        return analyzers.collections().isEmpty() ? stored : stored.append(ANALYZERS, analyzers.toStored());
    }

    public static ClusterRules of(BsonDocument stored) {
        return new ClusterRules(
                QuerySettings.of(stored.getArray("shapes")),
                ClusterParameters.of(stored.getDocument(PARAMETERS)),
                AnalyzerSettings.of(stored.getArray(ANALYZERS, new BsonArray())),
                TenantFields.of(stored.getArray(TENANTS, new BsonArray())));
    }

    @Override
    public Optional<RawDocument> apply(String database, RawDocument request, Client client, Optional<Tenant> tenant) {

        Optional<RawDocument> ruled = queries.apply(database, request, client, tenant);
        long millis = parameters.readMaxTimeMillis();
        if (millis == 0 || !READS.contains(request.firstName()) || request.find("maxTimeMS") != null) {
            return ruled;
        }
        RawDocument whole = ruled.orElse(request);
        return Optional.of(new RawBuilder(whole.size() + 32)
                .elements(whole)
                .put("maxTimeMS", millis)
                .put("usesDefaultMaxTimeMS", true)
                .build());
    }

    @Override
    public void checkWrite(String database) {
        if (parameters.writesBlocked() && !INTERNAL_DATABASES.contains(database)) {
            throw USER_WRITES_BLOCKED.because("User writes blocked by setUserWriteBlockMode");
        }
    }
}
