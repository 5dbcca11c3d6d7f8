package io.ostraka.node.command.maintenance;

import io.ostraka.command.admin.ClusterParameters;
import io.ostraka.command.admin.ClusterRules;
import io.ostraka.command.admin.HostPlacement;
import io.ostraka.command.admin.QuerySettings;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.TenantFields;
import io.ostraka.command.request.cluster.FeatureCompatibilityRequest;
import io.ostraka.command.spec.AdminSpecs;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.member.StoredRules;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.bson.BsonDocument;

/** The commands for query settings, cluster parameters and the feature compatibility version. */
public final class ClusterSettingsCommands {
    private final Consumer<Operation> formatUpgrade;

    private final StoredRules rules;
    private final boolean inCluster;
    private final Consumer<ClusterParameters> retentionCheck;

    public ClusterSettingsCommands(
            StoredRules rules,
            boolean inCluster,
            Consumer<ClusterParameters> retentionCheck,
            Consumer<Operation> formatUpgrade) {
        this.retentionCheck = retentionCheck;
        this.rules = rules;
        this.inCluster = inCluster;

        this.formatUpgrade = formatUpgrade;
    }

    public List<Command<?>> all(UnaryOperator<Command<?>> primaryOnly) {
        return List.of(
                AdminSpecs.SET_FEATURE_COMPATIBILITY_VERSION
                        .withParser(FeatureCompatibilityRequest::parse)
                        .handle((_, operation) -> upgradeFormat(operation)),
                CommandSpec.internal(
                                FeatureCompatibilityRequest.INTERNAL_NAME,
                                CommandRequirements.Kind.CONTROL,
                                Fields::own)
                        .handle((_, operation) -> upgradeFormat(operation)),
                primaryOnly.apply(AdminSpecs.SET_QUERY_SETTINGS
                        .withParser(QuerySettings.Wanted::set)
                        .handle((wanted, operation) -> rules.change(now -> now.with(wanted), operation)
                                .queries()
                                .byHash()
                                .getOrDefault(wanted.hash(), new BsonDocument()))),
                primaryOnly.apply(AdminSpecs.REMOVE_QUERY_SETTINGS
                        .withParser(QuerySettings.Wanted::remove)
                        .handle((wanted, operation) -> change(now -> now.with(wanted), operation))),
                primaryOnly.apply(AdminSpecs.SET_CLUSTER_PARAMETER
                        .withParser(ClusterParameters::parse)
                        .handle(this::setParameter)),
                primaryOnly.apply(AdminSpecs.CONFIGURE_TENANTS
                        .withParser(TenantFields.Change::parse)
                        .handle(this::configureTenants)),
                AdminSpecs.GET_CLUSTER_PARAMETER
                        .withParser(fields -> fields.own())
                        .handle((names, _) -> rules.read().shown(names)),
                primaryOnly.apply(AdminSpecs.SET_USER_WRITE_BLOCK_MODE
                        .withParser(fields ->
                                fields.requiredValue("global").asBoolean().getValue())
                        .handle((blocked, operation) -> change(now -> now.blocking(blocked), operation))));
    }

    private BsonDocument setParameter(BsonDocument parameter, Operation operation) {
        String name = parameter.getFirstKey();
        if (name.equals(ClusterParameters.DIRECT_SHARD_ACCESS) && !inCluster) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Cluster parameter %s applies only to a sharded cluster. Set it through a router.", name);
        }
        if (name.equals(HostPlacement.NAME)) {
            rules.checkPlacement(HostPlacement.DEFAULT.with(parameter.getDocument(name)));
        }
        boolean retains = name.equals(ClusterParameters.DELETED_DATA_RETENTION)
                || name.equals(ClusterParameters.SNAPSHOT_HISTORY);
        return change(
                now -> {
                    ClusterRules changed = now.with(parameter);
                    if (retains) {
                        retentionCheck.accept(changed.parameters());
                    }
                    return changed;
                },
                operation);
    }

    private BsonDocument configureTenants(TenantFields.Change wanted, Operation operation) {
        return change(now -> now.with(wanted), operation);
    }

    private BsonDocument change(UnaryOperator<ClusterRules> how, Operation operation) {
        ClusterRules unused = rules.change(how, operation);
        return new BsonDocument();
    }

    private BsonDocument upgradeFormat(Operation operation) {
        formatUpgrade.accept(operation);
        return new BsonDocument();
    }
}
