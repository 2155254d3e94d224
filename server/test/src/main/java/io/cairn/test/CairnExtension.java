package io.cairn.test;

import io.cairn.client.CairnClient;
import io.cairn.client.DistributedKVStore;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * The JUnit extension behind {@link CairnTest}. With {@code @RegisterExtension} it can be
 * configured in code:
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
  private final int nodes;

  /** The running nodes, by the id of the class or test for which they were started. */
  private final Map<String, CairnCluster> running = new LinkedHashMap<>(); // guarded by itself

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
    synchronized (running) {
      return running.values().stream()
          .findFirst()
          .orElseThrow(() ->
              new IllegalStateException(
                  "The nodes start before the first test, and do not run yet: is the field static?"));
    }
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    clusterOf(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    clusterOf(context).startAll();
  }

  /**
   * Returns the nodes of the nearest test or class that has the annotation or has nodes. Starts
   * them if needed: with {@code PER_CLASS}, a constructor asks before any callback has run.
   */
  private CairnCluster clusterOf(ExtensionContext context) {
    synchronized (running) {
      ExtensionContext owner = ownerOf(context);
      CairnCluster cluster = running.get(owner.getUniqueId());
      if (cluster == null) {
        cluster =
            annotationOf(owner)
                .map(this::start)
                .orElseGet(() -> CairnCluster.start(nodes, settings));
        running.put(owner.getUniqueId(), cluster);
      }
      return cluster;
    }
  }

  private ExtensionContext ownerOf(ExtensionContext context) {
    for (ExtensionContext at = context; at != null; at = at.getParent().orElse(null)) {
      if (running.containsKey(at.getUniqueId()) || annotationOf(at).isPresent()) {
        return at;
      }
    }
    return context;
  }

  private static Optional<CairnTest> annotationOf(ExtensionContext context) {
    return AnnotationSupport.findAnnotation(context.getElement(), CairnTest.class);
  }

  private CairnCluster start(CairnTest wanted) {
    Map<String, String> all = new HashMap<>(settings);
    for (String setting : wanted.settings()) {
      int equals = setting.indexOf('=');
      if (equals < 0) {
        throw new IllegalArgumentException(
            "The setting '" + setting + "' has no value: write name=value.");
      }
      all.put(setting.substring(0, equals).strip(), setting.substring(equals + 1).strip());
    }
    return CairnCluster.start(wanted.nodes(), all);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    synchronized (running) {
      CairnCluster cluster = running.get(ownerOf(context).getUniqueId());
      if (cluster != null && context.getExecutionException().isPresent()) {
        System.err.println(cluster.logs());
      }
    }
    maybeClose(context);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    maybeClose(context);
  }

  private void maybeClose(ExtensionContext context) {
    synchronized (running) {
      CairnCluster own = running.remove(context.getUniqueId());
      if (own != null) {
        own.close();
      }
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
    CairnCluster cluster = clusterOf(context);
    return type == DistributedKVStore.class
        ? cluster.store()
        : type == CairnClient.class ? cluster.client() : cluster;
  }
}
