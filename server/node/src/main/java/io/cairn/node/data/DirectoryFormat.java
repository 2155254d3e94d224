package io.cairn.node.data;

import io.cairn.node.legacy.FirstDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/** Reads what kind of data a directory has, without opening or changing it. */
public final class DirectoryFormat {
  /** The file with the {@link NodeIdentity}. */
  public static final String IDENTITY = "node.properties";

  /** The folder that exists in a migration's new directory until that is complete. */
  public static final String UNFINISHED = "unfinished-migration";

  private DirectoryFormat() {}

  /**
   * @throws NodeStartException if it is damaged, or of a newer release
   */
  public static NodeIdentity identity(Path directory) throws IOException {
    Path file = directory.resolve(IDENTITY);
    return NodeIdentity.parse(IdentityFile.read(directory), file);
  }

  /** True if a node has ever been started on the directory. */
  public static boolean hasIdentity(Path directory) {
    return IdentityFile.exists(directory);
  }

  /** See {@link FirstDirectory#hashedShards}. */
  public static int hashedShards(Path directory) throws IOException {
    return hasIdentity(directory) ? FirstDirectory.hashedShards(IdentityFile.read(directory)) : 0;
  }

  /** Returns the {@link CommittedEnds} by shard; none if their file is damaged. */
  public static Map<Integer, Long> committedEnds(Path directory) throws IOException {
    CommittedEnds noted = new CommittedEnds(directory);
    Map<Integer, Long> ends = new TreeMap<>();
    noted.shards().forEach(shard -> ends.put(shard, noted.of(shard)));
    return ends;
  }

  /** Refuses a directory of which a node would serve only some keys. */
  static void check(Path directory) throws IOException {
    if (Files.exists(directory.resolve(UNFINISHED))) {
      throw new NodeStartException(
          "The migration into "
              + directory
              + " has not finished: run the same cairn migrate command again.");
    }
    int shards = hashedShards(directory);
    if (shards > 0) {
      throw new NodeStartException(
          "An earlier release has spread the keys in "
              + directory
              + " over "
              + shards
              + " shards by their hashes. Nothing was changed. "
              + (identity(directory).clusterName().isEmpty()
                  ? "Copy them"
                  : "Stop all nodes, bring their directories to one machine, and give each as a"
                      + " --data-dir. Copy the keys")
              + " into a new directory, and start on that one: cairn migrate --data-dir "
              + directory
              + " --to "
              + directory
              + "-new");
    }
  }
}
