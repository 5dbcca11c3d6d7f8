package io.ostraka.node.catalog;

import io.ostraka.core.check.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An immutable treap of catalog entries. Its versions share their unchanged nodes, because each cursor can retain one. */
@NullMarked
final class EntryTree<K extends Comparable<K>> {
    private record Node<K>(
            K key,
            CollectionEntry entry,
            int priority,
            @Nullable Node<K> left,
            @Nullable Node<K> right) {
        Node<K> withLeft(@Nullable Node<K> child) {
            return new Node<>(key, entry, priority, child, right);
        }

        Node<K> withRight(@Nullable Node<K> child) {
            return new Node<>(key, entry, priority, left, child);
        }
    }

    private final @Nullable Node<K> root;

    EntryTree() {
        this(null);
    }

    private EntryTree(@Nullable Node<K> root) {
        this.root = root;
    }

    @Nullable
    CollectionEntry get(K key) {
        Node<K> node = node(key);
        return node == null ? null : node.entry();
    }

    private @Nullable Node<K> node(K key) {
        for (Node<K> node = root; node != null; ) {
            int order = key.compareTo(node.key());
            if (order == 0) {
                return node;
            }
            node = order < 0 ? node.left() : node.right();
        }
        return null;
    }

    /** Returns an entry for whose key {@code direction} is 0. It must be positive for lower keys and negative for higher ones. */
    @Nullable
    CollectionEntry search(ToIntFunction<K> direction) {
        for (Node<K> node = root; node != null; ) {
            int order = direction.applyAsInt(node.key());
            if (order == 0) {
                return node.entry();
            }
            node = order < 0 ? node.left() : node.right();
        }
        return null;
    }

    /** Returns the entries that another version lacks, without visiting the subtrees that both share. */
    List<CollectionEntry> notIn(EntryTree<K> other) {
        List<CollectionEntry> found = new ArrayList<>();
        other.collectMissing(root, found);
        return found;
    }

    @SuppressWarnings("ReferenceEquality")
    private void collectMissing(@Nullable Node<K> foreign, List<CollectionEntry> found) {
        if (foreign == null) {
            return;
        }
        Node<K> own = node(foreign.key());
        if (own != foreign) {
            collectMissing(foreign.left(), found);
            if (own == null || own.entry() != foreign.entry()) {
                found.add(foreign.entry());
            }
            collectMissing(foreign.right(), found);
        }
    }

    /** Adds an entry under a key that must be new. */
    EntryTree<K> with(K key, CollectionEntry entry) {
        int priority = new SplittableRandom(((long) entry.ident() << Integer.SIZE) + key.hashCode()).nextInt();
        return new EntryTree<>(insert(root, new Node<>(key, entry, priority, null, null)));
    }

    private Node<K> insert(@Nullable Node<K> node, Node<K> leaf) {
        if (node == null) {
            return leaf;
        }
        int order = leaf.key().compareTo(node.key());
        Check.that(order != 0, "a name means one collection");
        Node<K> child = insert(order < 0 ? node.left() : node.right(), leaf);
        if (child.priority() <= node.priority()) {
            return order < 0 ? node.withLeft(child) : node.withRight(child);
        }
        return order < 0 ? child.withRight(node.withLeft(child.right())) : child.withLeft(node.withRight(child.left()));
    }

    EntryTree<K> without(K key) {
        return new EntryTree<>(remove(root, key));
    }

    private @Nullable Node<K> remove(@Nullable Node<K> node, K key) {
        if (node == null) {
            return null;
        }
        int order = key.compareTo(node.key());
        if (order == 0) {
            return join(node.left(), node.right());
        }
        return order < 0 ? node.withLeft(remove(node.left(), key)) : node.withRight(remove(node.right(), key));
    }

    private @Nullable Node<K> join(@Nullable Node<K> low, @Nullable Node<K> high) {
        if (low == null || high == null) {
            return low == null ? high : low;
        }
        return low.priority() > high.priority()
                ? low.withRight(join(low.right(), high))
                : high.withLeft(join(low, high.left()));
    }

    List<CollectionEntry> values() {
        return between(null, null);
    }

    /** Returns the entries from {@code from} up to but excluding {@code to}, in key order. Null means no bound. */
    List<CollectionEntry> between(@Nullable K from, @Nullable K to) {
        List<CollectionEntry> found = new ArrayList<>();
        collect(root, from, to, found);
        return found;
    }

    private void collect(@Nullable Node<K> node, @Nullable K from, @Nullable K to, List<CollectionEntry> found) {
        if (node == null) {
            return;
        }
        if (from != null && node.key().compareTo(from) < 0) {
            collect(node.right(), from, to, found);
            return;
        }
        collect(node.left(), from, to, found);
        if (to == null || node.key().compareTo(to) < 0) {
            found.add(node.entry());
            collect(node.right(), from, to, found);
        }
    }
}
