package io.ostraka.router.gather;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.placement.ShardId;
import io.ostraka.wire.replicaset.ReplicaSetClient.MemberReply;

/** What one shard answered. */
public sealed interface ShardAnswer {
    ShardId shard();

    /** A reply with {@code ok: 1}. */
    record Done(ShardId shard, MemberReply fromMember) implements ShardAnswer {
        public RawDocument reply() {
            return fromMember.reply();
        }
    }

    /** It did not, or nobody knows. */
    record Failed(ShardId shard, CommandException error) implements ShardAnswer {}

    /** The reply, or the error thrown, with the shard's name in its text where it is not the router's to handle. */
    default RawDocument replyOrThrow() {
        return memberReplyOrThrow().reply();
    }

    default MemberReply memberReplyOrThrow() {
        return switch (this) {
            case Done done -> done.fromMember();
            case Failed failed -> throw failed.error();
        };
    }
}
