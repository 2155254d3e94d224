package io.cairn.files;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * Makes {@link DurableFiles} refuse on Linux what Windows may refuse, in the whole process. The
 * kernel reports which files are open or mapped, so those of the libraries count too.
 */
public final class WindowsRules extends FileCalls implements AutoCloseable {
  private static final Pattern BAD_NAME =
      Pattern.compile("(?i)[<>:\"|?*\\\\]|[. ](/|$)|/(con|prn|aux|nul|com\\d|lpt\\d)([./]|$)");

  private final Map<String, String> refusals = new ConcurrentHashMap<>();
  private volatile Closeable closedAtRefusal = () -> {};

  private WindowsRules() {}

  public static WindowsRules enforce() {
    WindowsRules rules = new WindowsRules();
    DurableFiles.system = rules;
    return rules;
  }

  /** The refused calls that no later attempt has completed, each with its reason. */
  public Map<String, String> refusals() {
    return refusals;
  }

  public void closeAtRefusal(Closeable reader) {
    closedAtRefusal = reader;
  }

  @Override
  boolean hasWindowsRules() {
    return true;
  }

  @Override
  FileChannel open(Path file, OpenOption... options) throws IOException {
    List<OpenOption> all = List.of(options);
    checkName(file);
    refuseIf(Files.isDirectory(file), "open " + file, "it is a directory");
    if (all.contains(StandardOpenOption.CREATE_NEW) && file.toString().endsWith(".cq4")) {
      refuseIf(!all.contains(StandardOpenOption.SPARSE), "create " + file, "it is not sparse");
    }
    if (all.contains(StandardOpenOption.TRUNCATE_EXISTING)) {
      checkUnmapped(file);
    }
    return super.open(file, options);
  }

  @Override
  Path move(Path from, Path to) throws IOException {
    checkName(to);
    refuseIf(Files.isDirectory(to), "rename to " + to, "it is a directory");
    checkUnused("rename ", from);
    checkUnused("replace ", to);
    return super.move(from, to);
  }

  @Override
  boolean delete(Path path) throws IOException {
    checkUnused("delete ", path);
    return super.delete(path);
  }

  @Override
  void truncate(Path file, long bytes) throws IOException {
    checkUnmapped(file);
    super.truncate(file, bytes);
  }

  private void checkName(Path path) throws IOException {
    refuseIf(BAD_NAME.matcher(path.normalize().toString()).find(), "name " + path, "not allowed");
  }

  private void checkUnmapped(Path file) throws IOException {
    refuseIf(!mapped(file).isEmpty(), "truncate " + file, "it is mapped");
  }

  private void checkUnused(String verb, Path path) throws IOException {
    List<Path> used = inUse(path);
    refuseIf(!used.isEmpty(), verb + path, "in use: " + used);
  }

  private void refuseIf(boolean isRefused, String call, String reason) throws IOException {
    if (isRefused) {
      refusals.put(call, reason);
      closedAtRefusal.close();
      throw new AccessDeniedException(call, null, reason);
    }
    refusals.remove(call);
  }

  /** Returns the files at or below a real path that this process has open or mapped. */
  public static List<Path> inUse(Path path) throws IOException {
    if (Files.notExists(path)) {
      return List.of();
    }
    List<Path> used = new ArrayList<>(mapped(path));
    for (Path descriptor : DurableFiles.list(Path.of("/proc/self/fd"))) {
      try {
        Path file = Files.readSymbolicLink(descriptor);
        if (file.startsWith(path)) {
          used.add(file);
        }
      } catch (IOException closedMeanwhile) {
        // It is no longer in use.
      }
    }
    return List.copyOf(used);
  }

  private static List<Path> mapped(Path path) throws IOException {
    return Files.readAllLines(Path.of("/proc/self/maps"), StandardCharsets.UTF_8).stream()
        .filter(line -> line.contains(path.toString()))
        .map(line -> Path.of(line.substring(line.indexOf('/'))))
        .filter(file -> file.startsWith(path))
        .toList();
  }

  @Override
  public void close() {
    DurableFiles.system = new FileCalls();
  }
}
