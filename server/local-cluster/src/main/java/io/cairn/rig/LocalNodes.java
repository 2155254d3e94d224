package io.cairn.rig;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The settings of nodes on this machine: free loopback ports, and data in one folder. */
public final class LocalNodes {
  private static final String HOST = "127.0.0.1:";
  private static final Pattern PORT = Pattern.compile("[:/]([1-5]?\\d{1,4})(?=$|[,/])");

  private LocalNodes() {}

  /**
   * Returns the settings of each node, from node 1 on. A single node is standalone.
   *
   * @param more further settings of all nodes
   */
  public static List<Map<String, String>> cluster(
      String name, int size, Path folder, Map<String, String> more) {
    List<Integer> ports = freePorts(3 * size);
    StringJoiner members = new StringJoiner(",");
    for (int i = 0; i < size; i++) {
      members.add((i + 1) + "=" + HOST + ports.get(3 * i + 1) + "/" + ports.get(3 * i + 2));
    }
    Map<String, String> shared = new LinkedHashMap<>(Map.of("metrics-listen", "off"));
    if (size > 1) {
      shared.put("cluster.name", name);
      shared.put("cluster.members", members.toString());
    }
    List<Map<String, String>> nodes = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      Map<String, String> own = node(shared, i + 1, folder, ports.get(3 * i));
      own.putAll(more);
      nodes.add(own);
    }
    return nodes;
  }

  /** Returns the settings of a single node that takes all other settings from its environment. */
  public static Map<String, String> single(int nodeId, Path data, String address) {
    return Map.of(
        "node-id",
        Integer.toString(nodeId),
        "data-dir",
        data.toString(),
        "listen",
        address,
        "metrics-listen",
        "off");
  }

  public static String freeAddress() {
    return HOST + freePort();
  }

  public static int freePort() {
    return freePorts(1).getFirst();
  }

  /** Returns the settings of a node that joins the cluster of a member, outside its quorum. */
  public static Map<String, String> joining(Map<String, String> member, int nodeId, Path folder) {
    List<Integer> ports = freePorts(2);
    Map<String, String> settings = node(member, nodeId, folder, ports.get(0));
    settings.put("peer-listen", HOST + ports.get(1));
    return settings;
  }

  private static Map<String, String> node(
      Map<String, String> shared, int nodeId, Path folder, int clientPort) {
    Map<String, String> settings = new LinkedHashMap<>(shared);
    settings.put("node-id", Integer.toString(nodeId));
    settings.put("data-dir", folder.resolve("node-" + nodeId).toString());
    settings.put("listen", HOST + clientPort);
    return settings;
  }

  /**
   * Finds free ports below the range that Linux uses for outgoing connections. From that range, a
   * client that keeps trying the port of a dead node can end up connected to itself, and the node
   * could not use its port again.
   */
  public static List<Integer> freePorts(int count) {
    Set<Integer> ports = new LinkedHashSet<>();
    while (ports.size() < count) {
      int port = ThreadLocalRandom.current().nextInt(16_384, 32_768);
      if (isFree(port)) {
        ports.add(port);
      }
    }
    return List.copyOf(ports);
  }

  /** True if another program listens on a port of these stopped nodes. */
  static boolean hasTakenPort(Collection<Map<String, String>> nodes) {
    return nodes.stream()
        .flatMap(node -> Stream.of(node.get("listen"), node.get("cluster.members")))
        .filter(Objects::nonNull)
        .flatMap(addresses -> PORT.matcher(addresses).results())
        .anyMatch(port -> !isFree(Integer.parseInt(port.group(1))));
  }

  private static boolean isFree(int port) {
    try {
      new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
      return true;
    } catch (BindException inUse) {
      return false;
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Deletes a folder with all that is in it, as far as it can. Returns true if it is gone. */
  public static boolean delete(Path folder) {
    try {
      if (Files.isDirectory(folder, LinkOption.NOFOLLOW_LINKS)) {
        try (Stream<Path> entries = Files.list(folder)) {
          entries.forEach(LocalNodes::delete);
        }
      }
      Files.delete(folder);
      return true;
    } catch (IOException | UncheckedIOException left) { // another process may be at work there
      return Files.notExists(folder);
    }
  }
}
