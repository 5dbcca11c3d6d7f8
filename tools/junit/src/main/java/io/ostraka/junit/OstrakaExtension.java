package io.ostraka.junit;

import com.mongodb.ConnectionString;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** Opens a {@link TestCluster} around each test and injects its parts. */
@NullMarked
final class OstrakaExtension implements BeforeEachCallback, AfterEachCallback, ParameterResolver {
    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(OstrakaExtension.class);
    private static final Map<Class<?>, Function<TestCluster, Object>> PARAMETERS = Map.of(
            TestCluster.class, cluster -> cluster,
            MongoClient.class, TestCluster::client,
            MongoDatabase.class, TestCluster::database,
            ConnectionString.class, cluster -> new ConnectionString(cluster.uri()),
            String.class, TestCluster::uri);

    @Override
    public void beforeEach(ExtensionContext context) {
        TestCluster cluster = new TestCluster(settings(context));
        context.getStore(NAMESPACE).put(TestCluster.class, cluster);
        cluster.beforeTest();
    }

    /** A nested class inherits the annotation of the class that runs it. */
    private static OstrakaTest settings(ExtensionContext context) {
        return AnnotationSupport.findAnnotation(context.getTestClass(), OstrakaTest.class)
                .orElseGet(() -> settings(context.getParent().orElseThrow()));
    }

    @Override
    public void afterEach(ExtensionContext context) {
        TestCluster cluster = context.getStore(NAMESPACE).remove(TestCluster.class, TestCluster.class);
        if (cluster != null) {
            cluster.afterTest();
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == String.class ? parameter.isAnnotated(OstrakaUri.class) : PARAMETERS.containsKey(type);
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        TestCluster cluster = context.getStore(NAMESPACE).get(TestCluster.class, TestCluster.class);
        if (cluster == null) {
            throw new ParameterResolutionException(
                    "The " + type.getSimpleName()
                            + " parameter belongs to one test. Declare it on a test, @BeforeEach or @AfterEach method, or call TestCluster.uriFor(testClass).");
        }
        return Objects.requireNonNull(PARAMETERS.get(type)).apply(cluster);
    }
}
