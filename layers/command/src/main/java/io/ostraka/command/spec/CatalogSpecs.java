package io.ostraka.command.spec;

import static io.ostraka.command.dispatch.CommandRequirements.Kind.READ;
import static io.ostraka.command.dispatch.CommandRequirements.Kind.WRITE;
import static io.ostraka.command.dispatch.CommandRequirements.admin;
import static io.ostraka.command.dispatch.CommandRequirements.database;
import static io.ostraka.command.dispatch.CommandRequirements.read;
import static io.ostraka.command.dispatch.CommandRequirements.write;
import static io.ostraka.command.dispatch.CommandTrait.AUDITED;
import static io.ostraka.command.dispatch.CommandTrait.CROSS_DATABASE_WRITE;
import static io.ostraka.command.dispatch.CommandTrait.NAMES_NAMESPACE;
import static io.ostraka.command.dispatch.CommandTrait.TRANSACTION_STATEMENT;

import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.CommandTrait;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.command.request.catalog.CappedRequest;
import io.ostraka.command.request.catalog.CollModRequest;
import io.ostraka.command.request.catalog.CreateIndexesRequest;
import io.ostraka.command.request.catalog.CreateRequest;
import io.ostraka.command.request.catalog.DropIndexesRequest;
import io.ostraka.command.request.catalog.ListCollectionsRequest;
import io.ostraka.command.request.catalog.ListDatabasesRequest;
import io.ostraka.command.request.catalog.ListIndexesRequest;
import io.ostraka.command.request.catalog.RenameRequest;
import io.ostraka.command.request.catalog.SearchIndexRequest;
import io.ostraka.command.request.catalog.SnapshotCatalogRequest;
import io.ostraka.command.request.read.ListWritesRequest;
import io.ostraka.command.request.read.PlanCacheRequest;
import io.ostraka.core.placement.Namespace;
import org.jspecify.annotations.NullMarked;

/** Declarations of commands on databases, collections, indexes and plan caches. */
@NullMarked
public final class CatalogSpecs {
    public static final CommandSpec<CappedRequest> CLONE_COLLECTION_AS_CAPPED =
            CommandSpec.of("cloneCollectionAsCapped", write("insert")).withParser(CappedRequest::parseClone);
    public static final CommandSpec<CollModRequest> COLL_MOD =
            CommandSpec.of("collMod", write("collMod")).withParser(CollModRequest::parse);
    public static final CommandSpec<CappedRequest> CONVERT_TO_CAPPED =
            CommandSpec.of("convertToCapped", write("convertToCapped")).withParser(CappedRequest::parseConversion);
    public static final CommandSpec<CreateRequest> CREATE = CommandSpec.of("create", write("createCollection"))
            .withParser(CreateRequest::parse)
            .with(TRANSACTION_STATEMENT);
    public static final CommandSpec<CreateIndexesRequest> CREATE_INDEXES = CommandSpec.of(
                    "createIndexes", write("createIndex"))
            .withParser(CreateIndexesRequest::parse)
            .with(TRANSACTION_STATEMENT);
    public static final CommandSpec<Namespace> DROP =
            CommandSpec.of("drop", write("dropCollection")).withParser(CatalogSpecs::parseDrop);
    public static final CommandSpec<Fields> DROP_DATABASE =
            CommandSpec.of("dropDatabase", database("dropDatabase", WRITE));
    public static final CommandSpec<DropIndexesRequest> DROP_INDEXES =
            CommandSpec.of("dropIndexes", write("dropIndex"), "deleteIndexes").withParser(DropIndexesRequest::parse);
    public static final CommandSpec<ListCollectionsRequest> LIST_COLLECTIONS = CommandSpec.of(
                    "listCollections", database("listCollections", READ))
            .withParser(ListCollectionsRequest::parse);
    public static final CommandSpec<ListDatabasesRequest> LIST_DATABASES =
            CommandSpec.of("listDatabases", admin("listDatabases", READ)).withParser(ListDatabasesRequest::parse);
    public static final CommandSpec<ListIndexesRequest> LIST_INDEXES =
            CommandSpec.of("listIndexes", read("listIndexes")).withParser(ListIndexesRequest::parse);

    /** {@code {snapshotCatalog: 1, collection?, uuid?}}. Lists a database, or describes a collection, at {@code atClusterTime} or now. */
    public static final CommandSpec<SnapshotCatalogRequest> SNAPSHOT_CATALOG = CommandSpec.of(
                    "snapshotCatalog", database("listCollections", READ))
            .withParser(SnapshotCatalogRequest::parse)
            .with(CommandTrait.AT_SNAPSHOT);

    public static final CommandSpec<ListWritesRequest> LIST_WRITES =
            CommandSpec.of("listWrites", database("changeStream", READ)).withParser(ListWritesRequest::parse);

    public static final CommandSpec<PlanCacheRequest> PLAN_CACHE_CLEAR =
            CommandSpec.of("planCacheClear", read("planCacheWrite")).withParser(PlanCacheRequest::parse);
    public static final CommandSpec<PlanCacheRequest> PLAN_CACHE_CLEAR_FILTERS = CommandSpec.of(
                    "planCacheClearFilters", read("planCacheIndexFilter"))
            .withParser(PlanCacheRequest::parse)
            .with(AUDITED);
    public static final CommandSpec<PlanCacheRequest> PLAN_CACHE_LIST_FILTERS =
            CommandSpec.of("planCacheListFilters", read("planCacheIndexFilter")).withParser(PlanCacheRequest::parse);
    public static final CommandSpec<PlanCacheRequest> PLAN_CACHE_SET_FILTER = CommandSpec.of(
                    "planCacheSetFilter", read("planCacheIndexFilter"))
            .withParser(PlanCacheRequest::parse)
            .with(AUDITED);
    public static final CommandSpec<Fields> RE_INDEX = CommandSpec.of("reIndex", write("reIndex"));
    public static final CommandSpec<RenameRequest> RENAME_COLLECTION = CommandSpec.of(
                    "renameCollection", admin("renameCollectionSameDB", WRITE))
            .withParser(RenameRequest::parse)
            .with(CROSS_DATABASE_WRITE, NAMES_NAMESPACE);
    public static final CommandSpec<Fields> SET_INDEX_COMMIT_QUORUM =
            CommandSpec.of("setIndexCommitQuorum", write("createIndex"));

    public static final CommandSpec<SearchIndexRequest> CREATE_SEARCH_INDEXES = CommandSpec.of(
                    "createSearchIndexes", write("createSearchIndexes"))
            .withParser(SearchIndexRequest::parseCreate);
    public static final CommandSpec<SearchIndexRequest> UPDATE_SEARCH_INDEX =
            CommandSpec.of("updateSearchIndex", write("updateSearchIndex")).withParser(SearchIndexRequest::parseUpdate);
    public static final CommandSpec<SearchIndexRequest> DROP_SEARCH_INDEX =
            CommandSpec.of("dropSearchIndex", write("dropSearchIndex")).withParser(SearchIndexRequest::parseDrop);

    private CatalogSpecs() {}

    private static Namespace parseDrop(Fields fields) {
        CollectionUuid.parse(fields);
        return new Namespace(fields.database(), fields.collection());
    }
}
