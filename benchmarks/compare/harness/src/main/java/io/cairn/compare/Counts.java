package io.cairn.compare;

import io.cairn.compare.process.Fsyncs;
import io.cairn.compare.servers.Installation;
import io.cairn.compare.servers.Server;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * A reading of a cluster's counters, summed over its nodes. Their differences repeat on a busy
 * machine, where rates do not.
 *
 * @param logged operations in the logs of Cairn's shards
 * @param records the records that hold those operations
 * @param packets TCP segments with data that Cairn's nodes have sent to each other
 * @param switches context switches of the living threads, those of the client included
 */
record Counts(double logged, double records, double packets, double fsyncs, double switches) {
  static final String HEADING =
      row("counts of one more turn", "ops/record", "calls/packet", "calls/fsync", "switches/call");

  static Counts read(List<Server> servers, List<ProcessHandle> processes, Fsyncs fsyncs)
      throws IOException, InterruptedException {
    String sockets = Installation.run("ss", "-tinpOH");
    StringBuilder metrics = new StringBuilder();
    double packets = 0;
    for (Server server : servers) {
      if (server.metrics() != null) {
        try (InputStream page =
            URI.create("http://" + server.metrics() + "/metrics").toURL().openStream()) {
          metrics.append(new String(page.readAllBytes(), StandardCharsets.UTF_8));
        }
        String notToClients =
            "^(?!.*(?:%s|%s) )".formatted(port(server.endpoint()), port(server.metrics()));
        packets +=
            sum(sockets, notToClients + ".*pid=" + server.child().pid() + ",.* data_segs_out:");
      }
    }
    return new Counts(
        sum(metrics, "^cairn_group_operations_sum\\S* "),
        sum(metrics, "^cairn_group_records_sum\\S* "),
        packets,
        (double) fsyncs.count(),
        processes.stream().mapToDouble(Counts::switchesOf).sum());
  }

  private static String port(String endpoint) {
    return "[.]1]?" + endpoint.substring(endpoint.indexOf(':'));
  }

  private static double switchesOf(ProcessHandle process) {
    double switches = 0;
    Path tasks = Path.of("/proc/" + process.pid() + "/task");
    for (String id : Objects.requireNonNullElse(tasks.toFile().list(), new String[0])) {
      try {
        switches += sum(Files.readString(tasks.resolve(id).resolve("schedstat")), "^\\d+ \\d+ ");
      } catch (IOException ended) {
        // its switches are lost
      }
    }
    return switches;
  }

  /** Adds up the numbers that follow a regular expression. */
  private static double sum(CharSequence text, String before) {
    return Pattern.compile(before + "(\\S+)", Pattern.MULTILINE)
        .matcher(text)
        .results()
        .mapToDouble(found -> Double.parseDouble(found.group(1)))
        .sum();
  }

  /**
   * Returns a row for the calls since an earlier reading. A put is fsynced on each node, and
   * travels to each follower and back, so the figures are the sizes of batches.
   */
  String since(Counts before, String name, double calls, int nodes) {
    return row(
        name,
        quotient(logged - before.logged, records - before.records),
        quotient(calls * 2 * (nodes - 1), packets - before.packets),
        quotient(calls * nodes, fsyncs - before.fsyncs),
        quotient(switches - before.switches, calls));
  }

  private static String quotient(double dividend, double divisor) {
    return dividend > 0 && divisor > 0
        ? String.format(Locale.ROOT, "%.2f", dividend / divisor)
        : "-";
  }

  private static String row(Object... cells) {
    return String.format(Locale.ROOT, "%-50s %12s %12s %12s %14s", cells);
  }
}
