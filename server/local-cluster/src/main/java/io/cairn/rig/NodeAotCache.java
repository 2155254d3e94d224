package io.cairn.rig;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.cairn.client.CairnClient;
import io.cairn.client.DistributedKVStore;
import io.cairn.node.CairnNode;
import io.cairn.node.config.NodeConfigLoader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The {@link AotCache} of the nodes of {@link Program#java}, and its training. */
final class NodeAotCache {
  /** The system property that names the cache's folder. Without it there is no cache. */
  static final String FOLDER = "cairn.class-data";

  private NodeAotCache() {}

  /**
   * Returns the options that use the cache, which is made first if necessary. Returns none if that
   * is impossible.
   *
   * @param jars the start of the nodes' class path
   * @param jarsOption the option that makes them the whole class path
   */
  static synchronized List<String> options(
      Path folder, List<String> jvmOptions, List<File> jars, String jarsOption) {
    Hasher id = Hashing.sha256().newHasher();
    id.putUnencodedChars(System.getProperty("java.home") + Runtime.version() + jvmOptions);
    for (File jar : jars) {
      id.putUnencodedChars(jar.getPath()).putLong(jar.length()).putLong(jar.lastModified());
    }
    AotCache data = new AotCache(folder.resolve("nodes.aot"), id.hash().toString());
    List<String> training = new ArrayList<>(jvmOptions);
    training.addAll(List.of(jarsOption, NodeAotCache.class.getName()));
    try {
      Files.createDirectories(folder);
      data.maybeMake(training);
    } catch (IOException unwritable) {
      // The folder may have a fitting cache all the same.
    }
    return data.options();
  }

  /** Runs a cluster in the given folder, so that the classes of a node are loaded. */
  public static void main(String[] args) {
    Thread.currentThread()
        .setUncaughtExceptionHandler((thread, failed) -> Runtime.getRuntime().halt(1));
    Map<String, String> small =
        Map.of(
            "log.segment-size", "16MiB",
            "limits.max-unapplied", "16MiB",
            "log.disk-reserve", "64MiB");
    List<CairnNode> nodes =
        LocalNodes.cluster("training", 3, Path.of(args[0]), small).stream()
            .map(own -> CairnNode.start(NodeConfigLoader.load(own, Map.of(), null).config()))
            .toList();
    try (CairnClient client =
        CairnClient.connect("127.0.0.1:" + nodes.getFirst().ports().client())) {
      Waits.until(Duration.ofMinutes(5), 50, () -> LocalCluster.isInSync(client.describe(), 3));
      DistributedKVStore store = DistributedKVStore.over(client);
      store.put("key", "value");
      store.keys().forEach(store::get);
    }
    System.exit(0);
  }
}
