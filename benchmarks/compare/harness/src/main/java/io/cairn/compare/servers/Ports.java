package io.cairn.compare.servers;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;

/** Finds free ports. */
final class Ports {
  static final String HOST = "127.0.0.1";

  /** Below the ports of outgoing connections, which could take one while its cluster is stopped. */
  private static final int LOWEST = 10_000;

  private static final int END = 32_000;

  private Ports() {}

  /**
   * Returns different ports for the cluster in a directory. They are the same at each start,
   * because nodes store the addresses of their peers.
   */
  static List<Integer> of(Path directory, int count) throws IOException {
    Path file = directory.resolve("ports");
    if (!Files.exists(file)) {
      Files.write(
          file,
          new Random()
              .ints(END - LOWEST, LOWEST, END)
              .distinct()
              .filter(Ports::isFree)
              .limit(count)
              .mapToObj(Integer::toString)
              .toList());
    }
    return Files.readAllLines(file).stream().map(Integer::valueOf).toList();
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return socket.isBound();
    } catch (IOException taken) {
      return false;
    }
  }

  static String endpoint(int port) {
    return HOST + ":" + port;
  }
}
