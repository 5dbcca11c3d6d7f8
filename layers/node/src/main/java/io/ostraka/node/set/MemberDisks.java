package io.ostraka.node.set;

import io.ostraka.core.operation.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Makes the primary reject writes that only a minority has disk space for. */
@NullMarked
public final class MemberDisks {
    /** The field in which a member reports that it has reached its disk reserve. */
    static final String FULL_FIELD = "diskFull";

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    private MemberDisks() {}

    /** Polls the other voting members until the operation is killed. */
    public static void watch(ReplicaSet set, Operation operation) {
        try {
            while (true) {
                operation.sleep(POLL_INTERVAL);
                if (!set.group().isAlone()) {
                    set.parts().reserve().setFullMembers(fullMembers(set, operation));
                }
            }
        } finally {
            set.parts().reserve().setFullMembers(List.of());
        }
    }

    private static List<String> fullMembers(ReplicaSet set, Operation operation) {
        List<SetConfig.Member> voters = set.config().map(SetConfig::members).orElse(List.of()).stream()
                .filter(SetConfig.Member::votes)
                .toList();
        List<String> full = new ArrayList<>();
        int withSpace = 1;
        for (SetConfig.Member member : voters) {
            if (!set.self().equals(Optional.of(member))) {
                Optional<BsonDocument> status = set.about(member, operation);
                if (status.isPresent() && BsonBoolean.TRUE.equals(status.get().get(FULL_FIELD))) {
                    full.add(member.host());
                } else if (status.isPresent()) {
                    withSpace++;
                }
            }
            if (withSpace > voters.size() / 2) {
                return List.of();
            }
        }
        return full;
    }
}
