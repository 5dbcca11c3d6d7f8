package io.ostraka.replication.raft;

import org.apache.ratis.conf.Parameters;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.jspecify.annotations.NullMarked;

/** Supplies Ratis, which instantiates this class by name, with {@link MemberRpc} and {@link PipelinedAppender}. */
@NullMarked
public final class MemberRpcType implements RpcType {
    static final String CONTEXT = "ostraka.context";

    @Override
    public String name() {
        return MemberRpcType.class.getName();
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
        return new Factory(parameters.getNonNull(CONTEXT, RaftContext.class));
    }

    private record Factory(RaftContext context) implements ServerFactory {
        @Override
        public RpcType getRpcType() {
            return new MemberRpcType();
        }

        @Override
        public RaftServerRpc newRaftServerRpc(RaftServer server) {
            return new MemberRpc(server, context);
        }

        @Override
        public LogAppender newLogAppender(RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
            return new PipelinedAppender(LogAppender.newLogAppenderDefault(server, leader, follower), context);
        }
    }
}
