package io.ostraka.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Runs a test class against a sharded cluster. Classes with the same numbers of shards and members share one cluster
 * until the JVM exits.
 *
 * <p>Tests and their {@code @BeforeEach} and {@code @AfterEach} methods can declare parameters of the types
 * {@link TestCluster}, {@code MongoClient}, {@code MongoDatabase} and {@code ConnectionString}, and a {@code String}
 * annotated with {@link OstrakaUri}.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(OstrakaExtension.class)
@NullMarked
public @interface OstrakaTest {
    /** The number of shards, 1 to 100. They are named {@code shard0}, {@code shard1} and so on. */
    int shards() default 3;

    /** The number of members in each replica set, 1 to 7. Failover needs 3. */
    int members() default 1;

    /**
     * A fixed database, for an application that outlives one test. Its documents are deleted before each test; its
     * collections, indexes and shard keys remain. By default each test gets a new database, which is dropped afterwards.
     */
    String database() default "";
}
