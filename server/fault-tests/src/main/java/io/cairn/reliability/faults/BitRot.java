package io.cairn.reliability.faults;

import io.cairn.reliability.bed.Alarm;
import io.cairn.reliability.bed.Member;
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
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Flips a bit in a file of a replica, of a running node or of a killed one. The node must keep
 * running, or start, and all replicas must become sound and equal without anybody's help.
 */
final class BitRot {
  /** The start of a file is enough, and the rest of an open segment is zeros. */
  private static final int MAX_BYTES = 4 << 20;

  private BitRot() {}

  static void strike(Site site, Trial trial) throws IOException {
    trial.awaitRecovery();
    Random random = new Random(trial.random().nextLong());
    ShardDescription shard = trial.anyOf(site.roles().newest().getShardsList());
    boolean isLeader = random.nextBoolean() && shard.getLeader() != 0;
    Member member =
        site.cluster().member(isLeader ? shard.getLeader() : trial.anyOf(shard.getReplicasList()));
    boolean runs = random.nextInt(3) > 0;
    trial.begin(
        "a bit flips on the " + (runs ? "running" : "killed") + " node " + member.id(),
        member.id());
    trial.cause(member, Alarm.BAD_DISK);
    if (!runs) {
      kill(trial, member);
      member.checkLog();
    }
    Path file = flipOrNull(member.data().resolve("shards/" + shard.getShard()), runs, random);
    trial.tell("in " + (file == null ? "no file" : member.data().relativize(file)));
    member.startAsItIs();
    trial.pause(100, 3_000); // a read, a compaction or the scrub may find it first
    if (runs && random.nextInt(4) == 0) {
      Scrubs.verify(site);
      trial.pause(0, 1_000);
      trial.tell("kill -9 during its repair");
      kill(trial, member);
      member.startAsItIs();
    }
    Scrubs.awaitSound(site, true);
  }

  /** A damaged replica cannot offer the EVENTUAL writes that only it had when it was killed. */
  private static void kill(Trial trial, Member member) {
    trial.cause(member, Alarm.LOST_WRITES);
    member.kill();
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
      ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(MAX_BYTES, channel.size()));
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
