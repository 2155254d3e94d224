package io.cairn.node.quorum;

import io.cairn.files.CheckedText;
import io.cairn.files.DurableFiles;
import io.cairn.replication.core.quorum.FoundingRecord;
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

/** The file that holds a {@link FoundingRecord}. */
public final class FoundingFile {
  private static final String FILE = "founding.properties";
  private static final String STORE = "store.";

  private FoundingFile() {}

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
  static List<String> check(FoundingRecord record, Path directory) {
    if (record.equals(intactOrNull(directory))) {
      return List.of();
    }
    String finding = directory.resolve(FILE) + " is missing or damaged";
    try {
      write(record, directory);
      return List.of(finding);
    } catch (IOException failed) {
      return List.of(finding + ", and cannot be written (" + failed.getMessage() + ")");
    }
  }

  /** Writes the record. When this returns, it is on disk. */
  static void write(FoundingRecord record, Path directory) throws IOException {
    StringBuilder text = new StringBuilder("begun=").append(record.joined() ? "joined" : "founded");
    new TreeMap<>(record.stores())
        .forEach((nodeId, store) ->
            text.append('\n').append(STORE).append(nodeId).append('=').append(store));
    text.append('\n');
    DurableFiles.createDirectory(directory);
    CheckedText.write(directory.resolve(FILE), text.toString());
  }
}
