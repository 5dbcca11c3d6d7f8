package io.ostraka.node.command.maintenance;

import io.ostraka.command.admin.ClusterParameters;
import io.ostraka.command.admin.ClusterRules;
import io.ostraka.command.admin.QuerySettings;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.FeatureCompatibilityRequest;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.command.support.ParsedCommand;
import io.ostraka.node.command.support.StateGate;
import io.ostraka.node.member.Member;
import io.ostraka.node.member.StoredRules;
import java.util.List;
import java.util.function.UnaryOperator;
import org.bson.BsonDocument;

/** The commands for query settings, cluster parameters and the feature compatibility version. */
public final class ClusterSettingsCommands {
    private final Member member;
    private final StoredRules rules;

    public ClusterSettingsCommands(Member member) {
        this.member = member;
        rules = member.rules();
    }

    public List<Command<?>> all() {
        return List.of(
                ParsedCommand.admin(
                        FeatureCompatibilityRequest.NAME,
                        CommandRequirements.Kind.CONTROL,
                        FeatureCompatibilityRequest::parse,
                        (_, operation) -> upgradeFormat(operation)),
                ParsedCommand.internal(
                        FeatureCompatibilityRequest.INTERNAL_NAME,
                        Fields::own,
                        (_, operation) -> upgradeFormat(operation)),
                StateGate.of(
                        ParsedCommand.admin(
                                "setQuerySettings",
                                CommandRequirements.Kind.WRITE,
                                QuerySettings.Wanted::set,
                                (wanted, operation) -> rules.change(now -> now.with(wanted), operation)
                                        .queries()
                                        .byHash()
                                        .get(wanted.hash())),
                        member),
                StateGate.of(
                        ParsedCommand.admin(
                                "removeQuerySettings",
                                CommandRequirements.Kind.WRITE,
                                QuerySettings.Wanted::remove,
                                (wanted, operation) -> change(now -> now.with(wanted), operation)),
                        member),
                StateGate.of(
                        ParsedCommand.admin(
                                "setClusterParameter",
                                CommandRequirements.Kind.WRITE,
                                ClusterParameters::parse,
                                (parameter, operation) -> change(now -> now.with(parameter), operation)),
                        member),
                ParsedCommand.admin(
                        "getClusterParameter",
                        CommandRequirements.Kind.STATELESS,
                        fields -> fields.own(),
                        (names, _) -> rules.all().shown(names)),
                StateGate.of(
                        ParsedCommand.admin(
                                "setUserWriteBlockMode",
                                CommandRequirements.Kind.WRITE,
                                fields -> fields.requiredValue("global")
                                        .asBoolean()
                                        .getValue(),
                                (blocked, operation) -> change(now -> now.blocking(blocked), operation)),
                        member));
    }

    private BsonDocument change(UnaryOperator<ClusterRules> how, Operation operation) {
        ClusterRules unused = rules.change(how, operation);
        return new BsonDocument();
    }

    private BsonDocument upgradeFormat(Operation operation) {
        member.upgradeFormat(operation);
        return new BsonDocument();
    }
}
