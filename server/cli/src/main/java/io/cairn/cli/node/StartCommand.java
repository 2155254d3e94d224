package io.cairn.cli.node;

import io.cairn.cli.shell.BaseCommand;
import io.cairn.cli.shell.ExitCode;
import io.cairn.node.CairnNode;
import io.cairn.node.config.Address;
import io.cairn.node.config.LoadedConfig;
import io.cairn.node.config.NodeConfig;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.security.Security;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code cairn start}. */
@Command(
    name = "start",
    modelTransformer = NodeSettings.class,
    description = {
      "Run a node. On SIGTERM or Ctrl-C it finishes the calls in flight, flushes its"
          + " data, and exits with 0.",
      "A flag overrides its environment variable (CAIRN_DATA_DIR for --data-dir), which overrides"
          + " the file. The first lines go to stdout, the log goes to stderr (CAIRN_LOG=debug for"
          + " more)."
    },
    footer = {
      "  cairn start                                     on 127.0.0.1:7400, data in ./cairn-data",
      "  cairn start --data-dir /var/lib/cairn/data --listen 127.0.0.1:7500",
      "  cairn start --config cairn.yaml                 conf/cairn.yaml has every setting with its"
          + " default",
      "  CAIRN_DATA_DIR=/var/lib/cairn/data cairn start",
      "  CAIRN_HEAP=2g cairn start                       a larger Java heap, and block cache",
      "  cairn config show --config cairn.yaml           what each setting would be, and where it comes from"
    })
public final class StartCommand extends BaseCommand {

  private static final String DNS_CACHE_TTL_PROPERTY = "networkaddress.cache.ttl";

  private static final long LOOKUP_PAUSE_MILLIS = 500;
  private static final int LOOKUPS_PER_LINE = 60;

  @Option(
      names = "--config",
      order = 0,
      paramLabel = "<file>",
      description = "The configuration file, YAML. Default: $CAIRN_CONFIG, else none.")
  @Nullable Path config;

  @Override
  public Integer call() throws InterruptedException {
    LoadedConfig loaded = NodeSettings.load(spec, shell(), config);
    loaded.warnings().forEach(warning -> say("cairn: " + warning));
    shortenDnsCaching();
    NodeLogging.on();
    NodeConfig.Cluster cluster = loaded.config().cluster();
    if (cluster != null) {
      awaitName("peer-listen", cluster.peerListen());
      awaitName("listen", loaded.config().network().listen());
      awaitName("metrics-listen", loaded.config().network().metricsListen());
    }
    CairnNode node = CairnNode.start(loaded.config());
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(node), "cairn-stop"));
    node.firstLines().forEach(shell().out()::println);
    shell().out().flush();
    node.awaitTermination();
    String failure = node.failureOrNull();
    if (failure == null) {
      return ExitCode.OK;
    }
    say("cairn: The node has stopped: " + failure);
    return ExitCode.FAILED;
  }

  /**
   * Waits until a host name on which the node listens resolves, and reports now and then that it
   * does not. After a boot that may take a while.
   */
  private void awaitName(String setting, @Nullable Address address) throws InterruptedException {
    for (long lookups = 0; address != null; lookups++) {
      try {
        address.resolve();
        return;
      } catch (UnknownHostException notYet) {
        if (lookups % LOOKUPS_PER_LINE == 0) {
          say(
              "cairn: The node waits for its address %s (%s): %s yet. If the name is wrong, correct it and start again."
                  .formatted(setting, address, notYet.getMessage()));
        }
        Thread.sleep(LOOKUP_PAUSE_MILLIS);
      }
    }
  }

  /**
   * Shortens DNS caching, so that the node notices when a host name gets a new address, for example
   * after a machine is replaced. By default the JVM and gRPC would each keep the old address for 30
   * s.
   */
  private static void shortenDnsCaching() {
    if (System.getProperty(DNS_CACHE_TTL_PROPERTY) == null) {
      System.setProperty(DNS_CACHE_TTL_PROPERTY, "5");
      Security.setProperty(DNS_CACHE_TTL_PROPERTY, "5");
      Security.setProperty("networkaddress.cache.negative.ttl", "1");
    }
  }

  /**
   * Stops the node after SIGTERM, SIGINT or a failure. Halts the JVM itself, because the exit code
   * after a signal would otherwise be 143. After a failure it closes nothing: closing could wait
   * forever for a broken disk, and acknowledged writes are already on disk.
   */
  private static void stop(CairnNode node) {
    if (node.failureOrNull() == null) {
      node.close();
    }
    if (node.failureOrNull() != null) {
      killUnlessEndedSoon();
    }
    Runtime.getRuntime().halt(node.failureOrNull() == null ? ExitCode.OK : ExitCode.FAILED);
  }

  /**
   * Kills this process if it has not exited within 5 s. Even a halt waits for RocksDB's threads,
   * which may wait for the disk. Java cannot kill its own process, so a shell does it. The shell
   * cancels the kill when its stdin closes, which shows that the process has ended.
   */
  private static void killUnlessEndedSoon() {
    try {
      new ProcessBuilder("sh", "-c", "(sleep 5; kill -9 $PPID) & read ended; kill $!").start();
    } catch (IOException noShell) {
      // The process then ends when the disk answers.
    }
  }
}
