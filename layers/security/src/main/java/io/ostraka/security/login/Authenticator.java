package io.ostraka.security.login;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.command.spec.SecuritySpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.error.MessageJson;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.User;
import io.ostraka.security.audit.AuditLog;
import io.ostraka.security.privilege.Privileges;
import io.ostraka.security.user.Account;
import io.ostraka.security.user.AuthParameters;
import io.ostraka.security.user.QualifiedName;
import io.ostraka.security.user.Scram;
import io.ostraka.security.user.UserDirectory;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import javax.security.auth.x500.X500Principal;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The login commands, and the authentication fields of {@code hello}. Thread-safe. */
@NullMarked
public final class Authenticator {
    private static final Logger LOG = LoggerFactory.getLogger("ACCESS");
    private static final String EXTERNAL = "$external";

    private final UserDirectory directory;
    private final AccountCache accounts;
    private final AuthParameters parameters;
    private final AuditLog audit;
    private final LoginThrottle throttle;

    public Authenticator(UserDirectory directory, AccountCache accounts, AuthParameters parameters, AuditLog audit) {
        this.directory = directory;
        this.accounts = accounts;
        this.parameters = parameters;
        this.audit = audit;
        throttle = new LoginThrottle(parameters::failureDelayMillis);
    }

    public List<Command<?>> commands() {
        return List.of(
                SecuritySpecs.SASL_START.handle(reporting(this::start)),
                SecuritySpecs.SASL_CONTINUE.handle(reporting(this::proceed)),
                SecuritySpecs.AUTHENTICATE.handle(reporting(this::authenticate)),
                SecuritySpecs.LOGOUT.handle((_, operation) -> logOut(operation.client())),
                DiagnosticSpecs.CONNECTION_STATUS.handle(Authenticator::status));
    }

    /** One login command, and what is known of it for the logs. */
    private final class Attempt {
        final long lookupSequence = accounts.nextSequence();
        final Fields fields;
        final Operation operation;
        final Login login;
        Optional<QualifiedName> user = Optional.empty();
        String mechanism = "";

        Attempt(Fields fields, Operation operation) {
            this.fields = fields;
            this.operation = operation;
            login = Login.of(operation.client());
        }

        BsonDocument describe() {
            return user.map(name -> name.toBson("user"))
                    .orElseGet(BsonDocument::new)
                    .append("mechanism", new BsonString(mechanism));
        }
    }

    /** Logs the reason for a failure, and hides it from the client. */
    private BiFunction<Fields, Operation, BsonDocument> reporting(Function<Attempt, BsonDocument> step) {
        return (fields, operation) -> {
            Attempt attempt = new Attempt(fields, operation);
            try {
                return step.apply(attempt);
            } catch (CommandException error) {
                audit.record("authenticate", operation.client(), attempt.describe(), error.number());
                LogEvent.log(
                        LOG.atInfo(),
                        20_000_301,
                        "Authentication from {remote} failed for {login}: {reason}",
                        operation.client().remote(),
                        MessageJson.of(attempt.describe()),
                        String.valueOf(error.getMessage()));
                if (error.code() != ErrorCode.AUTHENTICATION_FAILED) {
                    throw error;
                }
                operation.sleep(Duration.ofMillis(parameters.failureDelayMillis()));
                throw ErrorCode.AUTHENTICATION_FAILED.because("Authentication failed.");
            }
        };
    }

    private BsonDocument start(Attempt attempt) {
        attempt.login.conversation = Optional.empty();
        attempt.login.expectsEmptyMessage = false;
        String mechanism = attempt.fields.requiredString("mechanism");
        Scram scram = Scram.named(mechanism)
                .filter(_ -> parameters.isEnabled(mechanism))
                .orElseThrow(() -> attempt.login.negotiationFailed ? negotiationFailure() : unavailable());
        attempt.mechanism = mechanism;
        ScramExchange exchange = new ScramExchange(scram, payload(attempt.fields));
        QualifiedName user = new QualifiedName(exchange.user(), attempt.fields.database());
        Account account = find(attempt, user);
        if (attempt.login.negotiationFailed && !account.credentials().containsKey(mechanism)) {
            throw negotiationFailure();
        }
        BsonDocument credential = credential(account, mechanism);
        String challenge = exchange.challenge(credential);
        boolean skip = attempt.fields
                .document("options")
                .filter(options -> BsonBoolean.TRUE.equals(options.get("skipEmptyExchange")))
                .isPresent();
        attempt.login.conversation = Optional.of(new Login.Conversation(exchange, user, credential, skip));
        return saslReply(challenge, false);
    }

    private BsonDocument proceed(Attempt attempt) {
        Login login = attempt.login;
        if (login.expectsEmptyMessage) {
            login.expectsEmptyMessage = false;
            return saslReply("", true);
        }
        Login.Conversation conversation = login.conversation.orElseThrow(() ->
                ErrorCode.PROTOCOL_ERROR.because("saslContinue needs a preceding saslStart on the same connection"));
        login.conversation = Optional.empty();
        attempt.mechanism = conversation.exchange().mechanism();
        attempt.user = Optional.of(conversation.user());
        String proof = payload(attempt.fields);
        String signature = throttle.attempt(
                attempt.operation,
                conversation.user(),
                () -> conversation.exchange().verify(proof, conversation.credential()));
        Account account = find(attempt, conversation.user());
        if (!credential(account, attempt.mechanism).equals(conversation.credential())) {
            throw ScramExchange.failure("the password was changed during the login");
        }
        logIn(attempt, account);
        login.expectsEmptyMessage = !conversation.skipEmptyExchange();
        return saslReply(signature, conversation.skipEmptyExchange());
    }

    private BsonDocument authenticate(Attempt attempt) {
        if (!attempt.fields.requiredString("mechanism").equals(AuthParameters.X509)
                || !parameters.isEnabled(AuthParameters.X509)) {
            throw unavailable();
        }
        attempt.mechanism = AuthParameters.X509;
        if (!attempt.fields.database().equals(EXTERNAL)) {
            throw ErrorCode.PROTOCOL_ERROR.because("MONGODB-X509 authentication must use the $external database");
        }
        String subject = attempt.operation
                .client()
                .connection()
                .certificateSubject()
                .orElseThrow(() -> ScramExchange.failure("no verified client certificate"));
        List<String> spellings = spellings(subject);
        Optional<String> requested = attempt.fields.string("user").filter(name -> !name.isEmpty());
        if (requested.isPresent() && !spellings.contains(requested.get())) {
            throw ScramExchange.failure("the user name differs from the certificate's subject " + subject);
        }
        List<String> names = requested.map(List::of).orElse(spellings);
        attempt.user = Optional.of(new QualifiedName(names.getFirst(), EXTERNAL));
        for (String name : names) {
            QualifiedName user = new QualifiedName(name, EXTERNAL);
            Optional<Account> account = directory.find(user, attempt.operation);
            if (account.isPresent()) {
                attempt.user = Optional.of(user);
                logIn(attempt, account.get());
                return new BsonDocument("dbname", new BsonString(EXTERNAL)).append("user", new BsonString(name));
            }
        }
        throw ScramExchange.failure("unknown user");
    }

    /** Returns a subject as OpenSSL prints it and, if that differs, as the JDK does, for example with unescaped letters. */
    private static List<String> spellings(String subject) {
        try {
            String jdkName = new X500Principal(subject).getName();
            return jdkName.equals(subject) ? List.of(subject) : List.of(subject, jdkName);
        } catch (IllegalArgumentException unknownAttribute) {
            return List.of(subject);
        }
    }

    private Account find(Attempt attempt, QualifiedName user) {
        attempt.user = Optional.of(user);
        return directory.find(user, attempt.operation).orElseThrow(() -> ScramExchange.failure("unknown user"));
    }

    private void logIn(Attempt attempt, Account account) {
        Client client = attempt.operation.client();
        if (!account.mayUse(client.connection())) {
            throw ScramExchange.failure("the connection does not satisfy the authentication restrictions");
        }
        if (attempt.login
                .account()
                .filter(current -> !current.name().equals(account.name()))
                .isPresent()) {
            throw ErrorCode.UNAUTHORIZED.because(
                    "This connection is authenticated as another user. Log out or open a new connection.");
        }
        attempt.login.logIn(accounts.entry(account, attempt.lookupSequence), account.name());
        audit.record("authenticate", client.as(attempt.login.user()), attempt.describe(), 0);
    }

    private BsonDocument logOut(Client client) {
        Login login = Login.of(client);
        if (!login.user().equals(User.NOBODY)) {
            audit.record("logout", client.as(login.user()), new BsonDocument(), 0);
        }
        login.logOut();
        return new BsonDocument();
    }

    private static BsonDocument status(Fields fields, Operation operation) {
        Login login = Login.of(operation.client());
        Optional<Account> account = login.account();
        BsonDocument info = new BsonDocument("authenticatedUsers", login.user().toBson())
                .append(
                        "authenticatedUserRoles",
                        QualifiedName.toRoles(account.map(Account::roles).orElse(List.of())));
        if (fields.bool("showPrivileges", false)) {
            info.put(
                    "authenticatedUserPrivileges",
                    account.map(Account::privileges).orElse(Privileges.NONE).toBson());
        }
        return new BsonDocument("authInfo", info);
    }

    /** Adds mechanism negotiation and speculative authentication to a reply. After a failure the driver logs in normally. */
    public RawDocument completeHello(Fields hello, RawDocument reply, Operation operation) {
        RawBuilder result = new RawBuilder().elements(reply);
        try {
            hello.string("saslSupportedMechs")
                    .map(name -> name.split("\\.", 2))
                    .filter(name -> name.length == 2)
                    .flatMap(name -> findForNegotiation(new QualifiedName(name[1], name[0]), operation))
                    .ifPresent(account -> result.put(
                            "saslSupportedMechs",
                            new BsonArray(account.credentials().keySet().stream()
                                    .filter(parameters::isEnabled)
                                    .map(BsonString::new)
                                    .toList())));
            hello.document("speculativeAuthenticate").ifPresent(command -> {
                boolean sasl = "saslStart".equals(command.firstName());
                String database =
                        command.get("db") instanceof BsonString name ? name.getValue() : sasl ? "admin" : EXTERNAL;
                Attempt attempt =
                        new Attempt(new Fields("speculativeAuthenticate", database, command, Map.of()), operation);
                result.put("speculativeAuthenticate", sasl ? start(attempt) : authenticate(attempt));
            });
        } catch (CommandException error) {
            LOG.debug("Speculative authentication failed: {}", error.getMessage());
        }
        return result.build();
    }

    private Optional<Account> findForNegotiation(QualifiedName user, Operation operation) {
        Login login = Login.of(operation.client());
        login.negotiationFailed = false;
        try {
            return directory.find(user, operation);
        } catch (CommandException error) {
            login.negotiationFailed = true;
            throw error;
        }
    }

    /** Returns a retryable error, because the driver chooses the right mechanism on its next connection. */
    private static CommandException negotiationFailure() {
        return ErrorCode.HOST_UNREACHABLE.because(
                "Could not negotiate an authentication mechanism: the server that stores the users was unavailable. Connect again.");
    }

    private static BsonDocument credential(Account account, String mechanism) {
        if (account.credentials().get(mechanism) instanceof BsonDocument credential) {
            return credential;
        }
        throw ScramExchange.failure("the user has no credentials for " + mechanism);
    }

    private static String payload(Fields fields) {
        return new String(
                fields.requiredValue("payload") instanceof BsonBinary binary
                        ? binary.getData()
                        : ScramExchange.decode(fields.requiredString("payload")),
                StandardCharsets.UTF_8);
    }

    private static BsonDocument saslReply(String payload, boolean done) {
        return new BsonDocument("conversationId", new BsonInt32(1))
                .append("done", BsonBoolean.valueOf(done))
                .append("payload", new BsonBinary(payload.getBytes(StandardCharsets.UTF_8)));
    }

    private static CommandException unavailable() {
        return ErrorCode.MECHANISM_UNAVAILABLE.because(
                "The authentication mechanism is unknown or not enabled. See the authenticationMechanisms parameter.");
    }
}
