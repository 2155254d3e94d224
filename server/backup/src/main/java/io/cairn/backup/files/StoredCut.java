package io.cairn.backup.files;

import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A restore point, called a <i>cut</i>, in the form in which a backup stores it. A cut contains no
 * data. It belongs to a <i>run</i> (a full backup and the changes after it), and selects those of
 * the run's changes whose versions are below its bounds. For example, if the bound of a key range
 * is 500, a restore applies the changes of those keys up to version 499.
 *
 * @param timeMillis since 1970. No write that began later is in the cut.
 * @param origin the cluster from which the backup was taken
 * @param bounds a version bound for each key range. Versions are offsets in a shard's log, so each
 *     bound is an offset, with the shard and epoch that it belongs to. The ranges cover every key.
 * @param number a sequence number, above that of each cut that the backup directory had before; 0
 *     from a release that did not number its cuts
 * @param gaps the key ranges in which the cut is known to be incomplete, for example because it was
 *     salvaged from damaged disks
 */
public record StoredCut(
    long timeMillis, BackupOrigin origin, Frontier bounds, long number, List<Gap> gaps) {

  /** Far more ranges, nodes or gaps than a cluster has, and few enough for a small heap. */
  private static final int MAX_ITEMS = 250_000;

  /** Returns the keys in the gaps of one kind. */
  public KeySelection keys(Gap.Kind kind) {
    return KeySelection.of(gaps.stream().filter(gap -> gap.kind() == kind).map(Gap::keys).toList());
  }

  /**
   * True if the other cut has later writes: for the first key of one of its ranges, its bound is
   * higher than this cut's.
   */
  public boolean isBefore(StoredCut other) {
    for (Frontier.Span span : other.bounds.spans()) {
      Bound mine = bounds.boundOrNull(span.keys().start());
      if (mine != null && mine.offset() < span.bound().offset()) {
        return true;
      }
    }
    return false;
  }

  void write(DataOutputStream out) throws IOException {
    out.writeLong(timeMillis);
    out.writeUTF(origin.clusterId());
    out.writeUTF(origin.randomId());
    out.writeInt(bounds.spans().size());
    for (Frontier.Span span : bounds.spans()) {
      writeRange(out, span.keys());
      out.writeInt(span.bound().shard());
      out.writeLong(span.bound().epoch());
      out.writeLong(span.bound().offset());
    }
    // The cuts of the first release end here, and that release ignores the following fields.
    out.writeLong(number);
    out.writeInt(origin.storeIds().size());
    for (String storeId : origin.storeIds()) {
      out.writeUTF(storeId);
    }
    out.writeInt(gaps.size());
    for (Gap gap : gaps) {
      out.writeUTF(gap.kind().name());
      writeRange(out, gap.keys());
    }
  }

  private static void writeRange(DataOutputStream out, Range keys) throws IOException {
    Envelope.writeBytes(out, keys.start().toByteArray());
    Envelope.writeBytes(out, keys.end().toByteArray());
  }

  static StoredCut read(DataInputStream in) throws IOException {
    try {
      return readFields(in);
    } catch (IllegalArgumentException malformed) {
      throw new IOException(malformed.getMessage(), malformed);
    }
  }

  private static StoredCut readFields(DataInputStream in) throws IOException {
    long timeMillis = in.readLong();
    String clusterId = in.readUTF();
    String randomId = in.readUTF();
    List<Frontier.Span> spans = new ArrayList<>();
    for (int left = readCount(in); left > 0; left--) {
      Range keys = readRange(in);
      spans.add(new Frontier.Span(keys, new Bound(in.readInt(), in.readLong(), in.readLong())));
    }
    long number = 0;
    List<String> storeIds = new ArrayList<>();
    List<Gap> gaps = new ArrayList<>();
    if (in.available() > 0) {
      number = in.readLong();
      for (int left = readCount(in); left > 0; left--) {
        storeIds.add(in.readUTF());
      }
      for (int left = readCount(in); left > 0; left--) {
        gaps.add(new Gap(Gap.Kind.valueOf(in.readUTF()), readRange(in)));
      }
    }
    BackupOrigin origin = new BackupOrigin(clusterId, randomId, storeIds);
    return new StoredCut(timeMillis, origin, Frontier.of(spans), number, gaps);
  }

  private static int readCount(DataInputStream in) throws IOException {
    int count = in.readInt();
    if (count > MAX_ITEMS) {
      throw new IOException("a list of " + count + " items is above the limit of " + MAX_ITEMS);
    }
    return count;
  }

  private static Range readRange(DataInputStream in) throws IOException {
    return new Range(Key.of(Envelope.readBytes(in)), Key.of(Envelope.readBytes(in)));
  }
}
