// Hashing the device spreads the inserts. The timestamp lets one device's readings be split and read in order.
load(`${__dirname}/compare.js`);

compare({
  name: "sensors",
  document: i => ({deviceId: i % 150, timestamp: minute(i)}),
  query: {deviceId: 7, timestamp: {$gte: minute(10)}},
  keys: [
    {label: "bad", key: {timestamp: 1}},
    {label: "good", key: {deviceId: "hashed", timestamp: 1}},
  ],
});
