package io.cairn.cli.demo;

import static io.cairn.cli.demo.DemoNodes.PATIENCE;

import io.cairn.cli.shell.BaseCommand;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.DataOut;
import io.cairn.cli.shell.DurationConverter;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.ui.PageServer;
import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.replication.core.placement.Placement;
import io.cairn.rig.LocalCluster;
import io.cairn.rig.LocalNode;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.WindowsProcesses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code cairn demo}. Starts a cluster of local processes, runs the scenario {@link DemoFailover}
 * or {@link DemoGrowth} on it, and cleans up.
 */
@Command(
    name = "demo",
    description = {
      "Demonstrate a failover: start three local nodes under load, kill -9 the leader,"
          + " restart it, and verify that no acknowledged write was lost.",
      "The data is in a temporary folder, which is deleted at the end or after Ctrl-C, unless --keep or --data-dir"
          + " is given."
    },
    footer = {
      "  cairn demo",
      "  cairn demo --grow                         two nodes join, shards split and move, a node is replaced",
      "  cairn demo --duration 60s                 write for a minute, and watch it in a browser",
      "  cairn demo --keep                         leave the nodes running, to try commands on them"
    })
public final class DemoCommand extends BaseCommand {

  private static final Duration SHORTEST = Duration.ofSeconds(3);
  private static final int VALUE_BYTES = 128;
  private static final int LARGE_VALUE_BYTES = 1_024;

  @Option(
      names = "--grow",
      order = 0,
      description =
          "Show a cluster that grows by itself: from three nodes to five, and a lost one is replaced.")
  boolean grow;

  @Option(
      names = "--duration",
      order = 1,
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "How long to write, with the kill in the middle. Default: 9s; 40s with --grow.")
  @Nullable Duration duration;

  @Option(
      names = "--rate",
      order = 2,
      paramLabel = "N",
      defaultValue = "1000",
      description = "Writes per second at each consistency level. Default: 1000.")
  int rate;

  @Option(
      names = "--data-dir",
      order = 3,
      paramLabel = "DIR",
      description =
          "Where the nodes keep their data; must be new or empty. Default: a temporary folder.")
  @Nullable Path dataDirectory;

  @Option(names = "--keep", order = 4, description = "Leave the nodes running, and their data.")
  boolean keep;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Path launcher = launcher();
    Duration writing = duration != null ? duration : Duration.ofSeconds(grow ? 40 : 9);
    if (writing.compareTo(SHORTEST) < 0 || rate < 100 || rate > 100_000) {
      throw CliException.usage("--duration is 3s or more, --rate from 100 to 100000.");
    }
    if (dataDirectory != null && holdsSomething(dataDirectory)) {
      throw CliException.usage("--data-dir " + dataDirectory + " is not empty; name a new folder.");
    }
    Path folder =
        dataDirectory == null
            ? Files.createTempDirectory("cairn-demo-")
            : Files.createDirectories(dataDirectory).toAbsolutePath();
    LocalCluster cluster =
        new LocalCluster(DemoNodes.program(launcher), folder, DemoNodes.POLL_MILLIS);
    // Also runs after Ctrl-C, so that no process and no folder is left behind.
    Thread cleaner =
        new Thread(() -> cleanUp(cluster, dataDirectory == null), "cairn-demo-clean-up");
    Runtime.getRuntime().addShutdownHook(cleaner);
    if (grow) {
      requireSpaceForMoves(folder);
    }
    boolean nothingLost;
    try {
      nothingLost = run(cluster, folder, writing);
    } catch (IllegalStateException failed) {
      throw explain(failed, cluster);
    }
    if (nothingLost && keep) {
      Runtime.getRuntime().removeShutdownHook(cleaner);
      tellHowToGoOn(cluster, folder);
    }
    return nothingLost ? ExitCode.OK : ExitCode.FAILED;
  }

  private static RuntimeException explain(IllegalStateException failed, LocalCluster cluster) {
    if (cluster.isClosed()) {
      return CliException.failed("The demo was interrupted.");
    }
    if (failed instanceof LocalNode.NotStartedException notStarted) {
      LocalNode node = cluster.node(notStarted.nodeId());
      return CliException.failed("Node " + node.id() + " did not start:\n" + node.log().strip());
    }
    return failed;
  }

  private static void requireSpaceForMoves(Path folder) throws IOException {
    FileStore disk = Files.getFileStore(folder);
    if (new Placement.Disk(disk.getTotalSpace(), disk.getUsableSpace()).isTooFullForMoves()) {
      throw CliException.failed(
          "The disk of "
              + folder
              + " is more than 80 % full, so no shard would move to a new node. Free space, or name"
              + " a folder on another disk with --data-dir.");
    }
  }

  private boolean run(LocalCluster cluster, Path folder, Duration writing)
      throws IOException, InterruptedException {
    DemoNarrator story = new DemoNarrator(shell().out());
    story.tell("Starting three nodes, each a process of its own. Their data is in " + folder + ".");
    cluster.start("demo", DemoNodes.SIZE, DemoNodes.SMALL);
    try (CairnClient client =
            CairnClient.builder().endpoints(cluster.endpoints()).deadline(PATIENCE).build();
        // A separate client watches the cluster, so that the writing client does not learn of new
        // leaders from those requests.
        CairnClient observer =
            CairnClient.builder().endpoints(cluster.endpoints()).deadline(PATIENCE).build();
        CairnClient viewer = CairnClient.connect(cluster.endpoints());
        PageServer page =
            PageServer.start(0, viewer, DemoCommand::connectOnce, DemoNodes::channelTo)) {
      story.tell("Watch it in a browser: " + page.address());
      if (duration == null) {
        story.add("The page ends with the demo. --duration 2m gives you more time.");
      }
      if (grow) {
        DemoLoad load =
            new DemoLoad(client.async(), ConsistencyLevel.STRONG, LARGE_VALUE_BYTES, rate);
        DemoGrowth growth = new DemoGrowth(cluster, observer, load, story);
        growth.playFor(writing);
        return growth.check();
      }
      DemoLoad strong = new DemoLoad(client.async(), ConsistencyLevel.STRONG, VALUE_BYTES, rate);
      DemoLoad eventual =
          new DemoLoad(client.async(), ConsistencyLevel.EVENTUAL, VALUE_BYTES, rate);
      DemoFailover play = new DemoFailover(cluster, observer, strong, eventual, story);
      play.awaitServing();
      strong.start();
      eventual.start();
      play.awaitFlow();
      play.playFor(writing);
      strong.stop();
      eventual.stop();
      // Once this put is confirmed, every in-sync replica has it and all earlier writes.
      client.put("the end".getBytes(StandardCharsets.UTF_8), new byte[0]);
      return play.check();
    }
  }

  private static CairnClient connectOnce(String address) {
    return CairnClient.builder().endpoints(address).maxAttempts(1).build();
  }

  private void tellHowToGoOn(LocalCluster cluster, Path folder) {
    List<LocalNode> nodes = cluster.nodes().stream().filter(LocalNode::isStarted).toList();
    String endpoints = nodes.stream().map(LocalNode::address).collect(Collectors.joining(","));
    DataOut out = shell().out();
    out.println("");
    out.println("The nodes continue to run. Their data is in " + folder + ". Try:");
    out.println("  export CAIRN_ENDPOINTS=" + endpoints);
    out.println("  cairn cluster status");
    out.println("  cairn ui");
    out.println("  cairn put greeting hello; cairn get greeting");
    out.println("  cairn cluster transfer --to 1");
    for (LocalNode node : nodes) {
      out.println(
          String.format(
              Locale.ROOT,
              WindowsProcesses.isWindows()
                  ? "  taskkill /f /t /pid %d      # kills node %d"
                  : "  kill %d      # stops node %d properly; with -9, at once",
              node.handle().pid(),
              node.id()));
    }
    out.println("  rm -r " + folder + "      # afterwards");
    out.println(
        "To measure, use `cairn start`: these nodes have little memory, and Java does not optimize them fully.");
  }

  private static boolean holdsSomething(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return false;
    }
    try (var entries = Files.list(directory)) {
      return entries.findAny().isPresent();
    }
  }

  /** Returns the launcher that runs this demo. */
  private static Path launcher() {
    String home = System.getProperty("cairn.home", "");
    Path launcher = Path.of(home, "bin", WindowsProcesses.isWindows() ? "cairn.cmd" : "cairn");
    if (home.isEmpty() || !Files.isExecutable(launcher)) {
      throw CliException.failed("The demo needs the distribution: run it as bin/cairn demo.");
    }
    return launcher;
  }

  private static void cleanUp(LocalCluster cluster, boolean delete) {
    cluster.close();
    if (delete && !LocalNodes.delete(cluster.folder())) {
      throw new UncheckedIOException(new IOException("some files are left in " + cluster.folder()));
    }
  }
}
