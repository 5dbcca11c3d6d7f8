package io.ostraka.undo.plan;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Orders the replacements that take unique keys, so that each follows those that free its keys. Not thread-safe. */
@NullMarked
final class KeyHandovers {
    private static final int MAX_MEMORY_BYTES = 48 << 20;
    private static final int NODE_BYTES = 192;
    private static final int KEY_BYTES = 112;

    /** A planned change: its offset in the file, and the size of its documents. */
    record Entry(long offset, int bytes) {}

    private static final class Node {
        final Entry entry;
        final List<ByteBuffer> taken;
        final List<Node> waiters = new ArrayList<>(0);
        int blockers;

        /** Leads to the representative of the nodes that depend on each other. */
        @Nullable
        Node parent;

        Node(Entry entry, List<ByteBuffer> taken) {
            this.entry = entry;
            this.taken = taken;
        }

        Node root() {
            Node root = this;
            while (root.parent != null) {
                root = root.parent;
            }
            for (Node node = this; node.parent != null; ) {
                Node next = node.parent;
                node.parent = root;
                node = next;
            }
            return root;
        }
    }

    private final List<Node> nodes = new ArrayList<>();
    private final Map<ByteBuffer, Node> holders = new HashMap<>();
    private long bytes;

    void add(Entry entry, List<ByteBuffer> freed, List<ByteBuffer> taken) {
        Node node = new Node(entry, taken);
        nodes.add(node);
        freed.forEach(key -> holders.put(key, node));
        bytes += NODE_BYTES
                + Stream.concat(freed.stream(), taken.stream())
                        .mapToLong(key -> KEY_BYTES + key.capacity())
                        .sum();
    }

    /** Whether it must be drained. A handover to a later change is then rejected by the server, and reported. */
    boolean isFull() {
        return bytes >= MAX_MEMORY_BYTES;
    }

    /** Passes single changes in a safe order, and then each set of changes that no order resolves. */
    void drain(Consumer<List<Entry>> action) {
        for (Node node : nodes) {
            node.taken.stream()
                    .flatMap(key -> Stream.ofNullable(holders.get(key)))
                    .forEach(holder -> {
                        holder.waiters.add(node);
                        node.blockers++;
                    });
        }
        Deque<Node> ready =
                nodes.stream().filter(node -> node.blockers == 0).collect(Collectors.toCollection(ArrayDeque::new));
        while (!ready.isEmpty()) {
            Node node = ready.remove();
            action.accept(List.of(node.entry));
            for (Node waiter : node.waiters) {
                if (--waiter.blockers == 0) {
                    ready.add(waiter);
                }
            }
        }
        List<Node> blocked = nodes.stream().filter(node -> node.blockers > 0).toList();
        blocked.forEach(node -> node.waiters.forEach(waiter -> unite(node.root(), waiter.root())));
        blocked.stream()
                .collect(Collectors.groupingBy(
                        Node::root, LinkedHashMap::new, Collectors.mapping(node -> node.entry, Collectors.toList())))
                .values()
                .forEach(action);
        nodes.clear();
        holders.clear();
        bytes = 0;
    }

    private static void unite(Node one, Node other) {
        if (!one.equals(other)) {
            other.parent = one;
        }
    }
}
