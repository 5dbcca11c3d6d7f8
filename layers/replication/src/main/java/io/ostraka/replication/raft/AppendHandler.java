package io.ostraka.replication.raft;

import io.ostraka.replication.raft.patch.ElectionTimer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.NullMarked;

/** Stores a leader's entries, and replies once they are on disk. Thread-safe. */
@NullMarked
final class AppendHandler {
    private final DurabilityGate gate;
    private final LogDirectory directory;
    private final Divergence divergence;

    AppendHandler(DurabilityGate gate, LogDirectory directory, Divergence divergence) {
        this.gate = gate;
        this.directory = directory;
        this.divergence = divergence;
    }

    AppendEntriesReplyProto append(RaftServer.Division division, AppendEntriesRequestProto request) throws IOException {
        if (request.getEntriesCount() == 0 && !request.hasPreviousLog()) {
            return gate.withSyncedTerm(() -> submit(division, request));
        }
        return gate.withSyncedLog(division.getRaftLog(), () -> store(division, request));
    }

    private AppendEntriesReplyProto store(RaftServer.Division division, AppendEntriesRequestProto request)
            throws IOException {
        List<TermIndex> positions = positions(request);
        divergence.check(division, request.getLeaderTerm(), positions);
        divergence.checkOrigins(division, request);
        RaftLog log = division.getRaftLog();
        if (request.getEntriesCount() > 0 && log.contains(positions.getLast())) {
            return confirm(division, request, positions.getLast());
        }
        for (LogEntryProto entry : request.getEntriesList()) {
            if (entry.hasConfigurationEntry()) {
                ElectionTimer.prepareForPromotion(division);
                break;
            }
        }
        for (LogEntryProto entry : request.getEntriesList()) {
            TermIndex stored = log.getTermIndex(entry.getIndex());
            if (stored == null) {
                break;
            }
            if (stored.getTerm() != entry.getTerm()) {
                return directory.truncate(entry.getIndex(), () -> submit(division, request));
            }
        }
        return submit(division, request);
    }

    private static List<TermIndex> positions(AppendEntriesRequestProto request) {
        List<TermIndex> positions = new ArrayList<>();
        if (request.hasPreviousLog()) {
            positions.add(TermIndex.valueOf(request.getPreviousLog()));
        }
        for (LogEntryProto entry : request.getEntriesList()) {
            positions.add(TermIndex.valueOf(entry));
        }
        return positions;
    }

    /** Acknowledges entries that the log already has. Given them again, Ratis would forget the configurations that follow them. */
    private AppendEntriesReplyProto confirm(
            RaftServer.Division division, AppendEntriesRequestProto request, TermIndex last) throws IOException {
        AppendEntriesReplyProto reply = submit(
                division,
                request.toBuilder()
                        .clearEntries()
                        .setPreviousLog(last.toProto())
                        .build());
        var result = reply.toBuilder().setIsHearbeat(false);
        if (reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS) {
            result.setMatchIndex(last.getIndex()).setNextIndex(last.getIndex() + 1);
        }
        return result.build();
    }

    private AppendEntriesReplyProto submit(RaftServer.Division division, AppendEntriesRequestProto request)
            throws IOException {
        Future<AppendEntriesReplyProto> reply = ((RaftServerAsynchronousProtocol) division).appendEntriesAsync(request);
        return gate.awaitWrite(division, reply);
    }
}
