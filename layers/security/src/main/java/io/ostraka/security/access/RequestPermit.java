package io.ostraka.security.access;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.QuotedValues;
import io.ostraka.core.operation.Permit;
import io.ostraka.core.operation.VisibleFields;
import io.ostraka.core.placement.Namespace;
import io.ostraka.security.privilege.Privileges;
import io.ostraka.security.privilege.Resource;
import io.ostraka.security.user.Account;
import io.ostraka.security.user.QualifiedName;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonNumber;
import org.bson.BsonString;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Records the privileges that authorized a request, and the part of a listing that its user may see. Thread-safe. */
@NullMarked
public final class RequestPermit implements Permit {
    private static final String BUCKETS_PREFIX = "system.buckets.";
    private static final QualifiedName ROOT = new QualifiedName("root", "admin");
    private static final QualifiedName DIRECT_SHARD_OPERATIONS = new QualifiedName("directShardOperations", "admin");

    private static final Set<ErrorCode> WITHOUT_VALUES = Set.of(
            ErrorCode.UNAUTHORIZED,
            ErrorCode.OPTION_NOT_SUPPORTED_ON_VIEW,
            ErrorCode.COMMAND_NOT_SUPPORTED_ON_VIEW,
            ErrorCode.MAX_TIME_MS_EXPIRED,
            ErrorCode.INTERRUPTED,
            ErrorCode.EXCEEDED_MEMORY_LIMIT);

    private final Set<Privileges.Grant> required = new HashSet<>(2);
    private final Set<Resource> reachable = new HashSet<>(2);
    private volatile Optional<UnaryOperator<Stream<RawDocument>>> restriction = Optional.empty();

    private final Set<Resource> withoutDocuments = new HashSet<>(0);
    private volatile boolean reachedHiddenSource;
    private volatile Optional<Resource> hinted = Optional.empty();
    private volatile boolean hidesErrors;
    private volatile Map<Namespace, VisibleFields> visibleFields = Map.of();

    private final Privileges held;
    private final List<QualifiedName> roles;

    public RequestPermit(Account account) {
        held = account.privileges();
        roles = account.roles();
    }

    @Override
    public boolean mayBypassWriteBlock() {
        return held.allows("bypassWriteBlockingMode", Resource.CLUSTER);
    }

    @Override
    public boolean mayAccessShardDirectly(boolean writes, boolean declared) {
        // Applications often log in as root, so its privileges show no intent.
        if (roles.contains(ROOT) && !roles.contains(DIRECT_SHARD_OPERATIONS)) {
            return declared;
        }
        return held.allows("issueDirectShardOperations", Resource.CLUSTER)
                || (!writes && held.allows("readBackupFile", Resource.CLUSTER));
    }

    @Override
    public boolean mayListOperations() {
        return held.allows("inprog", Resource.CLUSTER);
    }

    synchronized void add(String action, Resource resource) {
        required.add(new Privileges.Grant(action, resource));
        reachable.add(resource);
    }

    synchronized List<Privileges.Grant> required() {
        return List.copyOf(required);
    }

    @Override
    public boolean mayRead(String database) {
        return held.allows("find", Resource.ofDatabase(database));
    }

    /** Whether execution has read a collection on the user's behalf on which they lack {@code find}. */
    boolean reachedHiddenSource() {
        return reachedHiddenSource;
    }

    /** Records that the request sees only the fields of a collection that {@link MonitoredRecords} allows. */
    synchronized void omitDocumentsOf(Resource records) {
        withoutDocuments.add(records);
    }

    synchronized Set<Resource> withoutDocuments() {
        return Set.copyOf(withoutDocuments);
    }

    /** Adds to the earlier restrictions. */
    synchronized void restrictRows(UnaryOperator<Stream<RawDocument>> visible) {
        UnaryOperator<Stream<RawDocument>> earlier = restriction.orElse(UnaryOperator.identity());
        restriction = Optional.of(rows -> visible.apply(earlier.apply(rows)));
    }

    @Override
    public synchronized void check(Namespace namespace) {
        Resource target = Resource.ofCollection(namespace.database(), namespace.collection());
        // A time series stores its own buckets, and a cluster action, such as a statistic, spans all collections.
        if (!reachable.contains(target)
                && !reachable.contains(
                        Resource.ofCollection(namespace.database(), BUCKETS_PREFIX + namespace.collection()))
                && !reachable.contains(Resource.CLUSTER)
                && reachable.stream().noneMatch(resource -> resource.covers(target))) {
            throw ErrorCode.UNAUTHORIZED.because("not authorized to access %s with this command", namespace);
        }
    }

    @Override
    public synchronized void extendTo(Namespace namespace) {
        if (isHidden(namespace)) {
            reachedHiddenSource = true;
        }
        reachable.add(Resource.ofCollection(namespace.database(), namespace.collection()));
    }

    private boolean isHidden(Namespace namespace) {
        String name = namespace.collection();
        String visibleName = name.startsWith(BUCKETS_PREFIX) ? name.substring(BUCKETS_PREFIX.length()) : name;
        return !held.allows("find", Resource.ofCollection(namespace.database(), name))
                && !held.allows("find", Resource.ofCollection(namespace.database(), visibleName));
    }

    @Override
    public void protectView(
            Namespace view, Namespace source, List<Namespace> joined, boolean removesFields, boolean quotesValues) {
        boolean hidesSource = isHidden(source);
        if (hidesSource
                && removesFields
                && hinted.equals(Optional.of(Resource.ofCollection(view.database(), view.collection())))) {
            throw ErrorCode.UNAUTHORIZED.because(
                    "not authorized to use a hint on the view %s, because an index could reveal a field that the view removes. Omit the hint, or grant find on its source.",
                    view);
        }
        if (quotesValues && (hidesSource || joined.stream().anyMatch(this::isHidden))) {
            hidesErrors = true;
        }
    }

    @Override
    public synchronized void protectOrder(Namespace collection, Supplier<VisibleFields> visible) {
        if (isHidden(collection) && !VisibleFields.NONE.equals(visibleFields.get(collection))) {
            Map<Namespace, VisibleFields> all = new HashMap<>(visibleFields);
            all.merge(collection, visible.get(), (one, other) -> one.equals(other) ? one : VisibleFields.NONE);
            visibleFields = Map.copyOf(all);
        }
    }

    @Override
    public Map<Namespace, VisibleFields> visibleFields() {
        return visibleFields;
    }

    /** Records the collection or view to which a request's {@code hint} applies, unless it selects the natural order or {@code _id}. */
    public void noteHint(String database, RawDocument request) {
        RawCursor target = request.cursor();
        BsonValue hint = request.get("hint");
        boolean namesIndex =
                (hint instanceof BsonString name && !name.getValue().equals("_id_"))
                        || (hint instanceof BsonDocument pattern
                                && !pattern.isEmpty()
                                && !pattern.containsKey("$natural")
                                && !(pattern.size() == 1
                                        && pattern.get("_id") instanceof BsonNumber direction
                                        && direction.doubleValue() == 1));
        if (namesIndex && target.next() && target.type() == BsonType.STRING) {
            hinted = Optional.of(Resource.ofCollection(database, target.string()));
        }
    }

    /** Makes a {@code getMore} hide the errors that its cursor's first request would. */
    void inheritFrom(RequestPermit opener) {
        opener.withoutDocuments().forEach(this::omitDocumentsOf);
        opener.visibleFields.forEach((collection, visible) -> protectOrder(collection, () -> visible));
        if (opener.hidesErrors) {
            hidesErrors = true;
        }
    }

    /** Returns an error without its message if that could quote a document that the user cannot read. */
    public CommandException visible(CommandException error) {
        if ((error.code() == ErrorCode.DUPLICATE_KEY || error.code() == ErrorCode.CANNOT_CONVERT_INDEX_TO_UNIQUE)
                && reachesUnreadableData()) {
            // An index build, collMod or a sharding command quotes the keys of stored documents.
            return error.code().because("%s", QuotedValues.remove(String.valueOf(error.getMessage())));
        }
        return hidesErrors && error.code().kind() == ErrorCode.Kind.USER && !WITHOUT_VALUES.contains(error.code())
                ? error.withMessage(
                        "The read of a view failed with " + error.codeName()
                                + ". The details could quote a document that the view hides; to see them, repeat it as a user with find on the collections that the view reads.")
                : error;
    }

    private synchronized boolean reachesUnreadableData() {
        return reachable.stream()
                .anyMatch(resource -> !resource.collection().isEmpty() && !held.allows("find", resource));
    }

    @Override
    public boolean hidesRows() {
        return restriction.isPresent();
    }

    @Override
    public List<RawDocument> visible(List<RawDocument> rows) {
        return restriction.map(visible -> visible.apply(rows.stream()).toList()).orElse(rows);
    }
}
