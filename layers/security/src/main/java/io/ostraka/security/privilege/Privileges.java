package io.ostraka.security.privilege;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** An immutable set of actions on resources. */
@NullMarked
public final class Privileges {
    public static final String ANY_ACTION = "anyAction";
    public static final Privileges NONE = new Privileges(Stream.empty());

    /** One action on one resource. */
    public record Grant(String action, Resource resource) {}

    private final Set<Grant> grants;
    private final Map<String, List<Resource>> byAction = new HashMap<>();

    public Privileges(Stream<Grant> grants) {
        this.grants = grants.collect(Collectors.toCollection(LinkedHashSet::new));
        this.grants.forEach(grant ->
                byAction.computeIfAbsent(grant.action(), _ -> new ArrayList<>()).add(grant.resource()));
    }

    /** Parses {@code [{resource, actions}]}. */
    public static Privileges parse(List<BsonValue> privileges) {
        return new Privileges(privileges.stream().map(BsonValue::asDocument).flatMap(privilege -> {
            Resource resource = Resource.parse(privilege.getDocument("resource"));
            return privilege.getArray("actions").stream()
                    .map(action -> new Grant(action.asString().getValue(), resource));
        }));
    }

    public Stream<Grant> grants() {
        return grants.stream();
    }

    public boolean allows(String action, Resource target) {
        return grantsExactly(action, target) || grantsExactly(ANY_ACTION, target);
    }

    private boolean grantsExactly(String action, Resource target) {
        for (Resource resource : byAction.getOrDefault(action, List.of())) {
            if (resource.covers(target)) {
                return true;
            }
        }
        return false;
    }

    public Privileges plus(Privileges other) {
        return new Privileges(Stream.concat(grants(), other.grants()));
    }

    public Privileges minus(Privileges other) {
        return new Privileges(grants().filter(grant -> !other.grants.contains(grant)));
    }

    public BsonArray toBson() {
        Map<Resource, Set<BsonString>> byResource = new LinkedHashMap<>();
        grants.forEach(grant -> byResource
                .computeIfAbsent(grant.resource(), _ -> new TreeSet<>())
                .add(new BsonString(grant.action())));
        BsonArray array = new BsonArray();
        byResource.forEach((resource, actions) -> array.add(new BsonDocument("resource", resource.toBson())
                .append("actions", new BsonArray(List.copyOf(actions)))));
        return array;
    }
}
