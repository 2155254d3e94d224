package io.cairn.cli.data;

import io.cairn.cli.rows.TupleKeys;
import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.CliException;
import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyRange;
import io.cairn.client.ScanOptions;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select a range of keys. */
public final class RangeOptions {

  @Option(
      names = "--prefix",
      order = 1,
      paramLabel = "KEY",
      description = "Only keys with this prefix.")
  @Nullable String prefix;

  @Option(
      names = "--from",
      order = 2,
      paramLabel = "KEY",
      description = "Start of the key range, inclusive.")
  @Nullable String from;

  @Option(
      names = "--to",
      order = 3,
      paramLabel = "KEY",
      description = "End of the key range, exclusive.")
  @Nullable String to;

  public boolean isEverything() {
    return prefix == null && from == null && to == null;
  }

  /**
   * Refuses options whose value is an empty string, for commands that cannot be undone. An empty
   * variable in a script would otherwise select every key.
   */
  public void refuseEmpty() {
    refuseEmpty("--prefix", prefix);
    refuseEmpty("--from", from);
    refuseEmpty("--to", to);
  }

  private static void refuseEmpty(String option, @Nullable String key) {
    if (key != null && key.isEmpty()) {
      throw CliException.usage(option + " is empty; leave it out to select every key.");
    }
  }

  /**
   * Refuses keys that were copied from escaped output, as {@link BytesOption#refusePrinted} does.
   */
  void refusePrinted(CairnClient client, BytesOption bytes, ConsistencyLevel level) {
    Predicate<byte[]> isThere = start -> !isEmpty(client, KeyRange.prefix(start), level);
    bytes.refusePrinted("--prefix", prefix, isThere);
    bytes.refusePrinted("--from", from, isThere);
    bytes.refusePrinted("--to", to, isThere);
  }

  /** True if a range has no key. */
  static boolean isEmpty(CairnClient client, KeyRange range, ConsistencyLevel level) {
    try (CloseableIterator<byte[]> keys = client.keys(ScanOptions.in(range).limit(1).at(level))) {
      return !keys.hasNext();
    }
  }

  /** The range that the options name. */
  KeyRange range(BytesOption bytes) {
    Range keys = keys(bytes);
    if (prefix != null && !bytes.isTuple(prefix)) {
      return KeyRange.prefix(keys.start().toByteArray());
    }
    return isEverything()
        ? KeyRange.all()
        : KeyRange.between(keys.start().toByteArray(), keys.end().toByteArray());
  }

  /** Returns the value of --prefix; empty if it is not given. */
  public byte[] prefix(BytesOption bytes) {
    return prefix == null ? new byte[0] : bytes.parse("--prefix", prefix);
  }

  /** The first key and the end of that range. */
  public Range keys(BytesOption bytes) {
    if (prefix != null && (from != null || to != null)) {
      throw CliException.usage("Give either --prefix, or --from and --to.");
    }
    if (prefix != null) {
      byte[] start = bytes.parse("--prefix", prefix);
      return new Range(Key.of(start), Key.of(TupleKeys.endOfPrefix(start, bytes.isTuple(prefix))));
    }
    byte[] start = from == null ? new byte[0] : bytes.parse("--from", from);
    byte[] end = to == null ? new byte[0] : bytes.parse("--to", to);
    return new Range(Key.of(start), Key.of(end));
  }
}
