/**
 * The bytes of one member on disk: a RocksDB database, and the folder it lies in.
 *
 * <p><b>Way through.</b> {@link DataFolder} locks a folder and checks its {@link Stamp}. {@link Engine} opens the
 * database in it with the {@link StorageResources} all engines of the process share. A {@link Batch} is written
 * atomically; a {@link StoreSnapshot} is a snapshot with gets and {@link Rows}. {@link RecordStore} and {@link IndexStore}
 * lay out the keys of one collection and one index; {@link KeyLookup} finds records by a key.
 * {@link JournalWriter} and {@link JournalReader} keep the journal of a single member. {@link SpillFolder} holds the temporary files of queries beside it.
 *
 * <p><b>Always.</b> RocksDB never calls back into Java: no comparator, filter, merge operator or listener. An engine
 * closes every iterator and snapshot before its database, because one that outlives it ends the process. Nothing that
 * differs between members of a set is in the database of a set: a checkpoint replaces it whole.
 *
 * <p><b>Not here.</b> What a document is, which index keys it has, and who may write: all in the module node.
 *
 * <p><b>Bytes.</b> All numbers in keys are big-endian, so that they sort. First version that wrote them: 1.
 *
 * <table>
 * <caption>Column families</caption>
 * <tr><th>family</th><th>key</th><th>value</th></tr>
 * <tr><td>meta</td><td>chosen by the module node</td><td>chosen by the module node</td></tr>
 * <tr><td>records</td><td>ident (4) + RecordId</td><td>the document's BSON</td></tr>
 * <tr><td>index</td><td>ident (4) + KeyString of the fields, padded if {@link IndexStore#PADDED} + RecordId</td><td>type bits</td></tr>
 * <tr><td>oplog</td><td>cluster time (8) + row number (4)</td><td>chosen by the module node</td></tr>
 * <tr><td>undo</td><td colspan="2">earlier values; see {@code storage.undo.UndoRecords}</td></tr>
 * </table>
 *
 * <p>A collection in key order also has <em>locators</em> in the index family: ident (4) + record number (8), with the order key
 * as value. A sealed time series keeps blocks of records and entries instead; see {@code storage.column}. {@link TableIngestion}
 * adds whole table files of records.
 *
 * <p>The stamp is the file {@code ostraka.stamp}: lines {@code name=value} in UTF-8, with {@code format} first.
 */
package io.ostraka.storage;
