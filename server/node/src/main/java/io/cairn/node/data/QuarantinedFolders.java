package io.cairn.node.data;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The folders of {@linkplain DamagedReplica damaged replicas} that were set aside, and that the
 * operator has not removed yet. The list is cached, because the status must answer while the disk
 * hangs. Thread-safe.
 */
public final class QuarantinedFolders {
  private static final String NAME = "[0-9]+\\" + DamagedReplica.SET_ASIDE + "-[0-9]+";

  private final Path shards;
  private volatile List<String> problems = List.of();

  QuarantinedFolders(Path shards) {
    this.shards = shards;
  }

  /** Lists the folders again. Waits for the disk. */
  public synchronized void refresh() {
    String[] names = shards.toFile().list();
    if (names != null) {
      problems =
          Stream.of(names)
              .filter(name -> name.matches(NAME))
              .sorted()
              .map(name -> problem(shards.resolve(name)))
              .toList();
    }
  }

  /** Returns one sentence for each folder that the last {@link #refresh} has found. */
  public List<String> problems() {
    return problems;
  }

  static String problem(Path folder) {
    return "Shard "
        + folder.toFile().getName().replaceFirst("\\..*", "")
        + " may lack confirmed writes that only the replica on this node had, whose files were set"
        + " aside: save their keys with `cairn backup salvage TARGET --data-dir "
        + folder
        + "`, restore those that you need, and then remove that folder.";
  }
}
