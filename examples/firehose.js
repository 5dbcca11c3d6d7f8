// A rising key sends all inserts to one shard. Zones choose which: new data lands on a fast shard, and advancing the
// boundary drains older data to the others. The fast shard limits the insert rate, however many shards there are.
load(`${__dirname}/compare.js`);

const [fast, ...slow] = shards;
examples.firehose.drop();
sh.addShardToZone(fast, "example-fast");
slow.forEach(shard => sh.addShardToZone(shard, "example-archive"));

function setBoundary(collection, time, previous) {
  const ns = collection.getFullName();
  if (previous) {
    sh.removeRangeFromZone(ns, {time: MinKey()}, {time: previous});
    sh.removeRangeFromZone(ns, {time: previous}, {time: MaxKey()});
  }
  sh.updateZoneKeyRange(ns, {time}, {time: MaxKey()}, "example-fast");
  sh.updateZoneKeyRange(ns, {time: MinKey()}, {time}, "example-archive");
  const deadline = Date.now() + 120_000;
  const onFast = filter => fast in countsByShard(collection, filter);
  while (!onFast({time}) || onFast({time: {$lt: time}})) {
    if (Date.now() > deadline) throw new Error("The chunks did not reach their zones; is the balancer running?");
    sleep(200);
  }
}

function insertPeriod(collection, label, start) {
  collection.insertMany(Array.from({length: RECENT}, (_, i) => ({time: minute(start + i)})));
  const onFast = filter => countsByShard(collection, filter)[fast] ?? 0;
  print(`  ${label.padEnd(24)}fast shard has ${percent(onFast({time: {$gte: minute(start)}}) / RECENT)} of the new ` +
    `documents and ${onFast({time: {$lt: minute(start)}})} old ones`);
}

print("\nfirehose: {time: 1}");
const firehose = createSharded("firehose", {time: 1});
// Without zones, the top chunk can be on any shard.
db.adminCommand({moveChunk: firehose.getFullName(), find: {time: minute(0)}, to: slow[0]});
insertPeriod(firehose, "bad  no zones", 0);
setBoundary(firehose, minute(RECENT));
insertPeriod(firehose, "good zones", RECENT);
setBoundary(firehose, minute(2 * RECENT), minute(RECENT));
insertPeriod(firehose, "good boundary advanced", 2 * RECENT);
