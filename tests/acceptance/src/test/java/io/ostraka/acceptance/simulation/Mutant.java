package io.ostraka.acceptance.simulation;

/** A fault put into the simulated world, which must be found: it shows that the judgement of lives can fail. */
public enum Mutant {
    NONE,
    /** A recipient that goes on after a loss of its leader follows the donor's rows from that moment, not from the first T0. */
    FOLLOWS_FROM_A_NEW_TIME,
    /** A donor lets writers go on after a while, though it has asked for the commit. */
    UNBLOCKS_BY_TIME,
    /** A shard's writers ask whether they own a key before they wait for their locks, and not after. */
    ASKS_BEFORE_LOCKS,
    /** A participant aborts a prepared transaction without its coordinator's decision. */
    ABORTS_PREPARED,
    /** A read of the oplog looks up the record IDs of ingested documents, and caches each miss under the record's number. */
    OPLOG_READ_CACHES_MISSES,

    /** A change stream never learns that a migration has started, and so does not read the recipient in time. */
    STREAM_MISSES_RECIPIENT,
    /** A resharding donor sends a write only to the document's new owner. */
    RESHARDING_FORGETS_FORMER_OWNER,
    /** A resharding does not copy the session records that it has deferred until the switch. */
    RESHARDING_OMITS_DEFERRED_SESSIONS,
    /** A resharding keeps deferring session records after it has copied them. */
    RESHARDING_OMITS_LATE_SESSIONS,
    /** A resharding ignores the sessions that have moved on to another collection. */
    RESHARDING_OMITS_LATER_TXN_NUMBERS,
    /** A repeated migration takes every session record for unchanged. */
    MIGRATION_SKIPS_CHANGED_SESSIONS
}
