// A random key spreads inserts over the whole index and scatters each month over all shards. A month prefix keeps
// inserts in a small part of the index, but the new month is on one shard unless it is distributed in advance.
load(`${__dirname}/compare.js`);

const checksum = n => require("crypto").createHash("md5").update(String(n)).digest("hex");
const monthOf = n => Math.min(10, 1 + Math.floor(n / 100));

function distributeOctober(collection) {
  print("  After distributing the new month in advance:");
  const prefixes = shards.map((_, i) => Math.floor(256 * i / shards.length).toString(16).padStart(2, "0"));
  distribute(collection, prefixes.map(prefix => ({_id: `2025-10-${prefix}`})));
}

compare({
  name: "photos",
  document: i => ({_id: `2025-${String(monthOf(i)).padStart(2, "0")}-${checksum(i)}`, checksum: checksum(i)}),
  query: {_id: {$gte: "2025-02", $lt: "2025-03"}},
  keys: [
    {label: "bad", key: {checksum: 1}},
    {label: "bad", key: {_id: 1}},
    {label: "good", key: {_id: 1}, prepare: distributeOctober},
  ],
});
