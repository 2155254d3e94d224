package io.cairn.node;

import com.google.common.base.Throwables;
import com.google.common.collect.Maps;
import com.google.common.util.concurrent.Uninterruptibles;
import io.cairn.client.CairnClient;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.spi.EmbeddedNode;
import io.cairn.node.config.ConfigException;
import io.cairn.node.config.LoadedConfig;
import io.cairn.node.config.NodeConfigLoader;
import io.cairn.node.data.NodeStartException;
import io.cairn.node.disk.DiskEngines;
import io.cairn.node.process.JvmRequirements;
import io.cairn.node.process.Libraries;
import io.cairn.node.process.MemoryPlan;
import io.cairn.replication.journal.ChronicleSetup;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node of a cluster inside this program. It is the same node as that of {@code cairn start}, has
 * the same settings, and works with such nodes in one cluster:
 *
 * <pre>{@code
 * try (CairnMember member = CairnMember.builder().configFile(Path.of("cairn.yaml")).start();
 *     DistributedKVStore store = member.store()) {
 *   store.put("greeting", "hello");
 * }
 * }</pre>
 *
 * <p>EVENTUAL reads return this member's local data, without using the network. Everything else
 * goes to the leader, which may be this member too.
 *
 * <p>The member leaves the settings of the process alone: it installs no shutdown hook and no
 * signal handler, and its threads do not keep the JVM alive. It logs with SLF4J. Thread-safe.
 */
public final class CairnMember implements EmbeddedNode {
  private static final Logger LOG = LoggerFactory.getLogger(CairnMember.class);

  private static final Pattern STARTER_VARIABLE =
      Pattern.compile("CAIRN_((MEMBER|CACHE|SHEDLOCK)_.*|CONSISTENCY|DEADLINE|REQUEST_?TIMEOUT)");

  private final CairnNode node;

  /** All open clients of this member. May also contain clients that are already closed. */
  private final Set<CairnClient> clients = new HashSet<>(); // guarded by this

  private final Set<Runnable> beforeCloseTasks = ConcurrentHashMap.newKeySet();
  private boolean closed; // guarded by this

  private CairnMember(CairnNode node) {
    this.node = node;
  }

  /** Starts to configure a member. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * The settings of a member. Their names, values and defaults are those of the configuration file.
   * A setting given here overrides its environment variable, which overrides the file.
   *
   * <p>Three defaults differ from those of {@code cairn start}, because the process belongs to the
   * program: {@code metrics-listen} is off, and {@code storage.block-cache} and {@code
   * log.retention} are smaller.
   */
  public static final class Builder {
    private final Map<String, String> settings = new HashMap<>();
    private @Nullable Path configFile;

    private Builder() {}

    /** Reads the other settings from a file, as {@code cairn start --config} does. */
    public Builder configFile(Path file) {
      configFile = file;
      return this;
    }

    /** Sets {@code data-dir}. */
    public Builder dataDir(Path directory) {
      return set("data-dir", directory.toString());
    }

    /** Sets {@code node-id}. */
    public Builder nodeId(int id) {
      return set("node-id", Integer.toString(id));
    }

    /** Sets {@code listen}, the address that clients and other members' programs call. */
    public Builder listen(String address) {
      return set("listen", address);
    }

    /** Sets {@code cluster.name}. */
    public Builder clusterName(String name) {
      return set("cluster.name", name);
    }

    /** Sets {@code cluster.members}. */
    public Builder clusterMembers(String members) {
      return set("cluster.members", members);
    }

    /**
     * Sets any setting of the configuration file.
     *
     * @param name for example {@code limits.max-value}
     * @param value for example {@code 2MiB}
     */
    public Builder set(String name, String value) {
      settings.put(name, value);
      return this;
    }

    /**
     * Starts the member. Returns once it is running, possibly before the other members are: calls
     * wait until the cluster has a leader, within their deadline.
     *
     * @throws ConfigException with all problems of the settings
     * @throws NodeStartException if the member cannot start, with the reason
     */
    public CairnMember start() {
      return startOnOwnThread(() -> {
        LoadedConfig loaded =
            NodeConfigLoader.load(
                defaults(), settings, withoutStarter(System.getenv()), configFile);
        loaded.warnings().forEach(LOG::warn);
        return new CairnMember(CairnNode.start(loaded.config()));
      });
    }
  }

  /** Removes the properties of the Spring Boot starter, which would look like mistyped settings. */
  static Map<String, String> withoutStarter(Map<String, String> environment) {
    return Maps.filterKeys(environment, name -> !STARTER_VARIABLE.matcher(name).matches());
  }

  private static Map<String, String> defaults() {
    return Map.of(
        "metrics-listen",
        "off",
        "log.retention",
        "64MiB",
        "storage.block-cache",
        MemoryPlan.embeddedBlockCacheBytes(MemoryPlan.machineBytes()) + "B");
  }

  /** Starts a standalone node that only this process can call. */
  static EmbeddedNode startAlone(Path dataDirectory) {
    return startOnOwnThread(() -> {
      Map<String, String> settings = Map.of("data-dir", dataDirectory.toString());
      LoadedConfig loaded = NodeConfigLoader.load(defaults(), settings, Map.of(), null);
      return new CairnMember(CairnNode.start(loaded.config(), false, DiskEngines::new));
    });
  }

  /**
   * Starts a node on a short-lived thread, because libraries leave thread-local values behind,
   * which would keep their classes loaded. That thread has Cairn's class loader instead of the
   * caller's: the node's threads inherit it, and libraries look for their services in it.
   */
  private static <T> T startOnOwnThread(Supplier<T> start) {
    FutureTask<T> task =
        new FutureTask<>(() -> {
          JvmRequirements.check();
          return start.get();
        });
    Thread thread = new Thread(task, "cairn-start");
    thread.setContextClassLoader(CairnMember.class.getClassLoader());
    thread.start();
    try {
      return Objects.requireNonNull(Uninterruptibles.getUninterruptibly(task));
    } catch (ExecutionException failed) {
      Throwable cause = Objects.requireNonNull(failed.getCause());
      if (cause instanceof LinkageError mismatch) {
        throw Libraries.explain(mismatch);
      }
      Throwables.throwIfUnchecked(cause);
      throw new IllegalStateException(cause);
    }
  }

  /** Creates a store that uses this member. Closing the member also closes the store. */
  public DistributedKVStore store() {
    return DistributedKVStore.over(client());
  }

  /**
   * Creates a client that uses this member. Closing the member also closes the client. For other
   * settings of the client, use {@link io.cairn.client.CairnClientBuilder#embedded}.
   */
  public synchronized CairnClient client() {
    CairnClient client = CairnClient.builder().embedded(this).build();
    clients.removeIf(CairnClient::isClosed);
    clients.add(client);
    if (closed) {
      client.close();
    }
    return client;
  }

  @Override
  public int nodeId() {
    return node.identity().nodeId();
  }

  /** The port on which clients call this member. */
  public int port() {
    return node.ports().client();
  }

  /** Returns the problems of this member and of its place in the cluster, one sentence each. */
  public List<String> problems() {
    return node.problems();
  }

  /** The reason why the member stopped by itself, for example a broken disk; null if it runs. */
  public @Nullable String failureOrNull() {
    return node.failureOrNull();
  }

  @Override
  public ManagedChannel newChannel() {
    return node.newChannel();
  }

  @Override
  public Runnable beforeClose(Runnable task) {
    beforeCloseTasks.add(task);
    return () -> beforeCloseTasks.remove(task);
  }

  @Override
  public ChannelCredentials credentials() {
    return node.credentials();
  }

  /**
   * Ends the elections, locks, watches and kept keys of its clients. Then hands over the
   * leadership, finishes running requests within {@code drain-timeout}, writes everything to disk
   * and stops. May be called twice.
   */
  @Override
  public void close() {
    beforeCloseTasks.forEach(Runnable::run);
    node.close();
    List<CairnClient> open;
    synchronized (this) {
      closed = true;
      open = List.copyOf(clients);
      clients.clear();
    }
    open.forEach(CairnClient::close);
    ChronicleSetup.endThreadsIfUnused(); // they would keep the program's classes loaded
  }
}
