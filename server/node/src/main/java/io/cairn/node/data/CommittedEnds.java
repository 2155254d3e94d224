package io.cairn.node.data;

import io.cairn.files.CheckedText;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code shards.properties}: the shards that have a folder, each with the end offset of
 * its committed operations. It is written about once a minute. It may be behind a folder, but never
 * ahead of it. Not thread-safe.
 */
final class CommittedEnds {
  private static final Logger LOG = LoggerFactory.getLogger(CommittedEnds.class);

  private final Path file;
  private final Map<Integer, Long> ends = new TreeMap<>();
  private final boolean wasRead;

  /** True if the file lacks a change, for example because the disk is full. */
  private boolean isUnwritten;

  CommittedEnds(Path directory) throws FileSystemException {
    file = directory.resolve("shards.properties");
    wasRead = read();
  }

  private boolean read() throws FileSystemException {
    try {
      Properties properties = new Properties();
      properties.load(new StringReader(CheckedText.read(file)));
      for (String shard : properties.stringPropertyNames()) {
        ends.put(Integer.valueOf(shard), Long.valueOf(properties.getProperty(shard)));
      }
      return true;
    } catch (NoSuchFileException absent) {
      return false;
    } catch (FileSystemException notOpened) { // says nothing about its content
      throw notOpened;
    } catch (IOException | IllegalArgumentException damaged) {
      LOG.warn("{} is damaged, and is made anew from the shards' folders. Check the disk.", file);
      ends.clear();
      return false;
    }
  }

  /** False if the file was missing or damaged. */
  boolean wasRead() {
    return wasRead;
  }

  Set<Integer> shards() {
    return ends.keySet();
  }

  long of(int shard) {
    return ends.getOrDefault(shard, 0L);
  }

  void put(int shard, long endOffset) {
    isUnwritten |= !Objects.equals(ends.put(shard, endOffset), endOffset);
  }

  void remove(int shard) {
    isUnwritten |= ends.remove(shard) != null;
  }

  /** Writes the changes, if there are any. */
  void write() throws IOException {
    if (isUnwritten) {
      StringBuilder text =
          new StringBuilder(
              "# What the folders in shards/ held. Written by Cairn; do not change.\n");
      ends.forEach((shard, end) -> text.append(shard).append('=').append(end).append('\n'));
      CheckedText.write(file, text.toString());
      isUnwritten = false;
    }
  }
}
