package io.cairn.reliability.size;

import com.sun.management.OperatingSystemMXBean;
import io.cairn.client.CairnClient;
import io.cairn.reliability.FaultyDisk;
import io.cairn.reliability.load.Documents;
import io.cairn.rig.LocalCluster;
import io.cairn.rig.Program;
import io.cairn.rig.Waits;
import io.cairn.rig.load.Timeline;
import io.cairn.timing.Lanes;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;

/**
 * Reads random keys from three nodes whose disks take 8 ms for a read, and then from six. The
 * cluster begins with one shard, and must bring the other disks into use without failing a call.
 */
public final class ScaleOut {
  private static final int DATA_MIB = 600;
  private static final int READ_MILLIS = 8;

  /**
   * All nodes share this machine's processors, and the cluster splits no shard for a node whose
   * machine is more than 70 % busy. So a read takes a millisecond longer after each period in which
   * more than this share was used. One node's rate falls in proportion.
   */
  private static final double MAX_PROCESSOR_SHARE = 0.6;

  private static final OperatingSystemMXBean MACHINE =
      ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

  private static final int UNDER_WAY = 256;
  private static final Duration PATIENCE = Duration.ofMinutes(10);
  private static final Duration PERIOD = Duration.ofSeconds(15);

  /** A node caches a fortieth of the data. It gets replicas however full the machine's disk is. */
  private static final Map<String, String> SMALL =
      Map.of(
          "CAIRN_JAVA_OPTS", "-Dcairn.disk.gib=20",
          "CAIRN_STORAGE_BLOCK_CACHE", "8MiB",
          "CAIRN_STORAGE_WRITE_MEMORY", "8MiB",
          "CAIRN_STORAGE_WRITE_BUFFER", "8MiB",
          "CAIRN_LIMITS_MAX_VALUE", "64KiB",
          "CAIRN_LOG_MAX_RECORD", "256KiB");

  private final LocalCluster cluster;
  private final FaultyDisk disk;
  private final Lanes gets;
  private int readMillis = READ_MILLIS;

  private ScaleOut(LocalCluster cluster, FaultyDisk disk, Lanes gets) {
    this.cluster = cluster;
    this.disk = disk;
    this.gets = gets;
  }

  /** Returns true if both sizes reach their multiple of one node's rate in time. */
  public static boolean run(Path cairn, Path folder) throws IOException, InterruptedException {
    Path nodes = Files.createDirectories(folder.resolve("nodes"));
    FaultyDisk disk = FaultyDisk.create(folder.resolve("disk"), nodes);
    Program program =
        Program.cairn(cairn).with(disk.environment()).with(FaultyDisk.READS_AHEAD).with(SMALL);
    try (LocalCluster cluster = new LocalCluster(program, nodes, 200)) {
      cluster.start("scale-out", 3, Map.of());
      cluster.awaitInSync(PATIENCE);
      try (CairnClient client = CairnClient.connect(cluster.endpoints())) {
        Documents documents = Documents.ofMib(DATA_MIB);
        documents.load(client);
        Lanes gets =
            new Lanes(
                UNDER_WAY,
                number -> true,
                (number, answer) -> answer.from(client.async().get(documents.anyKey())));
        return new ScaleOut(cluster, disk, gets.start()).grows();
      }
    }
  }

  @SuppressWarnings("DistinctVarargsChecker") // each call measures anew
  private boolean grows() throws InterruptedException {
    rate(); // warms up the nodes
    disk.delayReads(readMillis);
    long beganNanos = System.nanoTime();
    double ofOne = Math.max(rate(), rate()); // a split needs longer than these two periods
    System.out.printf(Locale.ROOT, "one node: %.0f gets a second%n", ofOne);
    boolean threeHold = reaches(2.5, ofOne, beganNanos);
    beganNanos = System.nanoTime();
    for (int node = 0; node < 3; node++) {
      cluster.join();
    }
    boolean sixHold = reaches(4.5, ofOne, beganNanos);
    gets.stop();
    gets.awaitEnd();
    System.out.printf(
        "%d calls failed; the first: %s%n", gets.failures(), gets.firstFailureOrNull());
    return threeHold && sixHold && gets.failures() == 0;
  }

  /** Two periods in a row must have the rate, so that it is no passing peak. */
  private boolean reaches(double times, double ofOne, long beganNanos) {
    double before = 0;
    while (System.nanoTime() - beganNanos < PATIENCE.toNanos()) {
      MACHINE.getCpuLoad(); // begins a measurement
      double now = rate() / (ofOne * READ_MILLIS / readMillis);
      double used = MACHINE.getCpuLoad();
      System.out.printf(
          Locale.ROOT,
          "%d nodes after %d s: %.2f times one node, with %d shards; a read takes %d ms, CPU %.0f %%%n",
          cluster.nodes().size(),
          Duration.ofNanos(System.nanoTime() - beganNanos).toSeconds(),
          now,
          cluster.awaitView("any view", PATIENCE, view -> true).getShardsCount(),
          readMillis,
          100 * used);
      if (Math.min(before, now) >= times) {
        return true;
      }
      before = now;
      if (used > MAX_PROCESSOR_SHARE) {
        disk.delayReads(++readMillis);
      }
    }
    return false;
  }

  private double rate() {
    Timeline timeline = gets.measure();
    Waits.pauseMillis(PERIOD.toMillis());
    timeline.end(System.nanoTime());
    return timeline.perSecond();
  }
}
