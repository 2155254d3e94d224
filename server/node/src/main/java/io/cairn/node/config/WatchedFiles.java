package io.cairn.node.config;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A value that is loaded from files, and reloaded when their contents change, such as the TLS
 * certificates or the access rules. If the new contents cannot be used, the value stays as it is.
 * One thread calls {@link #maybeReload}; any thread may read the value.
 */
public final class WatchedFiles<T> {
  private static final Logger LOG = LoggerFactory.getLogger(WatchedFiles.class);
  private static final int MAX_BYTES = 3 << 20;

  /** Makes the value from the contents of the files. */
  public interface Parser<T> {

    /**
     * @param former the value in use; null at the start
     * @throws ConfigException if the contents cannot be used
     */
    T parse(Map<Setting, byte[]> contents, @Nullable T former);
  }

  private final String name;
  private final Map<Setting, Path> files;
  private final Parser<T> parser;

  /** The contents from which the current value was parsed. */
  private Map<Setting, byte[]> used;

  /** The contents at the last read; empty if that read failed. */
  private Map<Setting, byte[]> seen;

  private volatile T value;
  private volatile @Nullable String problem;

  /**
   * Reads the files.
   *
   * @param name the subject of a sentence, such as "The TLS files"
   * @throws ConfigException if they cannot be used
   */
  public WatchedFiles(String name, Map<Setting, Path> files, Parser<T> parser) {
    this.name = name;
    this.files = files;
    this.parser = parser;
    try {
      used = read();
      value = parser.parse(used, null);
    } catch (ConfigException unusable) {
      throw new ConfigException(List.of(sentence(unusable)));
    }
    seen = used;
  }

  public T value() {
    return value;
  }

  /** Returns why the files on disk are not in use, or null. */
  public @Nullable String problemOrNull() {
    return problem;
  }

  /**
   * Reads the files again, and returns true if the value is new. New contents are used only when
   * two reads in a row find them, because a half-written file may be valid too.
   */
  public boolean maybeReload() {
    try {
      Map<Setting, byte[]> earlier = seen;
      seen = Map.of();
      seen = read();
      if (areSame(seen, used)) {
        problem = null;
      } else if (areSame(seen, earlier)) {
        value = parser.parse(seen, value);
        used = seen;
        problem = null;
        return true;
      }
    } catch (ConfigException unusable) {
      String found = sentence(unusable) + " The node continues with what it read before.";
      if (!found.equals(problem)) {
        LOG.warn("{}", found);
      }
      problem = found;
    }
    return false;
  }

  private String sentence(ConfigException unusable) {
    return name + " cannot be used: " + unusable.getMessage() + ".";
  }

  private Map<Setting, byte[]> read() {
    Map<Setting, byte[]> contents = new HashMap<>();
    files.forEach((setting, file) -> contents.put(setting, read(setting, file)));
    return contents;
  }

  private static byte[] read(Setting setting, Path file) {
    String why;
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length <= MAX_BYTES) {
        return bytes;
      }
      why = "is larger than 3 MiB";
    } catch (NoSuchFileException absent) {
      why = "does not exist";
    } catch (AccessDeniedException denied) {
      why = "may not be read by the user that runs the node";
    } catch (IOException unreadable) {
      why = "cannot be read (" + unreadable.getMessage() + ")";
    }
    throw new ConfigException(List.of(setting.key() + " " + file + " " + why));
  }

  private static boolean areSame(Map<Setting, byte[]> some, Map<Setting, byte[]> others) {
    return some.keySet().stream().allMatch(s -> Arrays.equals(some.get(s), others.get(s)));
  }
}
