// The documents of fs.chunks. File IDs are ObjectIds, so a ranged key sends every upload to one shard.
// Hashing files_id spreads the files and keeps each on one shard. fs.files is small and can stay unsharded.
load(`${__dirname}/compare.js`);

const fileId = n => ObjectId.createFromTime(minute(n) / 1000);

compare({
  name: "gridfs",
  document: i => ({files_id: fileId(Math.floor(i / 3)), n: i % 3, data: BinData(0, "AAAA")}),
  query: {files_id: fileId(7)},
  keys: [
    {label: "bad", key: {files_id: 1, n: 1}},
    {label: "good", key: {files_id: "hashed"}},
  ],
});
