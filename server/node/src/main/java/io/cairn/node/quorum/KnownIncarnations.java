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
 * The newest known process of each node, kept in the file {@code newest-starts}. A process is
 * identified by its node id, the store id of its data directory (its <i>disk</i>), and the random
 * <i>incarnation</i> that it drew at its start.
 *
 * <p>Before a member of the metadata quorum votes, it asks the others which of its incarnations
 * they saw last. A data directory lists the incarnations that have run on it, so a directory that
 * lacks the one in the answer is an old copy. Such a copy must not vote, because it has forgotten
 * earlier votes. The others answer from this class.
 *
 * <p>The file has one line for each node. Two more lines, a checksum and a version of the metadata,
 * are disguised as lines of a node 0, so that earlier releases can still parse the file:
 *
 * <pre>
 *   0        (store id 0)  CRC32C of the following lines
 *   node id  store id      incarnation
 *   0        (store id 1)  version of the metadata that named these processes
 * </pre>
 */
final class KnownIncarnations {
  private static final Logger LOG = LoggerFactory.getLogger(KnownIncarnations.class);

  /** The beginning of the checksum line. */
  private static final String CHECKSUM = "0 " + new UUID(0, 0) + " ";

  /** The store id that marks the version line. */
  private static final UUID VERSION = new UUID(0, 1);

  /**
   * @param version a version of the metadata that named exactly these processes; 0 if unknown
   */
  private record Known(long version, List<ProcessId> processes) {

    long incarnationOf(int nodeId, UUID storeId) {
      return processes.stream()
          .filter(each -> each.nodeId() == nodeId && each.storeId().equals(storeId))
          .mapToLong(ProcessId::incarnation)
          .findFirst()
          .orElse(0);
    }
  }

  private final CachedTextFile file;
  private final boolean existed;
  private volatile Known newest;

  /**
   * @param quorum the quorum's directory, whose metadata replaces a missing or damaged file
   */
  KnownIncarnations(Path file, Path quorum) {
    this.file = new CachedTextFile(file);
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
    long version = new Known(0, known).incarnationOf(0, VERSION);
    newest = new Known(version, known.stream().filter(each -> each.nodeId() != 0).toList());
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
          .map(fields ->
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

  /**
   * Saves the processes that the metadata names. Ignores the old versions that a start replays.
   * Called by one thread at a time.
   */
  void onMetadata(ClusterMetadata newer) {
    List<ProcessId> named = processesOf(newer);
    if (named.isEmpty() || newer.version() < newest.version()) {
      return;
    }
    if (newest.version() == 0 || !named.equals(newest.processes())) {
      newest = new Known(newer.version(), named);
    }
    StringBuilder text = new StringBuilder();
    for (ProcessId each : named) {
      text.append(each.nodeId()).append(' ').append(each.storeId());
      text.append(' ').append(each.incarnation()).append('\n');
    }
    text.append("0 ").append(VERSION).append(' ').append(newest.version()).append('\n');
    file.keep(withChecksum(text.toString()));
  }

  /** Rewrites the file if it is damaged. Returns a sentence that reports the damage, if any. */
  List<String> check() {
    return file.check();
  }

  /** The incarnation of the newest known process of a node on that disk; 0 if there is none. */
  long of(int nodeId, UUID storeId) {
    return newest.incarnationOf(nodeId, storeId);
  }

  /** Returns a version of the metadata in which the node has this disk; 0 if none is known. */
  long registeredVersion(int nodeId, UUID storeId) {
    Known known = newest;
    return known.incarnationOf(nodeId, storeId) != 0 ? known.version() : 0;
  }

  /**
   * Returns a version of the metadata in which the node has another disk; 0 if none is known. The
   * node that asks compares it with its own {@link #registeredVersion}. A higher version means that
   * its disk has been replaced since, and a lower one only that this member lags behind.
   */
  long replacedVersion(int nodeId, UUID storeId) {
    Known known = newest;
    boolean hasAnother =
        known.processes().stream()
            .anyMatch(each -> each.nodeId() == nodeId && !each.storeId().equals(storeId));
    return hasAnother ? known.version() : 0;
  }
}
