package io.cairn.node.data;

import com.google.common.hash.Hashing;
import io.cairn.node.config.CairnVersion;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.Release;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Properties;
import java.util.UUID;

/**
 * The identity of a data directory, as stored in its file {@code node.properties}: the cluster and
 * the node that it belongs to, and the formats that it may contain.
 *
 * @param clusterId 32 hex digits, by which clients and cursors name the cluster. It never changes,
 *     because a client refuses the answers of another.
 * @param clusterName empty for a standalone node
 * @param storeId 32 hex digits; a new one after a disk was swapped or wiped
 * @param level the newest feature level whose formats may be in the directory
 * @param randomId 32 hex digits, by which nodes recognise their cluster; empty until the node knows
 *     it, and below feature level 2
 */
public record NodeIdentity(
    String clusterId, String clusterName, int nodeId, String storeId, int level, String randomId) {
  private static final String FORMAT = "format-version";

  /**
   * @param clusterName empty for a standalone node, which has a random cluster id
   */
  static NodeIdentity create(String clusterName, int nodeId) {
    SecureRandom random = new SecureRandom();
    return new NodeIdentity(
        clusterName.isEmpty() ? hex(random, 16) : clusterIdOf(clusterName),
        clusterName,
        nodeId,
        hex(random, 16),
        CairnVersion.release().oldestLevel(),
        "");
  }

  /** Derives a cluster's id from its name, so that every node computes the same id. */
  private static String clusterIdOf(String name) {
    byte[] hash =
        Hashing.sha256().hashString("cairn cluster " + name, StandardCharsets.UTF_8).asBytes();
    return HexFormat.of().formatHex(hash, 0, 16);
  }

  /** The identity of a standalone node after it has become the first node of a cluster. */
  NodeIdentity inCluster(String name) {
    return new NodeIdentity(clusterIdOf(name), name, nodeId, storeId, level, "");
  }

  NodeIdentity atLevel(int newLevel) {
    return new NodeIdentity(clusterId, clusterName, nodeId, storeId, newLevel, randomId);
  }

  /**
   * Returns this identity with the cluster's random id. Also raises the feature level, so that an
   * earlier release refuses the directory. That release would not find the quorum's data, and would
   * vote a second time.
   */
  NodeIdentity withRandomId(String id) {
    int needed = Math.max(level, FeatureLevel.CLUSTER_ID);
    return new NodeIdentity(clusterId, clusterName, nodeId, storeId, needed, id);
  }

  /** The store id as a UUID. */
  public UUID storeUuid() {
    return new UUID(
        Long.parseUnsignedLong(storeId.substring(0, 16), 16),
        Long.parseUnsignedLong(storeId.substring(16), 16));
  }

  private static String hex(SecureRandom random, int bytes) {
    byte[] id = new byte[bytes];
    random.nextBytes(id);
    return HexFormat.of().formatHex(id);
  }

  String toText() {
    return String.join(
        "\n",
        "# What this data directory is. Written by Cairn; do not change.",
        FORMAT + "=" + level,
        "cluster-id=" + clusterId,
        "cluster-name=" + clusterName,
        "node-id=" + nodeId,
        "store-id=" + storeId,
        randomId.isEmpty() ? "" : "random-id=" + randomId + "\n");
  }

  static NodeIdentity parse(String text, Path file) {
    Properties properties = new Properties();
    try {
      properties.load(new StringReader(text));
    } catch (IOException | IllegalArgumentException malformed) {
      throw new NodeStartException(
          file + " cannot be read: " + malformed.getMessage() + ". " + Advice.KEEP, malformed);
    }
    int level = number(properties, FORMAT, file);
    Release release = CairnVersion.release();
    if (level == FeatureLevel.NONE || !release.knows(level)) {
      throw new NodeStartException(
          "The data directory "
              + file.getParent()
              + " was used at feature level "
              + level
              + ", and "
              + release.name()
              + " knows "
              + release.levels()
              + (level > release.newestLevel()
                  ? ": start a newer version. There is no way back but a copy of the directory that"
                      + " was made before the upgrade."
                  : ": start the version before this one first, and finish that upgrade with cairn"
                      + " cluster upgrade finish."));
    }
    return new NodeIdentity(
        required(properties, "cluster-id", file),
        properties.getProperty("cluster-name", "").trim(),
        number(properties, "node-id", file),
        required(properties, "store-id", file),
        level,
        properties.getProperty("random-id", "").trim());
  }

  private static int number(Properties properties, String name, Path file) {
    String text = required(properties, name, file);
    try {
      return Integer.parseInt(text);
    } catch (NumberFormatException malformed) {
      throw new NodeStartException(
          file + " cannot be read: " + name + " is \"" + text + "\". " + Advice.KEEP, malformed);
    }
  }

  private static String required(Properties properties, String name, Path file) {
    String text = properties.getProperty(name, "").trim();
    if (text.isEmpty()) {
      throw new NodeStartException(
          file + " cannot be read: it has no " + name + ". " + Advice.KEEP);
    }
    return text;
  }
}
