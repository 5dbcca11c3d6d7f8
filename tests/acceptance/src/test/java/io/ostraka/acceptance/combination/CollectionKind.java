package io.ostraka.acceptance.combination;

/** The kinds of collection, with their options for {@code create}. Sharding draws the layout. */
enum CollectionKind {
    PLAIN("{}"),
    CLUSTERED("{clusteredIndex: {key: {_id: 1}, unique: true}}"),
    COLLATED("{collation: {locale: 'en', strength: 2}}"),
    CAPPED("{capped: true, size: 1000000000, max: " + CollectionKind.CAPPED_DOCUMENTS + "}"),
    TIME_SERIES("{timeseries: {timeField: 't', metaField: 'k'}}");

    static final int CAPPED_DOCUMENTS = 80;

    final String options;

    CollectionKind(String options) {
        this.options = options;
    }
}
