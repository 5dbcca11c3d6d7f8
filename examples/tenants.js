// A hashed _id spreads each project over all shards. A project prefix keeps it together, and _id lets it be split.
// Hash the prefix if project IDs rise and new projects are the busiest.
load(`${__dirname}/compare.js`);

compare({
  name: "tenants",
  document: i => ({_id: i, projectId: i % 150}),
  query: {projectId: 7},
  keys: [
    {label: "bad", key: {_id: "hashed"}},
    {label: "good", key: {projectId: 1, _id: 1}},
    {label: "good", key: {projectId: "hashed", _id: 1}},
  ],
});
