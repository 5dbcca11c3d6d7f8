// Order numbers rise, so they send every insert to one shard. Customers spread the inserts and target the queries.
load(`${__dirname}/compare.js`);

compare({
  name: "orders",
  document: i => ({customerId: i % 60, orderId: i}),
  query: {customerId: 7},
  keys: [
    {label: "bad", key: {orderId: 1}},
    {label: "good", key: {customerId: 1, orderId: 1}},
  ],
});
