package io.cairn.node.quorum;

import com.google.common.hash.Hashing;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.metadata.QuorumFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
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

  /** Starts the line with the checksum of the others. Earlier releases read it as one more node. */
  private static final String CHECKSUM = "0 " + new UUID(0, 0) + " ";

  private final KeptText file;
  private final boolean existed;
  private volatile List<ProcessId> processes;

  /**
   * @param quorum the quorum's directory, whose metadata replaces a missing or damaged file
   */
  NewestStarts(Path file, Path quorum) {
    this.file = new KeptText(file);
    existed = Files.exists(file);
    List<ProcessId> known = parse(this.file.read());
    if (known.isEmpty()) {
      if (existed) {
        LOG.warn("{} is damaged, and is rebuilt from the metadata", file);
      }
      try {
        known = processesOf(QuorumFiles.read(quorum, false));
      } catch (IOException damaged) {
        LOG.debug("The metadata is damaged too, so this member will not vote", damaged);
      }
    }
    processes = known;
  }

  /** Returns nothing if the text is damaged. */
  private static List<ProcessId> parse(String text) {
    String lines = text.startsWith(CHECKSUM) ? text.substring(text.indexOf('\n') + 1) : text;
    if (text.startsWith(CHECKSUM) && !text.equals(withChecksum(lines))) {
      return List.of();
    }
    try {
      return lines
          .lines()
          .map(line -> line.split(" ", 3))
          .map(
              fields ->
                  new ProcessId(
                      Integer.parseInt(fields[0]),
                      UUID.fromString(fields[1]),
                      Long.parseLong(fields[2])))
          .toList();
    } catch (IllegalArgumentException | IndexOutOfBoundsException malformed) {
      return List.of();
    }
  }

  private static String withChecksum(String lines) {
    return CHECKSUM
        + Hashing.crc32c().hashString(lines, StandardCharsets.UTF_8).asInt()
        + "\n"
        + lines;
  }

  private static List<ProcessId> processesOf(ClusterMetadata metadata) {
    return metadata.nodes().values().stream().map(NodeMetadata::process).toList();
  }

  /** True if an earlier process on this disk has taken part in the quorum. */
  boolean existed() {
    return existed;
  }

  /** Called by one thread at a time. */
  void onMetadata(ClusterMetadata newer) {
    List<ProcessId> named = processesOf(newer);
    if (named.isEmpty()) {
      return;
    }
    processes = named;
    StringBuilder text = new StringBuilder();
    for (ProcessId each : named) {
      text.append(each.nodeId()).append(' ').append(each.storeId());
      text.append(' ').append(each.incarnation()).append('\n');
    }
    file.keep(withChecksum(text.toString()));
  }

  List<String> check() {
    return file.check();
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
