package io.ostraka.node.command;

import io.ostraka.node.member.Member;
import io.ostraka.node.member.StoredRules;
import io.ostraka.wire.command.Command;
import io.ostraka.wire.command.Fields;
import io.ostraka.wire.command.Needs;
import io.ostraka.wire.command.Operation;
import io.ostraka.wire.common.ClusterParameters;
import io.ostraka.wire.common.ClusterRules;
import io.ostraka.wire.common.QuerySettings;
import io.ostraka.wire.request.FeatureCompatibilityRequest;
import java.util.List;
import java.util.function.UnaryOperator;
import org.bson.BsonDocument;

/** What holds for the requests of a whole set, or of a cluster: see {@link QuerySettings} and {@link ClusterParameters}. */
final class RuleCommands {
    private final Member member;
    private final StoredRules rules;

    RuleCommands(Member member) {
        this.member = member;
        rules = member.rules();
    }

    List<Command<?>> all() {
        return List.of(
                SetCommand.admin(
                        FeatureCompatibilityRequest.NAME,
                        Needs.Kind.CONTROL,
                        FeatureCompatibilityRequest::parse,
                        (_, operation) -> upgradeFormat(operation)),
                SetCommand.internal(
                        FeatureCompatibilityRequest.INTERNAL_NAME,
                        Fields::own,
                        (_, operation) -> upgradeFormat(operation)),
                StateGate.of(
                        SetCommand.admin(
                                "setQuerySettings",
                                Needs.Kind.WRITE,
                                QuerySettings.Wanted::set,
                                (wanted, operation) -> rules.change(now -> now.with(wanted), operation)
                                        .queries()
                                        .byHash()
                                        .get(wanted.hash())),
                        member),
                StateGate.of(
                        SetCommand.admin(
                                "removeQuerySettings",
                                Needs.Kind.WRITE,
                                QuerySettings.Wanted::remove,
                                (wanted, operation) -> change(now -> now.with(wanted), operation)),
                        member),
                StateGate.of(
                        SetCommand.admin(
                                "setClusterParameter",
                                Needs.Kind.WRITE,
                                ClusterParameters::parse,
                                (parameter, operation) -> change(now -> now.with(parameter), operation)),
                        member),
                SetCommand.admin(
                        "getClusterParameter",
                        Needs.Kind.STATELESS,
                        fields -> fields.own(),
                        (names, _) -> rules.all().shown(names)),
                StateGate.of(
                        SetCommand.admin(
                                "setUserWriteBlockMode",
                                Needs.Kind.WRITE,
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
