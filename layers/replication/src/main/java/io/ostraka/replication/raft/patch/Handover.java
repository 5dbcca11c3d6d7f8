package io.ostraka.replication.raft.patch;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.NullMarked;

/**
 * Starts a transfer of leadership. If its request to the successor fails at once, Ratis keeps it pending without a timeout. The leader
 * would then reject every write, while its heartbeats keep the others from replacing it.
 */
@NullMarked
public final class Handover {
    private Handover() {}

    public static CompletableFuture<RaftClientReply> start(RaftServer server, TransferLeadershipRequest request)
            throws IOException {
        RaftServer.Division division = server.getDivision(request.getRaftGroupId());
        CompletableFuture<RaftClientReply> reply = server.transferLeadershipAsync(request);
        return reply.whenComplete((_, _) -> {
            try {
                RatisInternals.clearEndedHandover(division);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }
}
