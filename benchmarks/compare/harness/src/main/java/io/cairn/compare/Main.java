package io.cairn.compare;

import io.cairn.compare.Options.Command;
import io.cairn.compare.interfaces.Interfaces;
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
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The main class, which {@code benchmarks/compare/run} starts after it has built and installed
 * everything.
 */
public final class Main {
  private static final int USAGE = 2;
  private static final int READ_LEASE_MILLIS = 300;

  private final Installation installation;
  private final Command command;
  private final List<String> arguments;

  /** By their folders. */
  private final Map<Path, Report> reports = new LinkedHashMap<>();

  private Main(Installation installation, Command command, List<String> arguments) {
    this.installation = installation;
    this.command = command;
    this.arguments = arguments;
  }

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
    if (arguments.indexOf("interfaces") == 0) {
      Interfaces.run(home, cairn, arguments.subList(1, arguments.size()));
      return;
    }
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
    Children children = Directories.childrenIn(directory);
    if (!outage) {
      Main main = new Main(installation, command, arguments);
      Fsyncs fsyncs = Fsyncs.preload(children, home, directory);
      for (int nodes : options.nodes()) {
        Plan plan = main.plan(List.of(), nodes);
        if (!plan.loads().isEmpty() || command == Command.LARGE) {
          new SideBySide(plan, nodes, children, fsyncs)
              .run(directory, more -> main.plan(more, nodes));
        }
      }
      for (Report report : main.reports.values()) {
        System.out.print(report.text());
        report.requireNoFailure();
      }
      return;
    }
    List<Store> both =
        stores(installation, options).stream()
            .filter(one -> Set.of("cairn", "etcd").contains(one.name()))
            .toList();
    Outages outages = new Outages(children, directory, options.rounds());
    List<String> report = about(arguments, both, directory);
    report.add("");
    report.addAll(
        arguments.get(0).equals("failover") ? outages.failover(both) : outages.restart(both));
    Files.createDirectories(options.output());
    Files.write(options.output().resolve(arguments.get(0) + ".md"), report);
    report.forEach(System.out::println);
  }

  /** Returns the plan of the command line with further options, which override those in it. */
  private Plan plan(List<String> further, int nodes) throws IOException {
    List<String> all = Stream.concat(arguments.stream(), further.stream()).toList();
    Options options =
        Options.parse(
            all.subList(command == Command.PLAIN ? 0 : 1, all.size()),
            installation.home(),
            command);
    List<Store> stores = stores(installation, options);
    List<Side> sides =
        options.sides().stream().distinct().map(text -> Side.parse(text, stores, options)).toList();
    Report report = reports.get(options.output());
    if (report == null) {
      List<Store> used = sides.stream().map(Side::store).toList();
      report = new Report(options.output(), about(all, used, installation.temporary()));
      reports.put(options.output(), report);
    }
    List<Workload> loads =
        command == Command.PLAIN
            ? Workload.preset(options, nodes).stream()
                .filter(load -> sides.stream().anyMatch(load::suits))
                .toList()
            : options.workloads(options.loads(), nodes);
    return new Plan(options, sides, loads, report);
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
