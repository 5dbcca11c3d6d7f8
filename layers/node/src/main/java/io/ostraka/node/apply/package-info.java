/**
 * Writes committed proposals to the store, and keeps their history.
 *
 * <p>The replica group gives entries to {@link io.ostraka.node.apply.StateMachine}. An {@code Applier} turns them into one
 * batch, and the group's {@code CommitLog} makes it durable. {@link io.ostraka.node.apply.PastState} reads earlier states;
 * docs/internals/formats.md lists the rows of the history.
 *
 * <p><b>Always.</b> The store never holds half a proposal, nor a position without its effects. Each proposal has one
 * cluster time, greater than all before. A snapshot and the AppliedState found for it belong together.
 *
 * <p><b>Not here.</b> Evaluating anything: no query, no rule, no clock but the reading in the proposal.
 *
 * <p><b>Bytes.</b> In the family meta, version 1, numbers big-endian:
 *
 * <table>
 * <caption>Meta rows</caption>
 * <tr><th>key</th><th>value</th></tr>
 * <tr><td>{@code p}</td><td>version (1), incarnation (16), term (8), index (8), cluster time (8), highest ident (4), 1 if the writer keeps history (1)</td></tr>
 * <tr><td>{@code c} + ident (4)</td><td>the collection's entry, see {@code node.catalog}</td></tr>
 * <tr><td>{@code i} + record key</td><td>the storage layer's marker of an unfinished ingestion: first and last record number and stride (8 each), last record key; data format 7</td></tr>
 * <tr><td>{@code t} + ident (4)</td><td>only in undo records: the first and last number and the stride (8 each) of records ingested below the highest number; data format 7</td></tr>
 * <tr><td>{@code g} + ident (4)</td><td>the earliest cluster time (8) at which the collection can be read after a purge; data format 7</td></tr>
 * <tr><td>{@code n} + ident (4)</td><td>version (1), number, bytes and checksum sum (8 each) of all and of the unowned documents, optional highest record number (8), optional bytes of deleted documents that this member has not compacted (8)</td></tr>
 * <tr><td>{@code s} + ident (4) + record number (8)</td><td>the key of the oplog entry that refers to the record; data format 4</td></tr>
 * </table>
 */
package io.ostraka.node.apply;
