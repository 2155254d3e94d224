package io.cairn.compare;

import io.cairn.compare.Options.Command;
import io.cairn.compare.process.Children;
import io.cairn.compare.process.Fsyncs;
import io.cairn.compare.report.Machine;
import io.cairn.compare.report.Report;
import io.cairn.compare.servers.CairnStore;
import io.cairn.compare.servers.EchoStore;
import io.cairn.compare.servers.EtcdStore;
import io.cairn.compare.servers.Installation;
import io.cairn.compare.servers.KvrocksStore;
import io.cairn.compare.servers.RedisStore;
import io.cairn.compare.servers.Store;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The main class, which {@code benchmarks/compare/run} starts after it has built and installed
 * everything.
 */
public final class Main {
  private static final int USAGE = 2;
  private static final int READ_LEASE_MILLIS = 300;

  private Main() {}

  /**
   * Runs the comparison. Exit code 0: done, 1: it failed, 2: wrong command line.
   *
   * @param arguments the arguments of the script {@code run}. The system property compare.home
   *     names the script's folder, and compare.cairn names Cairn's distribution.
   */
  public static void main(String[] arguments) throws InterruptedException {
    Path home = Path.of(System.getProperty("compare.home", "."));
    Path cairn = Path.of(System.getProperty("compare.cairn", "."));
    try {
      run(home, cairn, List.of(arguments));
    } catch (IllegalArgumentException wrong) {
      System.err.println("run: " + wrong.getMessage());
      System.exit(USAGE);
    } catch (IOException failed) {
      System.err.println("run: " + failed.getMessage());
      System.exit(1);
    }
  }

  private static void run(Path home, Path cairn, List<String> arguments)
      throws IOException, InterruptedException {
    boolean outage =
        !arguments.isEmpty() && Set.of("failover", "restart").contains(arguments.get(0));
    Command command =
        arguments.indexOf("large") == 0
            ? Command.LARGE
            : arguments.indexOf("turns") == 0 ? Command.TURNS : Command.PLAIN;
    Options options =
        Options.parse(
            outage || command != Command.PLAIN ? arguments.subList(1, arguments.size()) : arguments,
            home,
            command);
    Path directory = Directories.onDisk(options.directory());
    Installation installation = new Installation(home, cairn, directory);
    Children children = new Children();
    // Cleans up also on Ctrl-C and after a failure.
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(() -> {
              children.close();
              Directories.delete(directory);
            }));
    List<Store> stores = stores(installation, options);
    if (!outage) {
      List<Side> sides =
          options.sides().stream()
              .distinct()
              .map(text -> Side.parse(text, stores, options))
              .toList();
      Report report =
          new Report(
              options.output(),
              about(arguments, sides.stream().map(Side::store).toList(), directory));
      Fsyncs fsyncs = Fsyncs.preload(children, home, directory);
      for (int nodes : options.nodes()) {
        List<Workload> loads =
            command == Command.PLAIN
                ? Workload.preset(options, nodes).stream()
                    .filter(load -> sides.stream().anyMatch(load::suits))
                    .toList()
                : options.workloads(options.loads(), nodes);
        if (!loads.isEmpty() || command == Command.LARGE) {
          new SideBySide(options, nodes, sides, loads, fsyncs, report).run(children, directory);
        }
      }
      System.out.print(report.text());
      report.requireNoFailure();
      return;
    }
    List<Store> both =
        stores.stream().filter(one -> Set.of("cairn", "etcd").contains(one.name())).toList();
    Outages outages = new Outages(children, directory, options.rounds());
    List<String> report = about(arguments, both, directory);
    report.add("");
    report.addAll(
        arguments.get(0).equals("failover") ? outages.failover(both) : outages.restart(both));
    Files.createDirectories(options.output());
    Files.write(options.output().resolve(arguments.get(0) + ".md"), report);
    report.forEach(System.out::println);
  }

  private static List<Store> stores(Installation installation, Options options) {
    List<Store> all =
        List.of(
            new CairnStore(installation, false, 0, List.of()),
            new CairnStore(installation, false, READ_LEASE_MILLIS, List.of()),
            new CairnStore(installation, true, 0, List.of()),
            new CairnStore(installation, false, 0, options.splitKeys(3)),
            new CairnStore(installation, false, 0, options.splitKeys(24)),
            new EtcdStore(installation),
            new RedisStore(installation, "Redis"),
            new RedisStore(installation, "Valkey"),
            new KvrocksStore(installation, false, List.of()),
            new EchoStore(installation));
    return all.stream().filter(store -> options.stores().contains(store.name())).toList();
  }

  private static List<String> about(List<String> arguments, List<Store> stores, Path data)
      throws IOException {
    List<String> versions = new ArrayList<>();
    for (Store store : stores) {
      versions.add(store.version());
    }
    List<String> about = new ArrayList<>();
    about.add(("`benchmarks/compare/run " + String.join(" ", arguments)).strip() + "` on:");
    about.add(Machine.describe(data) + ".");
    about.add(String.join("; ", new LinkedHashSet<>(versions)) + ".");
    return about;
  }
}
