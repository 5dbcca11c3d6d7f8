// Shared by the examples: loads the same data under several shard keys and prints what the cluster did.
const examples = db.getSiblingDB("ostraka_examples");
const shards = db.adminCommand({listShards: 1}).shards.map(shard => shard._id);
if (shards.length < 2) throw new Error("The examples need a cluster with at least two shards: ./ostraka cluster");

const DOCUMENTS = 1200;
const RECENT = 300;
const minute = n => new Date(Date.UTC(2025, 0, 1) + n * 60_000);
const percent = share => `${Math.round(share * 100)}%`;

function createSharded(name, key) {
  const collection = examples.getCollection(name);
  collection.drop();
  sh.shardCollection(collection.getFullName(), key);
  return collection;
}

// Gives each shard one range. A collection this small is below the size at which the balancer would do it.
function distribute(collection, lowerBounds) {
  const ns = collection.getFullName();
  lowerBounds.forEach(middle => db.adminCommand({split: ns, middle}));
  lowerBounds.forEach((find, i) => db.adminCommand({moveChunk: ns, find, to: shards[i]}));
}

function quantiles(collection, key) {
  const values = collection.find({}, {_id: 0, ...key}).sort(key).toArray();
  return shards.map((_, i) => values[Math.floor(i * values.length / shards.length)])
    .map(value => Object.fromEntries(Object.keys(key).map(field => [field, value[field]])));
}

function countsByShard(collection, filter) {
  const stages = collection.find(filter).explain("executionStats").executionStats.executionStages;
  return Object.fromEntries(stages.shards.map(shard => [shard.shardName, shard.nReturned]));
}

function largestValueShare(collection, key) {
  const value = Object.keys(key).map(field => `$${field}`);
  return collection.aggregate([{$group: {_id: value, n: {$sum: 1}}}, {$sort: {n: -1}}, {$limit: 1}]).next().n / DOCUMENTS;
}

// Loads the older documents, spreads them evenly, inserts the recent ones and measures each key.
function compare({name, document, query, keys}) {
  const documents = Array.from({length: DOCUMENTS}, (_, i) => ({...document(i), recent: i >= DOCUMENTS - RECENT}));
  print(`\n${name}: hot shard = recent inserts on one shard; largest value = data that cannot be split`);
  keys.forEach(({label, key, prepare}, i) => {
    const collection = createSharded(`${name}${i}`, key);
    collection.insertMany(documents.slice(0, -RECENT), {ordered: false});
    if (Object.values(key)[0] !== "hashed") distribute(collection, quantiles(collection, key));
    if (prepare) prepare(collection);
    collection.insertMany(documents.slice(-RECENT), {ordered: false});
    const hot = Math.max(...Object.values(countsByShard(collection, {recent: true}))) / RECENT;
    const reached = Object.keys(countsByShard(collection, query)).length;
    print(`  ${label.padEnd(5)}${JSON.stringify(key).padEnd(42)}hot shard ${percent(hot).padStart(4)}, ` +
      `shards per query ${reached}, largest value ${percent(largestValueShare(collection, key))}`);
  });
}
