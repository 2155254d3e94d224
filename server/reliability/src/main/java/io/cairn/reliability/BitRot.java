package io.cairn.reliability;

import io.cairn.v1.ShardDescription;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Flips a bit in a file of a replica, of a running node or of a killed one. The node must keep
 * running, or start, and all replicas must become sound and equal without anybody's help.
 */
final class BitRot implements Nemesis {
  private static final int HEALED_SECONDS = 120;

  /** The start of a file is enough, and the rest of an open segment is zeros. */
  private static final int MOST_BYTES = 4 << 20;

  @Override
  public boolean needsAll() {
    return true;
  }

  @Override
  public void strike(Stage stage) throws Exception {
    FaultyCluster cluster = stage.cluster();
    Random random = stage.random();
    List<ShardDescription> shards = cluster.view().getShardsList();
    ShardDescription shard = shards.get(random.nextInt(shards.size()));
    int nodeId =
        random.nextBoolean()
            ? shard.getLeader()
            : shard.getReplicas(random.nextInt(shard.getReplicasCount()));
    ClusterMember member =
        cluster.members().stream()
            .filter(one -> one.nodeId() == nodeId)
            .findAny()
            .orElseGet(() -> cluster.any(random));
    boolean runs = random.nextInt(3) > 0;
    member.cause(Alarm.BAD_DISK);
    if (!runs) {
      kill(member);
      member.checkLog();
    }
    Path file = flipOrNull(member.data().resolve("shards/" + shard.getShard()), runs, random);
    stage.tell(
        String.format(
            Locale.ROOT,
            "bit rot in %s of %s node %d",
            file == null ? "no file" : member.data().relativize(file),
            runs ? "running" : "killed",
            member.nodeId()));
    if (!runs) {
      member.startAsItIs();
    }
    stage.pause(100, 3_000); // a read, a compaction or the scrub may find it first
    if (runs && random.nextInt(4) == 0) {
      cluster.verify();
      stage.pause(0, 1_000);
      stage.tell("kill -9 during its repair");
      kill(member);
      member.startAsItIs();
    }
    cluster.awaitSound(HEALED_SECONDS, true);
  }

  /** A damaged replica cannot offer the EVENTUAL writes that only it had when it was killed. */
  private static void kill(ClusterMember member) {
    member.cause(Alarm.LOST_WRITES);
    member.killMinusNine();
  }

  /** Returns the file; null if there is none, or the node has deleted it meanwhile. */
  private static @Nullable Path flipOrNull(Path shard, boolean runs, Random random)
      throws IOException {
    try {
      List<List<Path>> kinds = new ArrayList<>();
      List<Path> segments = list(shard.resolve("log"), "seg-*");
      segments.sort(Comparator.comparingLong(BitRot::segmentNumber));
      List<Path> logFiles = new ArrayList<>();
      // A running node has its open segment and its manifests in memory, where no disk reaches
      // them.
      for (Path segment : segments.subList(0, Math.max(0, segments.size() - (runs ? 1 : 0)))) {
        logFiles.addAll(list(segment, "*.cq4"));
      }
      kinds.add(logFiles);
      kinds.add(list(shard.resolve("store"), "*.sst"));
      if (!runs) {
        kinds.add(list(shard.resolve("log"), "manifest"));
        kinds.add(list(shard.resolve("store"), "{MANIFEST-*,CURRENT}"));
      }
      kinds.removeIf(List::isEmpty);
      if (kinds.isEmpty()) {
        return null;
      }
      List<Path> files = kinds.get(random.nextInt(kinds.size()));
      Path file = files.get(random.nextInt(files.size()));
      return flip(file, random) ? file : null;
    } catch (NoSuchFileException deleted) {
      return null;
    }
  }

  private static long segmentNumber(Path segment) {
    return Long.parseLong(String.valueOf(segment.getFileName()).split("-", -1)[1]);
  }

  private static List<Path> list(Path directory, String glob) throws IOException {
    List<Path> found = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, glob)) {
      files.forEach(found::add);
    }
    Collections.sort(found);
    return found;
  }

  /** Flips a bit of a byte that is not zero, because zeros are mostly unused space. */
  private static boolean flip(Path file, Random random) throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(MOST_BYTES, channel.size()));
      channel.read(bytes, 0);
      int[] used = IntStream.range(0, bytes.position()).filter(i -> bytes.get(i) != 0).toArray();
      if (used.length == 0) {
        return false;
      }
      int at = used[random.nextInt(used.length)];
      channel.write(
          ByteBuffer.wrap(new byte[] {(byte) (bytes.get(at) ^ 1 << random.nextInt(8))}), at);
      channel.force(false);
      return true;
    }
  }
}
