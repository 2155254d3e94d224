package io.cairn.reliability.bed;

import com.google.protobuf.ByteString;
import io.cairn.client.CairnClient;
import io.cairn.reliability.Shell;
import io.cairn.rig.LocalNode;
import io.cairn.rig.LocalNodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;

/** An empty node beside the cluster, with the same limits, into which backups are restored. */
public final class Standalone implements AutoCloseable {
  /** The exit code of a salvage or restore whose cut has gaps. */
  public static final int HAS_GAPS = 3;

  private final Cluster cluster;
  private final LocalNode node;
  private final CairnClient client;

  /** Starts the node, with its files in this folder. */
  public Standalone(Cluster cluster, Path folder) throws IOException {
    this.cluster = cluster;
    node =
        new LocalNode(
            cluster.equipment().standalone(),
            LocalNodes.single(1, folder.resolve("restored"), LocalNodes.freeAddress()),
            Files.createDirectories(folder).resolve("node.log"));
    client = CairnClient.builder().endpoints(node.start()).deadline(Duration.ofSeconds(60)).build();
    node.awaitServing(ByteString.copyFromUtf8(Keys.BOOKINGS));
  }

  public CairnClient client() {
    return client;
  }

  /** Replaces a range of keys by those of the newest cut up to this time. */
  public void restore(Path backups, Instant time, String from, String to) throws IOException {
    restore(Set.of(0), backups, time, from, to);
  }

  /** Restores a salvage, which has gaps unless it is of a majority. The caller checks the keys. */
  public void restoreSalvage(Path backups, String from, String to) throws IOException {
    restore(Set.of(0, HAS_GAPS), backups, Instant.now(), from, to);
  }

  private void restore(Set<Integer> exitCodes, Path backups, Instant time, String from, String to)
      throws IOException {
    Shell.run(
        exitCodes,
        cluster.command(
            "restore",
            backups,
            "--to-time=" + time,
            "--from=" + from,
            "--to=" + to,
            "--replace",
            "--lower-versions",
            "--endpoints=" + node.address()));
  }

  @Override
  public void close() {
    client.close();
    node.close();
  }
}
