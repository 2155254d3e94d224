package io.cairn.reliability.bed;

import io.cairn.reliability.Shell;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Hosts in network namespaces, joined by a router that has no route out. This process is the host
 * {@link #CLIENT}. Each host also has a management address, which no fault affects, so that the run
 * can observe a node that nobody else reaches.
 */
public final class Hosts {
  public static final int CLIENT = 100;
  static final int ROUTER = 254;

  /** A private file system in memory. With the data in it, the disk does not affect the figures. */
  static final Path MEMORY = Path.of("/run");

  private static final Path NAMES = MEMORY.resolve("hosts");

  /**
   * For every JVM on a host. The optimizing compiler would compete for the few processors, and the
   * files of performance data are named by process ids, which repeat in other namespaces.
   */
  public static final List<String> JAVA_OPTIONS =
      List.of("-Djdk.net.hosts.file=" + NAMES, "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData");

  private final Map<Integer, String> addresses = new ConcurrentSkipListMap<>();
  private final AtomicInteger lastUnused = new AtomicInteger();

  /** Sets up the router, the client's host, and the hosts from 1 to {@code count}. */
  public Hosts(int count) throws IOException {
    run(CLIENT, "mount -n -t tmpfs none " + MEMORY, "ip netns add " + name(ROUTER));
    run(
        ROUTER,
        "ip link set lo up",
        "cd /proc/sys/net/ipv4",
        "echo 1 >ip_forward",
        "echo 0 | tee conf/*/rp_filter");
    connect(CLIENT);
    for (int host = 1; host <= count; host++) {
      run(CLIENT, "ip netns add " + name(host));
      connect(host);
    }
  }

  private void connect(int host) throws IOException {
    run(
        host,
        "ip link add eth0 type veth peer name to" + host + " netns " + name(ROUTER),
        "ip link set lo up",
        "ip link set eth0 up");
    run(ROUTER, "ip link set to" + host + " up", "ip addr add 10.9.0.254/32 dev to" + host);
    route(host, managementAddress(host), "10.9.1.0/24");
    move(host, "10.9.0." + host);
  }

  /** Gives a host another address in 10.9.0.0/24. Its name follows. */
  public void move(int host, String address) throws IOException {
    String old = addresses.put(host, address);
    if (old != null) {
      run(host, "ip addr del " + old + "/32 dev eth0");
    }
    route(host, address, "10.9.0.0/24");
    List<String> lines = new ArrayList<>();
    lines.add("127.0.0.1 localhost " + run(CLIENT, "uname -n"));
    addresses.forEach((each, at) -> lines.add(at + " " + name(each)));
    Files.move(
        Files.write(MEMORY.resolve("hosts.new"), lines), NAMES, StandardCopyOption.ATOMIC_MOVE);
  }

  /** Returns an address to which a host can move. */
  public String unusedAddress() {
    return "10.9.0." + (CLIENT + 1 + lastUnused.incrementAndGet() % 100);
  }

  /** Uses Linux's default congestion control, whichever this machine has. */
  private static void route(int host, String address, String network) {
    run(
        host,
        "ip addr add " + address + "/32 dev eth0",
        "ip route replace "
            + network
            + " via 10.9.0.254 dev eth0 onlink congctl cubic src "
            + address);
    run(ROUTER, "ip route replace " + address + " dev to" + host);
  }

  public String address(int host) {
    return Objects.requireNonNull(addresses.get(host));
  }

  /** Returns all other hosts, including the client's. */
  public List<Integer> besides(int host) {
    return addresses.keySet().stream().filter(other -> other != host).toList();
  }

  static String managementAddress(int host) {
    return "10.9.1." + host;
  }

  public static String name(int host) {
    return "n" + host;
  }

  /** Returns a command that runs these words on a host. */
  public static List<String> on(int host, String... words) {
    List<String> command = new ArrayList<>();
    if (host != CLIENT) {
      command.addAll(List.of("nsenter", "--net=/run/netns/" + name(host)));
    }
    command.addAll(List.of(words));
    return command;
  }

  /** Runs a shell script on a host, and returns its output. */
  static String run(int host, String... lines) {
    try {
      return Shell.run(on(host, "sh", "-ec", String.join("\n", lines)).toArray(String[]::new));
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Resets the connections that a host has opened to this port of any other. */
  public void resetConnections(int host, int port) {
    run(host, "ss -K -t dport = :" + port);
  }
}
