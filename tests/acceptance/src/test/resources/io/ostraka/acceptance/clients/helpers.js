// Calls every helper that sh.help() names, and those of collections that tell about sharding. Each says what must be true
// after it. The test holds open transactions that keep held.keys, held.plain and held.spread from ending what has begun on them.
const config = db.getSiblingDB("config");
const help = db.getSiblingDB("help");
const namespace = "help.things";
const row = (name) => config.collections.findOne({_id: name});
const chunks = (filter) => config.chunks.countDocuments({uuid: row(namespace).uuid, ...filter});
const tags = () => config.tags.countDocuments({ns: namespace});
const ofShard = (id) => config.shards.findOne({_id: id});
const setting = (id) => config.settings.findOne({_id: id});

const helpers = {
    commitReshardCollection: () => sh.commitReshardCollection("held.keys").ok === 1,
    abortReshardCollection: () => sh.abortReshardCollection("held.keys").ok === 1,
    abortMoveCollection: () => sh.abortMoveCollection("held.plain").ok === 1,
    abortUnshardCollection: () => sh.abortUnshardCollection("held.spread").ok === 1,
    stopBalancer: () => sh.stopBalancer().ok === 1 && setting("balancer").stopped === true,
    enableSharding: () => sh.enableSharding("help", "one").ok === 1 && config.databases.findOne({_id: "help"}).primary === "one",
    shardCollection: () => sh.shardCollection(namespace, {k: 1}).collectionsharded === namespace && row(namespace).key.k === 1,
    splitAt: () => sh.splitAt(namespace, {k: 100}).ok === 1 && chunks({min: {k: 100}}) === 1,
    splitFind: () => {
        help.things.insertMany(Array.from({length: 300}, (_, i) => ({_id: i, k: i, filler: "x".repeat(100)})));
        const before = chunks({});
        return sh.splitFind(namespace, {k: 200}).ok === 1 && chunks({}) === before + 1;
    },
    moveChunk: () => sh.moveChunk(namespace, {k: 50}, "two").ok === 1 && chunks({shard: "two"}) === 1,
    moveRange: () => sh.moveRange(namespace, "one", {k: 10}, {k: 20}).ok === 1 && chunks({min: {k: 10}, max: {k: 20}, shard: "one"}) === 1,
    balancerCollectionStatus: () => sh.balancerCollectionStatus(namespace).chunkSize === 128,
    disableBalancing: () => sh.disableBalancing(namespace).modifiedCount === 1 && row(namespace).noBalance === true,
    enableBalancing: () => sh.enableBalancing(namespace).modifiedCount === 1 && row(namespace).noBalance === false,
    disableMigrations: () => sh.disableMigrations(namespace).ok === 1 && row(namespace).allowMigrations === false,
    enableMigrations: () => sh.enableMigrations(namespace).ok === 1 && row(namespace).allowMigrations !== false,
    disableAutoMerger: () => sh.disableAutoMerger(namespace).modifiedCount === 1 && row(namespace).enableAutoMerge === false,
    enableAutoMerger: () => sh.enableAutoMerger(namespace).modifiedCount === 1 && row(namespace).enableAutoMerge === undefined,
    stopAutoMerger: () => sh.stopAutoMerger().acknowledged && setting("automerge").enabled === false,
    isAutoMergerEnabled: () => sh.isAutoMergerEnabled() === false,
    startAutoMerger: () => sh.startAutoMerger().acknowledged && sh.isAutoMergerEnabled() === true,
    disableAutoSplit: () => sh.disableAutoSplit().acknowledged && setting("autosplit").enabled === false,
    enableAutoSplit: () => sh.enableAutoSplit().acknowledged && setting("autosplit").enabled === true,
    setBalancerState: () => sh.setBalancerState(true).ok === 1 && sh.setBalancerState(false).ok === 1,
    getBalancerState: () => sh.getBalancerState() === false,
    isBalancerRunning: () => sh.isBalancerRunning().mode === "off",
    addShardToZone: () => sh.addShardToZone("one", "cold").ok === 1 && ofShard("one").tags.includes("cold"),
    addShardTag: () => sh.addShardTag("two", "warm").ok === 1 && ofShard("two").tags.includes("warm"),
    updateZoneKeyRange: () => sh.updateZoneKeyRange(namespace, {k: 1000}, {k: 2000}, "cold").ok === 1 && tags() === 1,
    addTagRange: () => sh.addTagRange(namespace, {k: 2000}, {k: 3000}, "warm").ok === 1 && tags() === 2,
    removeRangeFromZone: () => sh.removeRangeFromZone(namespace, {k: 1000}, {k: 2000}).ok === 1 && tags() === 1,
    removeTagRange: () => sh.removeTagRange(namespace, {k: 2000}, {k: 3000}).ok === 1 && tags() === 0,
    removeShardFromZone: () => sh.removeShardFromZone("one", "cold").ok === 1 && !(ofShard("one").tags ?? []).includes("cold"),
    removeShardTag: () => sh.removeShardTag("two", "warm").ok === 1 && !(ofShard("two").tags ?? []).includes("warm"),
    addShard: () => sh.addShard(THIRD).shardAdded === "three",
    listShards: () => sh.listShards().length === 3,
    isConfigShardEnabled: () => sh.isConfigShardEnabled().enabled === false,
    shardDrainingStatus: () => sh.shardDrainingStatus("three").state === "notDraining" && Object.keys(sh.shardDrainingStatus().shards).length === 0,
    getTransitionToDedicatedConfigServerStatus: () => {
        db.adminCommand({transitionFromDedicatedConfigServer: 1});
        const told = sh.getTransitionToDedicatedConfigServerStatus();
        return told.state === "notDraining" && sh.isConfigShardEnabled().enabled;
    },
    reshardCollection: () => sh.reshardCollection(namespace, {_id: 1}).ok === 1 && row(namespace).key._id === 1,
    shardAndDistributeCollection: () => {
        help.spread.insertMany(Array.from({length: 300}, (_, i) => ({_id: i, k: i})));
        help.spread.createIndex({k: 1});
        return sh.shardAndDistributeCollection("help.spread", {k: 1}).ok === 1
            && config.chunks.distinct("shard", {uuid: row("help.spread").uuid}).length > 1;
    },
    unshardCollection: () => sh.unshardCollection("help.spread", "two").ok === 1 && row("help.spread").unsplittable === true,
    moveCollection: () => {
        help.plain.insertOne({_id: 1});
        return sh.moveCollection("help.plain", "three").ok === 1 && help.plain.getShardLocation().shards[0] === "three";
    },
    checkMetadataConsistency: () => sh.checkMetadataConsistency().toArray().length === 0,
    getShardedDataDistribution: () => sh.getShardedDataDistribution().toArray().some((each) => each.ns === namespace),
    status: () => sh.status().value.databases.some((each) => each.database._id === "help"),
    startBalancer: () => sh.startBalancer().ok === 1 && sh.getBalancerState() === true,
};

const others = {
    "db.printShardingStatus": () => db.printShardingStatus().value.shards.length === 4,
    "db.checkMetadataConsistency": () => help.checkMetadataConsistency().toArray().length === 0,
    "db.currentOp": () => db.currentOp().inprog.length > 0,
    "db.stats": () => Number(help.stats().objects) === 601 && Number(help.stats().collections) === 3,
    "collection.checkMetadataConsistency": () => help.things.checkMetadataConsistency().toArray().length === 0,
    "collection.getShardDistribution": () => help.things.getShardDistribution().value.Totals.docs === 300,
    "collection.getShardLocation": () => help.things.getShardLocation().sharded === true,
    "collection.getShardVersion": () => help.things.getShardVersion().ok === 1,
    "collection.isCapped": () => help.things.isCapped() === false,
    "collection.stats": () => help.things.stats().sharded === true && help.things.stats().count === 300,
    "collection.totalSize": () => help.things.totalSize() > 0,
};

const run = (name, call) => {
    try {
        print(`${call() === true ? "done" : "WRONG"} ${name}`);
    } catch (error) {
        print(`FAILED ${name}: ${error.codeName} ${error.message}`);
    }
};
const named = sh.help().attr.map((each) => each.name);
for (const name of named.filter((each) => !helpers[each])) {
    print(`MISSING ${name}`);
}
for (const name of Object.keys(helpers)) {
    run(name, helpers[name]);
}
for (const name of Object.keys(others)) {
    run(name, others[name]);
}
print(`all ${named.length} ran`);
