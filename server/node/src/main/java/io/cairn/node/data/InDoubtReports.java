package io.cairn.node.data;

import io.cairn.files.CheckedText;
import io.cairn.files.DurableFiles;
import io.cairn.replication.core.replica.Effect;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the operator about writes <i>in doubt</i>: writes that were truncated (<i>cut off</i>) from
 * a log although they may have been acknowledged. That happens if a leader was forced, or may have
 * run on an old copy of its disk. The replica offers such writes to the new leader, which writes
 * them again unless their keys have been overwritten.
 *
 * <p>There is one report for each truncation. It is <i>open</i> while any of its writes is missing,
 * that is, neither written again nor overwritten. Otherwise it is <i>settled</i>. An open report is
 * kept in a file {@code cut-off/shard-N-EPOCH-OFFSET.in-doubt}, so that it survives a restart, and
 * the operator dismisses it by removing that file. The reports are also kept in memory, because the
 * node's status must be available while the disk hangs. Thread-safe.
 */
public final class InDoubtReports {
  private static final Logger LOG = LoggerFactory.getLogger(InDoubtReports.class);
  private static final String SUFFIX = ".in-doubt";

  /** How long a settled report is still shown. */
  private static final long MENTIONED_NANOS = Duration.ofDays(1).toNanos();

  private record Settled(String sentence, long atNanos) {}

  private final Path folder;

  /** The text of each open report, by its file. */
  private final Map<Path, String> open = new ConcurrentSkipListMap<>();

  private final Map<Path, Settled> settled = new ConcurrentSkipListMap<>();

  /**
   * The last report, if its file could not be written; otherwise empty. It is kept apart from
   * {@link #open}, where {@link #refresh} would take the missing file for a dismissal.
   */
  private volatile List<String> unwritten = List.of();

  InDoubtReports(Path folder) {
    this.folder = folder;
  }

  /**
   * Records a report, in place of an earlier one about the same truncation. Waits for the disk.
   *
   * @param writes the file that lists the truncated writes, to which the report refers
   */
  public synchronized void report(int shard, Effect.InDoubt doubt, CutOffFile writes)
      throws IOException {
    Path file =
        folder.resolve("shard-" + shard + "-" + doubt.epoch() + "-" + doubt.offset() + SUFFIX);
    String sentence =
        "Shard "
            + shard
            + " has served without "
            + doubt.writes()
            + " writes that this node had and that may have been acknowledged, because its leader"
            + " was forced, or may have been started on an old copy of its disk. "
            + doubt.placed()
            + " are back, and "
            + doubt.overwritten()
            + " were overwritten meanwhile.";
    unwritten = List.of();
    if (doubt.missing() == 0) {
      LOG.warn("{}", sentence);
      settled.put(file, new Settled(sentence, System.nanoTime()));
      open.remove(file);
      DurableFiles.delete(file);
      return;
    }
    String problem =
        sentence
            + " "
            + doubt.missing()
            + " could not be written again so far: find them in "
            + writes.path()
            + " from offset "
            + doubt.offset()
            + " of epoch "
            + doubt.epoch()
            + " on, repeat those that you need, and then remove "
            + file
            + ".";
    LOG.warn("{}", problem);
    unwritten = List.of(problem);
    DurableFiles.createDirectory(folder);
    CheckedText.write(file, problem);
    open.put(file, problem);
    unwritten = List.of();
  }

  /**
   * Reads the reports of an earlier process, and forgets those whose files the operator has
   * removed. Waits for the disk.
   */
  public synchronized void refresh() {
    String[] names = folder.toFile().list((_, name) -> name.endsWith(SUFFIX));
    List<Path> files = names == null ? List.of() : Stream.of(names).map(folder::resolve).toList();
    open.keySet().retainAll(files);
    files.forEach(file -> open.computeIfAbsent(file, InDoubtReports::read));
  }

  private static String read(Path file) {
    try {
      return CheckedText.read(file);
    } catch (IOException unreadable) {
      return "A shard may lack acknowledged writes, but the report " + file + " cannot be read.";
    }
  }

  /** Returns the open reports. */
  public List<String> problems() {
    return Stream.concat(open.values().stream(), unwritten.stream()).toList();
  }

  /** Returns the reports that were settled within the last day. */
  public List<String> settled() {
    settled.values().removeIf(report -> System.nanoTime() - report.atNanos > MENTIONED_NANOS);
    return settled.values().stream().map(Settled::sentence).toList();
  }
}
