package io.ostraka.server.process;

import io.ostraka.command.admin.Parameters;
import io.ostraka.command.admin.ProcessState;
import io.ostraka.command.dispatch.AccessControl;
import io.ostraka.core.task.TaskScope;
import io.ostraka.node.command.support.StateGate;
import io.ostraka.node.member.Member;
import io.ostraka.security.RoleBasedAccess;
import io.ostraka.security.audit.AuditLog;
import io.ostraka.security.user.AuthParameters;
import io.ostraka.security.user.ConfigUserDirectory;
import io.ostraka.security.user.LocalUserDirectory;
import io.ostraka.security.user.UserDirectory;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Builds the access control of a member or router, and owns its audit log. */
@NullMarked
final class ProcessAccess implements AutoCloseable {
    private final ProcessSettings settings;
    private final AuthParameters parameters;
    private volatile @Nullable AuditLog audit;

    ProcessAccess(ProcessSettings settings) {
        this.settings = settings;
        parameters = new AuthParameters(
                settings.key()::acceptsCertificate, settings.host().isPresent());
    }

    /** Returns the given server parameters and those of authentication. */
    List<Parameters.Parameter> withParameters(List<Parameters.Parameter> others) {
        return Stream.concat(others.stream(), parameters.all().stream()).toList();
    }

    AccessControl forRouter(ProcessState process, ReplicaSetClient config) {
        return create(process, new ConfigUserDirectory(config));
    }

    AccessControl forMember(ProcessState process, Member member, MemberProcess.Kind kind, UserPublisher publisher) {
        return create(
                process,
                new LocalUserDirectory(
                        new MemberUserStore(member.snapshots(), member.atomicWrite(), member.set()),
                        parameters,
                        settings.ids(),
                        query -> Foundation.filter(settings, query),
                        // Without --replSet, the store rejects only the commands that would change something.
                        command -> member.set().standalone().isMaintenance()
                                ? command
                                : StateGate.of(command, member.set()),
                        () -> Collections.max(List.of(
                                        member.clock().clusterTime(),
                                        member.clock().reading()))
                                .getValue(),
                        () -> kind != MemberProcess.Kind.CONFIG && MemberHealth.hasShardData(member),
                        kind == MemberProcess.Kind.SHARD,
                        publisher::changed));
    }

    private AccessControl create(ProcessState process, UserDirectory directory) {
        SecuritySettings security = settings.security();
        try {
            AuditLog log = new AuditLog(security.auditPath(), settings.clock());
            audit = log;
            return new RoleBasedAccess(security.authorization(), process, directory, parameters, log, settings.clock());
        } catch (IOException error) {
            throw new StartRefused("Cannot write to the file given by --auditPath: " + error);
        }
    }

    /** Starts syncing the audit log. The access control must have been built. */
    void start(TaskScope tasks) {
        Objects.requireNonNull(audit).start(tasks);
    }

    @Override
    public void close() {
        AuditLog log = audit;
        if (log != null) {
            log.close();
        }
    }
}
