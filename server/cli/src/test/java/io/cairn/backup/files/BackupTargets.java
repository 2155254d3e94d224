package io.cairn.backup.files;

import io.cairn.fuzz.FuzzTarget;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/** The files of a backup, and the address of its bucket. */
public final class BackupTargets {
  private BackupTargets() {}

  public static List<FuzzTarget> all() throws IOException {
    byte[] file = Envelope.seal("000001.sst", out -> out.writeInt(1), ByteBuffer.allocate(9));
    return List.of(
        FuzzTarget.of("backup-envelope", BackupTargets::readEnvelope, file)
            .refusing(IOException.class),
        FuzzTarget.of(
                "backup-cut",
                input -> StoredCut.read(new DataInputStream(new ByteArrayInputStream(input))),
                cut())
            .refusing(IOException.class),
        FuzzTarget.of("backup-part", BackupTargets::readChanges, changes(3), changes(300))
            .refusing(IOException.class),
        FuzzTarget.ofText(
                "bucket",
                BucketAddress::parse,
                "s3://b/p?endpoint=http://127.0.0.1:1&region=r&style=path&ca=f")
            .refusing(BadAddressException.class));
  }

  private static void readEnvelope(byte[] input) throws IOException {
    int end = input.length - Integer.BYTES;
    if (end > 0) {
      ByteBuffer.wrap(input).putInt(end, Extent.crcOf(input, 0, end));
    }
    Path file = FuzzTarget.file(input);
    Envelope.read(new DirectoryTarget(file.resolveSibling("")), file.toFile().getName(), 0);
  }

  private static void readChanges(byte[] input) throws IOException {
    BlockInput blocks = new BlockInput(input, 0);
    do {
      blocks.readChange();
    } while (blocks.blockStart() < input.length);
  }

  private static byte[] changes(int valueBytes) {
    StoredChange change = StoredChange.entry(new byte[] {'k'}, new byte[valueBytes], 1, 2);
    ByteBuffer encoded = ByteBuffer.allocate(change.encodedBytes());
    change.write(encoded);
    BlockOutput blocks = new BlockOutput();
    blocks.write(encoded.array(), 0, encoded.capacity());
    ByteBuffer frame = blocks.end();
    byte[] bytes = new byte[frame.limit() - BlockInput.FRAME_HEADER_BYTES];
    frame.get(BlockInput.FRAME_HEADER_BYTES, bytes);
    return bytes;
  }

  private static byte[] cut() throws IOException {
    Key middle = Key.of(new byte[] {'m'});
    Range low = new Range(Key.EMPTY, middle);
    Frontier bounds =
        Frontier.of(
            List.of(
                new Frontier.Span(low, new Bound(0, 1, 2)),
                new Frontier.Span(new Range(middle, Key.EMPTY), new Bound(1, 1, 2))));
    BackupOrigin origin = new BackupOrigin("cluster", "random", List.of("store"));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    new StoredCut(1, origin, bounds, 2, List.of(new Gap(Gap.Kind.MISSING, low)))
        .write(new DataOutputStream(bytes));
    return bytes.toByteArray();
  }
}
