package io.cairn.compare.interfaces;

import io.cairn.compare.Directories;
import io.cairn.compare.client.Dataset;
import io.cairn.compare.client.Measured;
import io.cairn.compare.process.ClientProcess;
import io.cairn.compare.servers.CairnStore;
import io.cairn.compare.servers.Installation;
import io.cairn.compare.servers.Server;
import io.cairn.timing.ProcessorTime;
import io.cairn.timing.Spread;
import io.cairn.timing.Turn;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The time from a new node's launch until it does 80 % of its rate, under gets and puts of a warm
 * client. That rate is the one at the end of the same turn, because the machine's speed varies
 * between turns.
 */
final class NewNode implements Contender {
  private static final double SHARE = 0.8;
  private static final Dataset DATA = new Dataset(1_000, 128);
  private static final int IN_FLIGHT = 64;
  private static final int WINDOW_MILLIS = 500;

  /** The rate counts as reached when so many windows have it on average. */
  private static final int WINDOWS = 2;

  private final @Nullable Path distribution;
  private final double warmSeconds;

  /**
   * Creates the side of a build.
   *
   * @param distribution that of another build; null for this one
   * @param warmSeconds the time under load after which a node has its full rate by definition
   */
  NewNode(@Nullable Path distribution, double warmSeconds) {
    this.distribution = distribution;
    this.warmSeconds = warmSeconds;
  }

  @Override
  public String label() {
    return distribution == null ? "a new node" : "a new node of the other checkout";
  }

  @Override
  public Turn takeTurn(Stage stage, long millis) throws IOException, InterruptedException {
    ClientProcess client = stage.client(Driver.JAVA, Cluster.CAIRN);
    Installation own = stage.installation();
    Path build = stage.launcher(distribution).resolve("../..").normalize();
    Installation installation = new Installation(own.home(), build, own.temporary());
    Path directory = stage.newFolder();
    long beganNanos = System.nanoTime();
    Server node =
        stage.start(new CairnStore(installation, false, 0, List.of()), directory, 1).getFirst();
    try {
      ProcessorTime ofNode = new ProcessorTime(List.of(node.child().handle()));
      client.ask("connect " + node.endpoint());
      client.ask("ready 60");
      client.ask("fill " + DATA.size() + " " + DATA.valueBytes());
      long nanos = System.nanoTime() - beganNanos;
      List<Double> rates = load(client);
      nanos += 1_000_000L * WINDOW_MILLIS * windowsUntilFast(rates);
      return new Turn(1, 0, nanos, ofNode.usedSince(), new ProcessorTime.Used(0, 0));
    } finally {
      node.child().kill();
      Directories.delete(directory);
    }
  }

  private List<Double> load(ClientProcess client) throws IOException, InterruptedException {
    String load = "run YCSB_A %d %s 0 0 %d".formatted(IN_FLIGHT, DATA.toWord(), WINDOW_MILLIS);
    List<Double> rates = new ArrayList<>();
    do {
      Measured window = Measured.parse(client.ask(load));
      if (window.failed() > 0) {
        throw client.child().failure("had " + window.failed() + " failed calls");
      }
      rates.add(window.rate());
    } while (rates.size() * WINDOW_MILLIS < warmSeconds * 1_000);
    return rates;
  }

  private static int windowsUntilFast(List<Double> rates) {
    double warmRate = Spread.of(rates.subList(rates.size() * 2 / 3, rates.size())).median();
    for (int end = WINDOWS; end < rates.size(); end++) {
      double sum = rates.subList(end - WINDOWS, end).stream().mapToDouble(rate -> rate).sum();
      if (sum / WINDOWS >= SHARE * warmRate) {
        return end;
      }
    }
    return rates.size();
  }
}
