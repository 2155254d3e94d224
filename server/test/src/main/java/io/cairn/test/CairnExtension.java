package io.cairn.test;

import io.cairn.client.CairnClient;
import io.cairn.client.DistributedKVStore;
import java.lang.reflect.AnnotatedElement;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Does the work of {@link CairnTest}. With {@code @RegisterExtension} it can be configured in code:
 *
 * <pre>{@code
 * @RegisterExtension
 * static final CairnExtension CAIRN = CairnExtension.ofNodes(3).set("limits.max-value", "2MiB");
 * }</pre>
 *
 * <p>In a static field, the nodes serve all tests of the class; in another field, each test has
 * nodes of its own. If a test fails, the nodes' logs go to stderr.
 */
public final class CairnExtension
    implements BeforeAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        AfterAllCallback,
        ParameterResolver {
  private final Map<String, String> settings = new HashMap<>();
  private int nodes;
  private volatile @Nullable CairnCluster cluster;

  /** The id of the class or test for which the nodes were started. */
  private String owner = "";

  /** For {@link CairnTest}. */
  public CairnExtension() {
    this(1);
  }

  private CairnExtension(int nodes) {
    this.nodes = nodes;
  }

  /**
   * Makes an extension that starts nodes.
   *
   * @param nodes 1, 3 or 5
   */
  public static CairnExtension ofNodes(int nodes) {
    return new CairnExtension(nodes);
  }

  /** Sets a setting of each node. Names and values are those of the configuration file. */
  public CairnExtension set(String name, String value) {
    settings.put(name, value);
    return this;
  }

  /** Returns the nodes. They exist once the test class or the test has started. */
  public CairnCluster cluster() {
    CairnCluster started = cluster;
    if (started == null) {
      throw new IllegalStateException(
          "The nodes start before the first test, and do not run yet: is the field static?");
    }
    return started;
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    maybeStart(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    maybeStart(context);
    cluster().startAll();
  }

  private void maybeStart(ExtensionContext context) {
    if (cluster == null) {
      context.getElement().ifPresent(this::configure);
      owner = context.getUniqueId();
      cluster = CairnCluster.start(nodes, settings);
    }
  }

  private void configure(AnnotatedElement element) {
    CairnTest wanted = element.getAnnotation(CairnTest.class);
    if (wanted != null) {
      nodes = wanted.nodes();
      for (String setting : wanted.settings()) {
        int equals = setting.indexOf('=');
        if (equals < 0) {
          throw new IllegalArgumentException(
              "The setting '" + setting + "' has no value: write name=value.");
        }
        set(setting.substring(0, equals).strip(), setting.substring(equals + 1).strip());
      }
    }
  }

  @Override
  public void afterEach(ExtensionContext context) {
    Optional<Throwable> failure = context.getExecutionException();
    if (failure.isPresent()) {
      System.err.println(cluster().logs());
    }
    maybeClose(context);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    maybeClose(context);
  }

  private void maybeClose(ExtensionContext context) {
    CairnCluster started = cluster;
    if (started != null && owner.equals(context.getUniqueId())) {
      cluster = null;
      started.close();
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return type == DistributedKVStore.class
        || type == CairnClient.class
        || type == CairnCluster.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return type == DistributedKVStore.class
        ? cluster().store()
        : type == CairnClient.class ? cluster().client() : cluster();
  }
}
