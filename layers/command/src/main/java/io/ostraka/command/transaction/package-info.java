/** The internal protocol of transactions and consistent reads across shards. */
package io.ostraka.command.transaction;
