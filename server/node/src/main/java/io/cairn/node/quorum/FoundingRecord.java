package io.cairn.node.quorum;

import io.cairn.files.CheckedText;
import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A record of how this disk became part of the metadata quorum, written before the node takes part
 * in the quorum.
 *
 * @param joined true if it was added to an existing quorum, false if it is one of the founders
 * @param stores for a founder, the disks of the other founders by node id. Only the same disks may
 *     found the quorum together: a new disk of a node has lost the Raft state of the old one, such
 *     as its votes.
 */
public record FoundingRecord(boolean joined, Map<Integer, UUID> stores) {
  private static final String FILE = "founding.properties";
  private static final String STORE = "store.";

  public FoundingRecord {
    stores = Map.copyOf(stores);
  }

  /** Returns null if the disk is not part of a quorum yet. */
  public static @Nullable FoundingRecord readOrNull(Path directory) throws IOException {
    Path file = directory.resolve(FILE);
    if (Files.notExists(file)) {
      return null;
    }
    Properties properties = new Properties();
    properties.load(new StringReader(CheckedText.read(file)));
    String begun = properties.getProperty("begun");
    if (!"founded".equals(begun) && !"joined".equals(begun)) {
      throw new IOException(
          file + " cannot be read: it does not say begun=founded or begun=joined");
    }
    Map<Integer, UUID> stores = new TreeMap<>();
    try {
      for (String name : properties.stringPropertyNames()) {
        if (name.startsWith(STORE)) {
          stores.put(
              Integer.valueOf(name.substring(STORE.length())),
              UUID.fromString(properties.getProperty(name)));
        }
      }
    } catch (IllegalArgumentException malformed) {
      throw new IOException(file + " cannot be read: " + malformed.getMessage(), malformed);
    }
    return new FoundingRecord(begun.equals("joined"), stores);
  }

  /** Returns null if the record is absent or damaged. */
  static @Nullable FoundingRecord intactOrNull(Path directory) {
    try {
      return readOrNull(directory);
    } catch (IOException | IllegalArgumentException damaged) {
      return null;
    }
  }

  /** True if Ratis has left data in the directory. */
  static boolean hasQuorumData(Path directory) throws IOException {
    return !Files.notExists(directory)
        && DurableFiles.list(directory).stream().anyMatch(Files::isDirectory);
  }

  /** Writes the record if the disk no longer has it, and returns a sentence then. */
  List<String> check(Path directory) {
    if (equals(intactOrNull(directory))) {
      return List.of();
    }
    String finding = directory.resolve(FILE) + " is missing or damaged";
    try {
      write(directory);
      return List.of(finding);
    } catch (IOException failed) {
      return List.of(finding + ", and cannot be written (" + failed.getMessage() + ")");
    }
  }

  /** Writes the record. When this returns, it is on disk. */
  void write(Path directory) throws IOException {
    StringBuilder text = new StringBuilder("begun=").append(joined ? "joined" : "founded");
    new TreeMap<>(stores)
        .forEach(
            (nodeId, store) ->
                text.append('\n').append(STORE).append(nodeId).append('=').append(store));
    text.append('\n');
    DurableFiles.createDirectory(directory);
    CheckedText.write(directory.resolve(FILE), text.toString());
  }
}
