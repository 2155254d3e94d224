package io.cairn.backup.files;

import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A cut as a run stores it.
 *
 * @param timeMillis since 1970. No write that began later is in the cut.
 * @param clusterId as in the header of the cluster's answers
 * @param randomId tells the cluster from others of its name; empty if it has none
 * @param bounds cover every key
 */
public record StoredCut(long timeMillis, String clusterId, String randomId, Frontier bounds) {

  void write(DataOutputStream out) throws IOException {
    out.writeLong(timeMillis);
    out.writeUTF(clusterId);
    out.writeUTF(randomId);
    out.writeInt(bounds.spans().size());
    for (Frontier.Span span : bounds.spans()) {
      Envelope.writeBytes(out, span.keys().start().toByteArray());
      Envelope.writeBytes(out, span.keys().end().toByteArray());
      out.writeInt(span.bound().shard());
      out.writeLong(span.bound().epoch());
      out.writeLong(span.bound().offset());
    }
  }

  static StoredCut read(DataInputStream in) throws IOException {
    long timeMillis = in.readLong();
    String clusterId = in.readUTF();
    String randomId = in.readUTF();
    List<Frontier.Span> spans = new ArrayList<>();
    for (int left = in.readInt(); left > 0; left--) {
      Range keys = new Range(Key.of(Envelope.readBytes(in)), Key.of(Envelope.readBytes(in)));
      spans.add(new Frontier.Span(keys, new Bound(in.readInt(), in.readLong(), in.readLong())));
    }
    return new StoredCut(timeMillis, clusterId, randomId, Frontier.of(spans));
  }
}
