package io.ostraka.replicaset;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** The internal commands that members of a replica set send to each other. */
@NullMarked
public final class MemberRequests {
    private MemberRequests() {}

    /** Makes a member wait until the primary adds it to the Raft group. */
    public record JoinSetRequest(
            String set, UUID incarnation, UUID leader, Optional<BsonDocument> members, boolean replacesUsers) {
        public static final String NAME = "_ostrakaJoin";

        public static JoinSetRequest parse(Fields fields) {
            return new JoinSetRequest(
                    fields.ownString(),
                    UUID.fromString(fields.requiredString("incarnation")),
                    UUID.fromString(fields.requiredString("leader")),
                    fields.document("members").map(RawDocument::toBson),
                    fields.bool("replacesUsers", false));
        }

        public BsonDocument toBson() {
            BsonDocument command = new BsonDocument(NAME, new BsonString(set))
                    .append("incarnation", new BsonString(incarnation.toString()))
                    .append("leader", new BsonString(leader.toString()));
            members.ifPresent(value -> command.append("members", value));
            return replacesUsers ? command.append("replacesUsers", BsonBoolean.TRUE) : command;
        }
    }

    /** Reserves a member for the initiator of a replica set, or releases it. */
    public record PromiseRequest(UUID initiator, boolean give) {
        public static final String NAME = "_ostrakaPromise";

        public static PromiseRequest parse(Fields fields) {
            return new PromiseRequest(UUID.fromString(fields.ownString()), fields.bool("give", true));
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(initiator.toString()))
                    .append("give", BsonBoolean.valueOf(give));
        }
    }

    /** Makes the primary write a no-op oplog entry. */
    public record NoopRequest() {
        public static final String NAME = "_ostrakaNoop";

        public static NoopRequest parse(Fields fields) {
            return new NoopRequest();
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonInt32(1));
        }
    }

    /** Requests a member's identity and state. {@code expected} is the member that the sender expects there. */
    public record MemberStatusRequest(Optional<UUID> expected) {
        public static final String NAME = "_ostrakaMember";

        public static MemberStatusRequest parse(Fields fields) {
            return new MemberStatusRequest(fields.string("expected").map(UUID::fromString));
        }

        public BsonDocument toBson() {
            BsonDocument command = new BsonDocument(NAME, new BsonInt32(1));
            expected.ifPresent(id -> command.append("expected", new BsonString(id.toString())));
            return command;
        }
    }

    /** Tells a member of a group where the others are now, or that a forced reconfiguration has replaced the group. */
    public record ForceRequest(UUID incarnation, Map<UUID, String> addresses, boolean superseded) {
        public static final String NAME = "_ostrakaForce";

        public static ForceRequest parse(Fields fields) {
            Map<UUID, String> addresses = new HashMap<>();
            fields.requiredValue("addresses")
                    .asDocument()
                    .forEach((id, host) ->
                            addresses.put(UUID.fromString(id), host.asString().getValue()));
            return new ForceRequest(UUID.fromString(fields.ownString()), addresses, fields.bool("superseded", false));
        }

        public BsonDocument toBson() {
            BsonDocument hosts = new BsonDocument();
            addresses.forEach((id, host) -> hosts.append(id.toString(), new BsonString(host)));
            return new BsonDocument(NAME, new BsonString(incarnation.toString()))
                    .append("addresses", hosts)
                    .append("superseded", BsonBoolean.valueOf(superseded));
        }
    }

    /** Makes the primary hand over to a member. */
    public record HandOverRequest(UUID successor) {
        public static final String NAME = "_ostrakaHandOver";

        public static HandOverRequest parse(Fields fields) {
            return new HandOverRequest(UUID.fromString(fields.ownString()));
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(successor.toString()));
        }
    }
}
