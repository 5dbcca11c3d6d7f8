/**
 * Who may write what now: the locks of one leadership.
 *
 * <p><b>Way through.</b> A write takes a {@link io.ostraka.node.lock.LockSet} from the
 * {@link io.ostraka.node.lock.LockTables} of its leadership, adds its collection, its documents and their
 * unique keys, and closes the set when its proposal's fate is known.
 *
 * <p><b>Always.</b> The order is: sessions by their bytes, collection, document, keys by ident and bytes. Nobody who holds a key waits
 * for a document. A batch waits only while it holds no other document, and ends before a later one that is busy. A lock of a document knows the document's shard key, so that a range can be drained. Transactions lock in any order, since they wait for nobody
 * but a moment for a collection. An internal transaction can wait for one document before it starts.
 * When the leadership ends, everyone who waits is told, and the tables are never used again;
 * the next one's begin with the locks of prepared transactions, which are stored.
 *
 * <p><b>Not here.</b> What is written under them ({@code node.write}).
 */
package io.ostraka.node.lock;
