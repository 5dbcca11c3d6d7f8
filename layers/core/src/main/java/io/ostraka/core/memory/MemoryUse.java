package io.ostraka.core.memory;

import org.jspecify.annotations.NullMarked;

/** What an account holds memory for. A use is a label for metrics, and has no limit of its own. */
@NullMarked
public enum MemoryUse {
    /** A client's message, including the proposals built from it. */
    CLIENT_REQUESTS("clientRequests", "a request"),
    CLUSTER_REQUESTS("clusterRequests", "a request"),
    UNAUTHENTICATED("unauthenticatedRequests", "a request before login"),
    /** The filters, pipelines and plans built from a request. */
    PARSED("parsedRequests", "a parsed request"),
    PARSED_CLUSTER("parsedClusterRequests", "a parsed request"),
    /** The largest value read from storage or from a shard, including what is built from it. */
    DOCUMENTS("documents", "a large document"),
    REPLIES("replies", "a reply"),
    /** The largest value that was decoded into objects. */
    DECODED("decodedDocuments", "a decoded document"),
    /** Global index entries that a router is writing. */
    INDEX_ENTRIES("globalIndexEntries", "global index entries"),
    /** A prepared transaction that is read back to commit or abort. */
    PREPARED("preparedTransactions", "a prepared transaction"),
    /** The collections that a snapshot read sees in an earlier state. */
    PAST_CATALOGS("pastCatalogs", "an earlier catalog"),
    /** Sorts, groups and other query operators, and the expansion of variables, views, plans and index keys. */
    OPERATORS("operators", "its operators, query plan or index keys"),
    /** The memory of the JavaScript interpreter. */
    SCRIPTS("scripts", "a script"),
    RETAINED("cursorsAndTransactions", "an open cursor or transaction");

    private final String label;
    private final String description;

    MemoryUse(String label, String description) {
        this.label = label;
        this.description = description;
    }

    String description() {
        return description;
    }

    /** The field name in {@code serverStatus}. */
    public String label() {
        return label;
    }
}
