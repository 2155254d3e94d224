package io.cairn.node.snapshot;

import com.google.common.cache.CacheBuilder;
import io.cairn.files.DurableFiles;
import io.cairn.peer.v1.ReceivedFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.zip.CRC32C;

/**
 * Finds the files of a copy that its receiver already has, by their CRCs. Remembers the table files
 * that have matched, because they never change. A copy that must begin anew every few seconds could
 * otherwise spend them all on reading the same files again.
 */
final class FileMatcher {
  private static final int MAX_REMEMBERED = 10_000;

  /** Hears of the progress, because reading the files of a large shard takes minutes. */
  interface Listener {
    /**
     * @param possible the names of the files that have matched, or have yet to be compared
     */
    void onCompared(Set<String> possible) throws IOException;
  }

  private record Match(ReceivedFile received, FileTime modified) {}

  private final Set<Match> matches =
      Collections.newSetFromMap(
          CacheBuilder.newBuilder().maximumSize(MAX_REMEMBERED).<Match, Boolean>build().asMap());

  /** Returns the length of each received file with which the copy's file of that name begins. */
  Map<String, Long> reusable(
      Path directory, List<String> files, List<ReceivedFile> received, Listener listener)
      throws IOException {
    Map<String, Long> reusable = new HashMap<>();
    received.forEach(file -> reusable.put(file.getName(), file.getBytes()));
    reusable.keySet().retainAll(Set.copyOf(files));
    for (ReceivedFile file : received) {
      if (reusable.containsKey(file.getName())) {
        if (!matches(directory.resolve(file.getName()), file)) {
          reusable.remove(file.getName());
        }
        listener.onCompared(reusable.keySet());
      }
    }
    return reusable;
  }

  private boolean matches(Path path, ReceivedFile received) throws IOException {
    Match match = new Match(received, Files.getLastModifiedTime(path));
    boolean isSame = matches.contains(match) || beginsWith(path, received);
    if (isSame && received.getName().endsWith(".sst")) {
      matches.add(match);
    }
    return isSame;
  }

  private static boolean beginsWith(Path path, ReceivedFile received) throws IOException {
    if (received.getBytes() <= 0 || received.getBytes() > Files.size(path)) {
      return false;
    }
    CRC32C crc = new CRC32C();
    ByteBuffer buffer = ByteBuffer.allocate(SnapshotChunks.CHUNK_BYTES);
    try (FileChannel channel = DurableFiles.open(path, StandardOpenOption.READ)) {
      for (long at = 0; at < received.getBytes(); at += buffer.limit()) {
        buffer.clear().limit((int) Math.min(buffer.capacity(), received.getBytes() - at));
        SnapshotChunks.fill(channel, received.getName(), buffer, at);
        crc.update(buffer.flip());
      }
    }
    return (int) crc.getValue() == received.getCrc();
  }
}
