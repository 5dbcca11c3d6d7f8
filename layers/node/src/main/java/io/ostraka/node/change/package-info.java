/**
 * Evaluated writes: what a leader proposes and every member applies.
 *
 * <p><b>Way through.</b> A writer collects {@link io.ostraka.node.change.Change}s into a
 * {@link io.ostraka.node.change.Proposal}; {@link io.ostraka.node.change.ProposalCodec} turns it into the bytes of a log
 * entry and back. {@link io.ostraka.node.change.OplogRow} is what the oplog keeps of a write.
 *
 * <p><b>Always.</b> A Change is an effect, not an intention: applying it asks no question. Counters travel as deltas,
 * never as totals, so that proposals evaluated side by side add up.
 *
 * <p><b>Not here.</b> Which Changes a write has ({@code node.write}), and how they reach the disk ({@code node.apply}).
 *
 * <p><b>Bytes.</b> Version 1. Numbers are varints of seven bits a byte, low bits first; "bytes" is a length and bytes;
 * documents are their BSON.
 *
 * <table>
 * <caption>Proposal</caption>
 * <tr><td>version</td><td>1 byte: 1</td></tr>
 * <tr><td>reading</td><td>8 bytes big-endian: the leader's clock as a cluster time</td></tr>
 * <tr><td>changes</td><td>to the end, each a tag and its fields</td></tr>
 * </table>
 * <table>
 * <caption>Changes</caption>
 * <tr><td>1 put record</td><td>ident, record id bytes, document</td></tr>
 * <tr><td>2 delete record</td><td>ident, record id bytes</td></tr>
 * <tr><td>3 put entry</td><td>ident, key bytes, record id bytes, type bits bytes</td></tr>
 * <tr><td>4 delete entry</td><td>ident, key bytes, record id bytes</td></tr>
 * <tr><td>5 count</td><td>ident, then of all documents and of the unowned their number, their bytes, and the sum of their checksums ({@link
 * io.ostraka.node.change.DocumentSum}), as zigzag</td></tr>
 * <tr><td>6 catalog</td><td>document, see {@code node.catalog}</td></tr>
 * <tr><td>7 oplog row</td><td>header document; 0, or 1 + the place of the put record that holds the document after; 0, or 1 and the document before</td></tr>
 * <tr><td>8 truncate oplog</td><td>8 bytes big-endian: rows with lower times go</td></tr>
 * <tr><td>9 put stamped record</td><td>as 1; the document's last field is a timestamp that becomes the proposal's cluster time</td></tr>
 * <tr><td>10 redo lease</td><td>big-endian: id (16), first needed offset (8), seconds (8), maximum bytes (8); data format 2</td></tr>
 * <tr><td>11 shared header</td><td>a header document without o2, rid and u, for the following document rows; data format 3</td></tr>
 * <tr><td>12 document row</td><td>record id bytes, stmtId as zigzag, document key; 0, or 1 and the update; then as 7; data format 3</td></tr>
 * <tr><td>13, 14 put and delete exact entry</td><td>as 3; data format 6</td></tr>
 * <tr><td>15 put record with its own time</td><td>as 9, which has the batch's last time; data format 6</td></tr>
 * <tr><td>16 event step</td><td>the step; data format 6</td></tr>
 * <tr><td>17 patch record</td><td>ident, record id bytes, delta bytes, CRC32C of the result as zigzag; data format 6</td></tr>
 * <tr><td>18 separate entries</td><td>the number of document rows; data format 6</td></tr>
 * <tr><td>19 ingest</td><td>ident, first and last record number, their stride, lowest and highest record id bytes, CRC32C as zigzag, table file bytes; data format 7</td></tr>
 * <tr><td>23 purge</td><td>ident, horizon (8 bytes big-endian), 1 if contiguous or 0; data format 7</td></tr>
 * </table>
 *
 * <p>An oplog row in the store: version 2, the term, then header document; 0, or 1 and the document after; 0, or 1 and the document
 * before. The header: {@code {op: "i"|"u"|"d"|"c"|"n", ns, ui: binary?, o2: document key?, rid: binary?,
 * lsid: {}?, txnNumber: long?, stmtId: int?, w: binary write ID (from data format 9)?, u: update?, moved: bool?, pre: bool?,
 * o: command?, wall: date}}.
 *
 * <p>A run of document rows in the store, under the key of its last row: version 3, the term, the shared header, then for
 * each row its record id bytes, stmtId as zigzag and document key, and the update, the document after and the document
 * before, each as 0, or 1 and the document. From data format 6, the document after can be 2, the ID bytes of a base image,
 * and delta bytes. From data format 7, an ingested insert has no document after.
 * A run of a proposal with separate entries starts with version 5 and their number, then the term.
 *
 * <p>A reference in the store: version 4, then big-endian the collection's ident (4), the record's number (8) and the
 * document's size (4), then a run of one insert up to its document.
 */
package io.ostraka.node.change;
