package io.cairn.reliability.bed;

import io.cairn.rig.Waits;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The faults between {@link Hosts}. They happen in the router, so a sender gets no local error. One
 * thread at a time may cause or heal them.
 */
public final class Router {
  private static final Pattern CONNECTION =
      Pattern.compile("(10\\.9\\.0\\.\\d+)]?:(\\d+) +\\S*(10\\.9\\.0\\.\\d+)]?:(\\d+)");
  private static final Pattern SENT = Pattern.compile("Sent (\\d+) bytes");

  private final Hosts hosts;
  private final Path relay;
  private final Deque<Runnable> undo = new ArrayDeque<>();
  private int lastTable = 1_000;

  /** A queue that the packets of some links pass. */
  public record Bottleneck(String device) {
    /** The bytes that have passed, with the headers of TCP and IP. */
    public long sentBytes() {
      return Long.parseLong(
          SENT.matcher(run("tc -s qdisc show dev " + device))
              .results()
              .findFirst()
              .orElseThrow()
              .group(1));
    }
  }

  public Router(Hosts hosts) throws IOException {
    this.hosts = hosts;
    relay = Hosts.MEMORY.resolve("delay");
    try (InputStream source = Router.class.getResourceAsStream("delay.c")) {
      Files.copy(source, Path.of(relay + ".c"));
    }
    run(
        "cc -O -o " + relay + " " + relay + ".c",
        "nft add table ip net",
        "nft 'add chain ip net faults { type filter hook forward priority 0; }'",
        "nft 'add set ip net closed { type ipv4_addr . inet_service; }'",
        "nft 'add chain ip net gates { type filter hook forward priority 0; }'",
        "nft 'add rule ip net gates ip daddr . tcp dport @closed tcp flags syn"
            + " reject with tcp reset'");
  }

  /** Refuses new connections to a port, as a load balancer without a healthy backend does. */
  public void close(int host, int port) {
    run("nft 'add element ip net closed { " + hosts.address(host) + " . " + port + " }'");
  }

  /** Opens a port that is closed. */
  public void open(int host, int port) {
    run("nft 'delete element ip net closed { " + hosts.address(host) + " . " + port + " }'");
  }

  /** Applies a rule of nftables, such as "tcp dport 7401 drop", in one direction. */
  public void filter(List<Integer> from, List<Integer> to, String rule) {
    add("ip saddr " + set(from) + " ip daddr " + set(to) + " " + rule);
  }

  private String set(List<Integer> members) {
    return members.stream().map(hosts::address).collect(Collectors.joining(",", "{", "}"));
  }

  public void filterBothWays(int host, List<Integer> others, String rule) {
    filter(List.of(host), others, rule);
    filter(others, List.of(host), rule);
  }

  public void cut(int host, List<Integer> others) {
    filterBothWays(host, others, "drop");
  }

  public void lose(int host, int percent) {
    filterBothWays(host, hosts.besides(host), "numgen random mod 100 < " + percent + " drop");
  }

  /** Takes the host's link down for one second in every three. */
  public void flap(int host) {
    AtomicBoolean isHealed = new AtomicBoolean();
    Runnable flaps =
        () -> {
          while (!isHealed.get()) {
            cut(host, hosts.besides(host));
            Waits.pauseMillis(1_000);
            removeFilters();
            Waits.until(Duration.ofSeconds(2), 50, isHealed::get);
          }
        };
    CompletableFuture<Void> ended =
        CompletableFuture.runAsync(flaps, work -> new Thread(work, "flaps").start());
    undo.push(() -> {
      isHealed.set(true);
      ended.join();
    });
  }

  /** Drops the packets of the host's open connections, as a firewall does that lost its state. */
  public void forgetConnections(int host) {
    String open =
        CONNECTION
            .matcher(Hosts.run(host, "ss -tnH state established"))
            .results()
            .map(ends ->
                String.join(" . ", ends.group(1), ends.group(2), ends.group(3), ends.group(4)))
            .collect(Collectors.joining(",", "{", "}"));
    add("ip saddr . tcp sport . ip daddr . tcp dport " + open + " drop");
    add("ip daddr . tcp dport . ip saddr . tcp sport " + open + " drop");
  }

  /** Lengthens the round trips between two groups. */
  public void delay(List<Integer> some, List<Integer> others, int roundTripMillis)
      throws IOException {
    divert(some, others, roundTripMillis);
    if (!some.equals(others)) {
      divert(others, some, roundTripMillis);
    }
  }

  /** Limits what a host gets from the senders. The queue holds a round trip, and at least 50 ms. */
  public Bottleneck throttle(List<Integer> senders, int host, int megabits, int roundTripMillis)
      throws IOException {
    String device = divert(senders, List.of(host), roundTripMillis);
    run(
        String.format(
            Locale.ROOT,
            "tc qdisc add dev %s root tbf rate %dmbit burst %dkb latency %dms",
            device,
            megabits,
            Math.max(16, megabits),
            Math.max(50, roundTripMillis)));
    if (roundTripMillis > 0) {
      divert(List.of(host), senders, roundTripMillis);
    }
    return new Bottleneck(device);
  }

  /** Routes one direction through a new device, which holds packets for half the round trip. */
  private String divert(List<Integer> from, List<Integer> to, int roundTripMillis)
      throws IOException {
    int table = ++lastTable;
    String device = "delay" + table;
    Process process =
        new ProcessBuilder(
                Hosts.on(
                    Hosts.ROUTER,
                    relay.toString(),
                    device,
                    Integer.toString(roundTripMillis * 500)))
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    if (process.inputReader().readLine() == null) {
      throw new IOException("Packets cannot be delayed without a tun device.");
    }
    undo.push(() -> {
      run("ip route flush table " + table, "ip rule flush table " + table);
      Waits.pauseMillis(roundTripMillis / 2); // the held packets still arrive
      process.destroy();
    });
    List<String> lines = new ArrayList<>();
    for (int sender : from) {
      for (int receiver : to) {
        lines.add(
            "ip rule add iif to" + sender + " to " + hosts.address(receiver) + " table " + table);
      }
    }
    lines.add("ip link set " + device + " up txqueuelen 20000");
    lines.add("ip route add 10.9.0.0/24 dev " + device + " table " + table);
    run(lines.toArray(String[]::new));
    return device;
  }

  /** Ends all drops, but no delay or throttle. */
  public void removeFilters() {
    run("nft flush chain ip net faults");
  }

  /** Lets the delays so far outlast {@link #heal}. */
  void keep() {
    undo.clear();
  }

  public void heal() {
    while (!undo.isEmpty()) {
      undo.pop().run();
    }
    removeFilters();
  }

  private static void add(String rule) {
    run("nft 'add rule ip net faults " + rule + "'");
  }

  private static String run(String... lines) {
    return Hosts.run(Hosts.ROUTER, lines);
  }
}
