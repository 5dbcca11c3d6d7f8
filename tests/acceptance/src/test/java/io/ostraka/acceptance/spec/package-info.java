/**
 * Specifications as data: pages of given, when, then in {@code tests/acceptance/specs}, which run unchanged on one member and on
 * three shards.
 *
 * <p><b>A page.</b> Lines that begin at the margin are words; indented lines belong to the word above; {@code #} begins a
 * comment.
 *
 * <pre>
 * covers $inc, update           the table entries the page is about
 * shapes node                   only there, or "cluster"; left out where the page runs everywhere
 * given things                  a fresh collection of these documents
 *   { _id: 1 }
 * when { count: "things" }      a command
 * when admin { ping: 1 }        or: one sent to another database; on config, DB is the page's database
 * then { n: 1 }                 fields its reply has; of an error where they name writeErrors or a code
 * docs                          or: the documents of its cursor, in order; "docs any order" in any
 *   { _id: 1 }
 * fails BadValue                or: the code name of its error, in the reply or its first write error
 * pending 12                    before a when: a gap, with its issue; the build fails when it begins to pass
 * differs Views                 before a when or a table row: MongoDB differs, see this subject in docs/reference/differences-in-detail.md
 * all-differ setShardKey        the whole file is about such a subject and does not run against MongoDB
 * </pre>
 *
 * <p><b>Tables.</b> Many short cases about the collection given last; an answer is also {@code fails} with a code name.
 *
 * <pre>
 * values                        what an expression is on the document whose _id is 1, or "missing"
 *   { $add: ["$n", 1] } -> 3
 * shows                         what a projection of find leaves of that document, and a further filter if need be
 *   { n: 1, _id: 0 } -> { n: 2 }
 * finds                         the _ids of the documents a filter finds, sorted
 *   { n: null } -> [2, 3]
 * changes                       a document, an update, further fields of the command if need be, and what becomes of it
 *   { a: [1] } | { $push: { a: 2 } } -> { a: [1, 2] }
 * upserts                       a filter, an update, further fields of the statement if need be, and the document it makes
 *                               in the empty collection, without an _id that was made up
 *   { a: 1 } | { $set: { b: 2 } } -> { a: 1, b: 2 }
 * groups                        an accumulator over all documents in the order of their _ids
 *   { $sum: "$n" } -> 6
 * pipelines                     the documents a pipeline gives
 *   [{ $project: { n: 1 } }, { $sort: { _id: 1 } }] -> [{ _id: 1, n: 2 }]
 * admin                         commands on admin, with DB for the page's database, and fields of their replies
 *   { split: "DB.things", middle: { k: 1 } } -> { ok: 1 }
 * windows                       what $setWindowFields gives each document, sorted by _id, and further fields of the stage
 *   { $sum: "$n", window: { documents: [-1, 0] } } -> [1, 3, 5]
 * </pre>
 *
 * <p><b>Always.</b> Numbers are compared by value, in tables with their type. The inline results of {@code mapReduce} are sorted by
 * {@code _id}. Each page has a database of its own.
 */
package io.ostraka.acceptance.spec;
