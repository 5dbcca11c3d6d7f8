package io.ostraka.security;

import io.ostraka.command.admin.ProcessState;
import io.ostraka.command.dispatch.AccessControl;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.CommandTrait;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.command.spec.SecuritySpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Effect;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Permit;
import io.ostraka.core.operation.User;
import io.ostraka.core.time.Clock;
import io.ostraka.security.access.Authorizer;
import io.ostraka.security.access.Caller;
import io.ostraka.security.access.RequestPermit;
import io.ostraka.security.access.ViewExplain;
import io.ostraka.security.audit.AuditLog;
import io.ostraka.security.login.AccountCache;
import io.ostraka.security.login.Authenticator;
import io.ostraka.security.login.Login;
import io.ostraka.security.user.Account;
import io.ostraka.security.user.AuthParameters;
import io.ostraka.security.user.ConfigUserDirectory;
import io.ostraka.security.user.UserDirectory;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.bson.BsonInvalidOperationException;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Authenticates, authorizes and audits the commands of a process's clients. Thread-safe. */
@NullMarked
public final class RoleBasedAccess implements AccessControl {
    private static final long LOOKUP_TIMEOUT_MILLIS = 5_000;
    private static final Set<String> USER_CHANGES = SecuritySpecs.USER_MANAGEMENT.stream()
            .filter(spec -> spec.needs().kind() == CommandRequirements.Kind.WRITE)
            .map(CommandSpec::name)
            .collect(Collectors.toUnmodifiableSet());

    private final boolean enforced;
    private final UserDirectory directory;
    private final AuthParameters parameters;
    private final AuditLog audit;
    private final Clock clock;
    private final AccountCache accounts;
    private final Authenticator authenticator;
    private final Authorizer authorizer;
    private volatile boolean hadUsers;

    /** Unless {@code enforced} is set, clients can log in but need not, and may do anything. */
    public RoleBasedAccess(
            boolean enforced,
            ProcessState host,
            UserDirectory directory,
            AuthParameters parameters,
            AuditLog audit,
            Clock clock) {
        this.enforced = enforced;
        this.directory = directory;
        this.parameters = parameters;
        this.audit = audit;
        this.clock = clock;
        accounts = new AccountCache(directory, parameters, clock);
        authenticator = new Authenticator(directory, accounts, parameters, audit);
        authorizer = new Authorizer(host, directory instanceof ConfigUserDirectory);
    }

    @Override
    public List<Command<?>> commands() {
        List<Command<?>> all = new ArrayList<>(directory.commands());
        all.addAll(authenticator.commands());
        all.add(SecuritySpecs.INVALIDATE_USER_CACHE.handle((_, _) -> {
            accounts.invalidate();
            return new BsonDocument();
        }));
        // The audit log records the message as this command's argument.
        all.add(SecuritySpecs.LOG_APPLICATION_MESSAGE
                .withParser(Fields::ownString)
                .handle((_, _) -> new BsonDocument()));
        return all;
    }

    @Override
    public RawDocument run(
            Command<?> command, Fields fields, Client sender, BiFunction<RawDocument, Client, RawDocument> next) {
        String name = command.name();
        if (sender.ofCluster()) {
            return execute(name, fields.body(), sender, next);
        }
        if (command.needs().scope() == CommandRequirements.Scope.NONE) {
            RawDocument reply = next.apply(fields.body(), sender);
            return name.equals("hello") || name.equals("isMaster")
                    ? authenticator.completeHello(fields, reply, lookup(sender))
                    : reply;
        }
        Login login = Login.of(sender);
        RawDocument body = fields.body();
        Client client = sender;
        if (enforced) {
            Authorizer.Authorized authorized = authorize(command, fields, sender, login);
            body = authorized.body();
            client = sender.as(login.user(), authorized.permit());
        }
        if (!audit.covers(command, fields)) {
            return execute(name, body, client, next);
        }
        int result = ErrorCode.INTERNAL_ERROR.number();
        try {
            RawDocument reply = execute(name, body, client, next);
            result = 0;
            return reply;
        } catch (CommandException error) {
            result = error.number();
            throw error;
        } finally {
            audit.command(command, fields, sender.as(login.user()), result);
        }
    }

    @Override
    public boolean watches(Command<?> command) {
        return USER_CHANGES.contains(command.name());
    }

    @Override
    public boolean requiresLogin() {
        return enforced;
    }

    @Override
    public void recordEffects(Operation operation, int result) {
        Client client = operation.client();
        List<Effect> effects = operation.writes().effects().all();
        if (!USER_CHANGES.contains(operation.command())
                && effects.stream().anyMatch(effect -> effect.type().equals(Effect.AUTH_MUTATION))) {
            accounts.invalidate();
        }
        Optional<User> user = client.ofCluster()
                ? client.user().origin()
                : Optional.of(Login.of(client).user());
        if (user.isPresent() && !USER_CHANGES.contains(operation.command())) {
            effects.forEach(effect -> audit.effect(effect, operation, client.as(user.get()), result));
        }
    }

    private RawDocument execute(
            String name, RawDocument body, Client client, BiFunction<RawDocument, Client, RawDocument> next) {
        if (!USER_CHANGES.contains(name)) {
            return client.permit() instanceof RequestPermit permit
                    ? executeWithin(permit, name, body, client, next)
                    : next.apply(body, client);
        }
        try {
            RawDocument reply = next.apply(body, client);
            if (!name.equals("createUser") && !name.equals("createRole")) {
                accounts.invalidate();
                directory.changed();
            }
            return reply;
        } finally {
            // A failed change may have been applied, but must not lock every user out during a config server outage.
            accounts.expire();
        }
    }

    /** Only execution finds out whether a request reads a view, and so what its reply may reveal. */
    private static RawDocument executeWithin(
            RequestPermit permit,
            String name,
            RawDocument body,
            Client client,
            BiFunction<RawDocument, Client, RawDocument> next) {
        if (CrudSpecs.isQuery(name) && body.get("$db") instanceof BsonString database) {
            permit.noteHint(database.getValue(), body);
        }
        try {
            if (name.equals("analyzeShardKey") || name.equals("setQuerySettings")) {
                return permit.visible(List.of(next.apply(body, client))).getFirst();
            }
            return name.equals("explain")
                    ? ViewExplain.run(body, permit, request -> next.apply(request, client))
                    : next.apply(body, client);
        } catch (CommandException error) {
            throw permit.visible(error);
        }
    }

    private Authorizer.Authorized authorize(Command<?> command, Fields fields, Client client, Login login) {
        try {
            Optional<Account> account = login.account();
            if (account.isEmpty()) {
                if (isSetup(command, fields, client)) {
                    return new Authorizer.Authorized(fields.body(), Permit.UNRESTRICTED);
                }
                throw ErrorCode.UNAUTHORIZED.because("Command %s requires authentication", command.name());
            }
            if (!hadUsers) {
                hadUsers = true;
            }
            return authorizer.authorize(
                    command,
                    fields,
                    new Caller(
                            login.user(),
                            account.get(),
                            command.name(),
                            fields.database(),
                            new RequestPermit(account.get())));

        } catch (BsonInvalidOperationException wrong) {
            throw ErrorCode.TYPE_MISMATCH.because(
                    "A value in the command '%s' is missing or has the wrong type: %s",
                    command.name(), String.valueOf(wrong.getMessage()));
        } catch (CommandException error) {
            if (error.code() == ErrorCode.UNAUTHORIZED) {
                audit.denial(command, fields, client.as(login.user()), error);
            }
            throw error;
        }
    }

    /** Whether the localhost exception applies. Once closed, it stays closed until a restart. */
    private boolean isSetup(Command<?> command, Fields fields, Client client) {
        if (hadUsers
                || !parameters.localhostException()
                || client.connection().isProxied()
                || !command.is(CommandTrait.LOCALHOST_SETUP)
                || !Set.of("admin", "$external").contains(fields.database())
                || client.connection()
                        .remoteAddress()
                        .filter(InetAddress::isLoopbackAddress)
                        .isEmpty()) {
            return false;
        }
        if (!directory.allowsSetup()) {
            return false;
        }
        if (!directory.isEmpty(lookup(client))) {
            hadUsers = true;
        }
        return !hadUsers;
    }

    private Operation lookup(Client client) {
        return new Operation(
                0,
                client,
                "usersInfo",
                RawDocument.EMPTY,
                Operation.Options.of("admin"),
                Deadline.in(clock, LOOKUP_TIMEOUT_MILLIS),
                clock.nanos());
    }
}
