package io.ostraka.acceptance.routing;

/** What does not exist when the command runs. */
enum Missing {
    NOTHING(40),
    /** The addressed document has no shard key field. */
    KEY_FIELD(Placement.WITHOUT_KEY),
    DOCUMENT(45),
    ALL_DOCUMENTS(45),
    COLLECTION(45),
    DATABASE(45);

    /** The number of the document that the command addresses. */
    final int addressed;

    Missing(int addressed) {
        this.addressed = addressed;
    }

    boolean isNamespace() {
        return this == COLLECTION || this == DATABASE;
    }

    boolean isDocument() {
        return this == DOCUMENT || this == ALL_DOCUMENTS;
    }
}
