package io.ostraka.replication.raft;

import io.ostraka.replication.raft.DurableState.Item;
import io.ostraka.replication.raft.RunHistory.Count;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Checks state machine safety, leader completeness and the outcomes of proposals against one history. Thread-safe. */
@NullMarked
final class StateChecker {
    private final RunHistory history;
    private final List<Item> applied = new ArrayList<>();
    private final Map<Long, Integer> offsets = new HashMap<>();
    private final Set<Long> rejected = new HashSet<>();

    /** The offset of the last acknowledged proposal of each term. */
    private final NavigableMap<Long, Integer> acknowledged = new TreeMap<>();

    StateChecker(RunHistory history) {
        this.history = history;
    }

    /** Checks that a member's state is still a prefix of the history, or extends the history. */
    synchronized void holds(String member, int offset, Item item) {
        if (offset < applied.size()) {
            if (!applied.get(offset).equals(item)) {
                reportConflict(member, offset, item);
            }
        } else if (offset > applied.size()) {
            history.violate("State machine safety: " + member + " has skipped proposals before " + item);
        } else {
            applied.add(item);
            if (item.id() != 0 && offsets.put(item.id(), offset) != null) {
                history.violate("State machine safety: " + member + " has applied " + item + " a second time");
            }
            if (rejected.contains(item.id())) {
                history.violate("Outcome: " + member + " has applied " + item + ", which was refused or discarded");
            }
        }
    }

    private void reportConflict(String member, int offset, Item item) {
        boolean lost = acknowledged.values().stream().anyMatch(last -> last >= offset);
        history.violate((lost ? "Acknowledged proposals are lost: " : "State machine safety: ") + member + " has "
                + item + " where the history has " + applied.get(offset));
    }

    synchronized void acknowledge(Item item) {
        Integer offset = offsets.get(item.id());
        if (offset == null || !applied.get(offset).equals(item)) {
            history.violate("Outcome: " + item + " was acknowledged, but not applied with these bytes and position");
            return;
        }
        acknowledged.merge(item.term(), offset, Math::max);
        history.count(Count.ACKNOWLEDGED_PROPOSALS, 1);
    }

    synchronized void reject(long id) {
        rejected.add(id);
        Integer offset = offsets.get(id);
        if (offset != null) {
            history.violate("Outcome: " + applied.get(offset) + " was applied, but reported as refused or discarded");
        }
    }

    /** Checks that a primary, whose state has {@code size} items, has the acknowledged proposals of earlier terms. */
    synchronized void checkPrimary(String member, long term, int size) {
        Map.Entry<Long, Integer> last = acknowledged.lowerEntry(term);
        if (last != null && last.getValue() >= size) {
            history.violate("Leader completeness: " + member + " is the primary of term " + term + " without "
                    + applied.get(last.getValue()));
        }
    }

    synchronized int size() {
        return applied.size();
    }
}
