// The time alone creates a hot shard, and the server alone creates chunks that cannot be split.
load(`${__dirname}/compare.js`);

compare({
  name: "logs",
  document: i => ({server: `web${i % 10}`, application: `app${i % 3}`, time: minute(i)}),
  query: {server: "web1", application: "app1", time: {$gte: minute(10)}},
  keys: [
    {label: "bad", key: {time: 1}},
    {label: "bad", key: {server: 1}},
    {label: "good", key: {server: 1, application: 1, time: 1}},
  ],
});
