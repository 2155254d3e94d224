package io.cairn.node.quorum;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The newest known process of each node, kept on disk. Before a member of the metadata quorum
 * votes, it asks the others which of its incarnations they saw last, to find out whether its data
 * directory is an old copy. Such a copy must not vote, because it has forgotten earlier votes.
 */
final class NewestStarts {
  private static final Logger LOG = LoggerFactory.getLogger(NewestStarts.class);

  private final Path file;
  private volatile List<ProcessId> processes;

  /**
   * @param file may be absent
   */
  NewestStarts(Path file) throws IOException {
    this.file = file;
    List<ProcessId> known = new ArrayList<>();
    if (Files.exists(file)) {
      for (String line : Files.readAllLines(file)) {
        String[] fields = line.split(" ", -1);
        if (fields.length != 3) {
          throw new IOException(file + " cannot be read: it has the line \"" + line + "\"");
        }
        known.add(
            new ProcessId(
                Integer.parseInt(fields[0]),
                UUID.fromString(fields[1]),
                Long.parseLong(fields[2])));
      }
    }
    processes = List.copyOf(known);
  }

  /** Called by one thread at a time. */
  void onMetadata(ClusterMetadata newer) {
    List<ProcessId> named = newer.nodes().values().stream().map(NodeMetadata::process).toList();
    if (named.isEmpty() || named.equals(processes)) {
      return;
    }
    processes = named;
    StringBuilder text = new StringBuilder();
    for (ProcessId each : named) {
      text.append(each.nodeId()).append(' ').append(each.storeId());
      text.append(' ').append(each.incarnation()).append('\n');
    }
    try {
      DurableFiles.write(file, text.toString());
    } catch (IOException failed) {
      LOG.warn("The newest starts of the other nodes cannot be kept in {}", file, failed);
    }
  }

  /** The incarnation of the newest known process of a node on that disk; 0 if there is none. */
  long of(int nodeId, UUID storeId) {
    for (ProcessId each : processes) {
      if (each.nodeId() == nodeId && each.storeId().equals(storeId)) {
        return each.incarnation();
      }
    }
    return 0;
  }
}
