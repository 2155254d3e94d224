package io.cairn.replication.metadata;

import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * A checksummed copy of the Raft state that a member must never lose. Ratis' own files cannot show
 * that they are complete, and a full disk empties some of them. {@link MetadataStateMachine}
 * records each change with a {@code note} method, which returns once the change is on disk, before
 * another member can rely on it. At a start, {@link MemberInspection} compares Ratis' files with
 * this copy. Thread-safe.
 *
 * <p>It has two files:
 *
 * <pre>
 *   promises   the newest term, and the last index that may have been acknowledged
 *   members    a copy of raft-meta.conf
 * </pre>
 */
final class RaftHardState {
  static final String MARK = "promises";
  static final String MEMBERS = "members";

  /**
   * The content of the file {@code promises}.
   *
   * @param term this member has neither voted nor followed a leader in a later term
   * @param lastIndex no later entry was acknowledged; -1 if none was
   */
  record Mark(long term, long lastIndex) {
    static final Mark NONE = new Mark(0, -1);

    static @Nullable Mark parseOrNull(byte[] bytes) {
      ByteBuffer content = contentOrNull(bytes);
      return content == null || content.remaining() != 2 * Long.BYTES
          ? null
          : new Mark(content.getLong(), content.getLong());
    }

    private ByteBuffer bytes() {
      return checked(ByteBuffer.allocate(2 * Long.BYTES).putLong(term).putLong(lastIndex).array());
    }
  }

  private final Path directory;
  private volatile Mark mark = Mark.NONE;
  private @Nullable LogEntryProto members; // guarded by this

  RaftHardState(Path directory) {
    this.directory = directory;
  }

  /** Replaces both files, while Ratis does not run. */
  synchronized void reset(Mark newMark, @Nullable LogEntryProto newMembers) throws IOException {
    mark = newMark;
    members = newMembers;
    rewrite();
  }

  synchronized void rewrite() throws IOException {
    if (members == null) {
      DurableFiles.delete(directory.resolve(MEMBERS));
    } else {
      noteMembers(members);
    }
    DurableFiles.write(directory.resolve(MARK), mark.bytes());
  }

  synchronized void noteMembers(LogEntryProto configuration) throws IOException {
    members = configuration;
    DurableFiles.write(directory.resolve(MEMBERS), checked(configuration.toByteArray()));
  }

  void noteTerm(long term) throws IOException {
    if (term > mark.term) { // a heartbeat must not wait for the lock
      synchronized (this) {
        writeMark(new Mark(Math.max(term, mark.term), mark.lastIndex));
      }
    }
  }

  /** Call it after the entry is fsynced, and before it is acknowledged. */
  synchronized void noteFsynced(long index) throws IOException {
    writeMark(new Mark(mark.term, index));
  }

  /** Call it after the leader's snapshot is fsynced. */
  synchronized void noteSnapshot(long index) throws IOException {
    noteFsynced(Math.max(mark.lastIndex, index));
  }

  /** Call it before the entries from this index on are removed. */
  synchronized void noteTruncation(long index) throws IOException {
    writeMark(new Mark(mark.term, Math.min(mark.lastIndex, index - 1)));
  }

  /** Overwrites one sector, which is atomic and needs no free space. */
  private void writeMark(Mark newer) throws IOException {
    try (FileChannel file =
        DurableFiles.open(
            directory.resolve(MARK), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      ByteBuffer bytes = newer.bytes();
      while (bytes.hasRemaining()) {
        file.write(bytes);
      }
      file.force(false);
    }
    mark = newer;
  }

  /** Returns the content followed by its CRC32C. */
  static ByteBuffer checked(byte[] content) {
    return ByteBuffer.allocate(content.length + Integer.BYTES)
        .put(content)
        .putInt(crc(content, 0, content.length))
        .flip();
  }

  /** Undoes {@link #checked}. Returns null for damaged bytes. */
  static @Nullable ByteBuffer contentOrNull(byte[] bytes) {
    int length = bytes.length - Integer.BYTES;
    return length > 0 && isIntact(bytes, 0, length) ? ByteBuffer.wrap(bytes, 0, length) : null;
  }

  /** True if the range is followed by its CRC32C. */
  static boolean isIntact(byte[] bytes, int start, int end) {
    return ByteBuffer.wrap(bytes).getInt(end) == crc(bytes, start, end);
  }

  static int crc(byte[] bytes, int start, int end) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, start, end - start);
    return (int) crc.getValue();
  }
}
