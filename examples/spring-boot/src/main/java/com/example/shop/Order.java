package com.example.shop;

import org.springframework.data.mongodb.core.mapping.Document;
import org.springframework.data.mongodb.core.mapping.Sharded;

/** {@code @Sharded} makes {@code save} include the shard key in its filter. */
@Document("orders")
@Sharded(shardKey = "customer", immutableKey = true)
public record Order(String id, String customer, String status) {}
