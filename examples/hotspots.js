// A few values before a rising field give each shard its own append points, so inserts are both spread and sequential.
load(`${__dirname}/compare.js`);

compare({
  name: "hotspots",
  document: i => ({_id: i, region: i % 12}),
  query: {region: 5},
  keys: [
    {label: "bad", key: {_id: 1}},
    {label: "good", key: {region: 1, _id: 1}},
  ],
});
