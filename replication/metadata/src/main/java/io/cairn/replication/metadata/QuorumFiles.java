package io.cairn.replication.metadata;

import com.google.protobuf.ByteString;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ReplicaChange.CreateShard;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.metadata.v1.ClusterMetadataMessage;
import io.cairn.replication.metadata.v1.Metadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.util.SizeInBytes;

/** Reads the files of a member of the metadata quorum that does not run. It changes nothing. */
public final class QuorumFiles {
  private static final SizeInBytes MAX_ENTRY_BYTES = SizeInBytes.valueOf("8MB");

  private QuorumFiles() {}

  /**
   * Returns the newest metadata that the member knew. Its last changes may not have been agreed.
   *
   * @param directory the member's directory; the metadata is empty if there is none
   * @param hashed true for a cluster of release 149962e with hashed shards. They have no ranges, so
   *     their first keys in the result mean nothing.
   * @throws IOException if a file is damaged; the message is for people
   */
  public static ClusterMetadata read(Path directory, boolean hashed) throws IOException {
    ClusterMetadata metadata = ClusterMetadata.empty();
    Path group = list(directory).stream().filter(QuorumFiles::isGroup).findFirst().orElse(null);
    if (group == null) {
      return metadata;
    }
    Path snapshot =
        list(group.resolve("sm")).stream()
            .filter(QuorumFiles::isSnapshot)
            .max(Comparator.comparingLong(QuorumFiles::lastIndex))
            .orElse(null);
    try {
      if (snapshot != null) {
        metadata = hashed ? readHashed(snapshot) : MetadataFile.read(snapshot);
      }
      Iterable<MetadataChange> log =
          changes(group.resolve("current"), snapshot == null ? -1 : lastIndex(snapshot));
      boolean overruled = FirstRules.wereOverruled(log);
      for (MetadataChange logged : log) {
        MetadataChange change = hashed && !overruled ? withRange(logged) : logged;
        ChangeResult result =
            overruled ? metadata.apply(change) : FirstRules.apply(metadata, change);
        if (result instanceof ChangeResult.Applied applied) {
          metadata = applied.metadata();
        }
      }
      return metadata;
    } catch (MetadataFormatException unknown) {
      throw new IOException(group + ": " + unknown.getMessage(), unknown);
    }
  }

  /** Returns the changes after an index of the log, up to its end or its first damaged entry. */
  static Iterable<MetadataChange> changes(Path logDirectory, long afterIndex) throws IOException {
    List<LogSegmentPath> segments =
        list(logDirectory).stream()
            .map(LogSegmentPath::matchLogSegment)
            .filter(Objects::nonNull)
            .sorted(Comparator.comparing(LogSegmentPath::getStartEnd))
            .toList();
    List<LogEntryProto> entries = new ArrayList<>();
    for (LogSegmentPath segment : segments) {
      LogSegment.readSegmentFile(
          segment.getPath().toFile(),
          segment.getStartEnd(),
          MAX_ENTRY_BYTES,
          CorruptionPolicy.WARN_AND_RETURN,
          null,
          entry -> {
            if (entry.getIndex() == afterIndex + 1 + entries.size()) {
              entries.add(entry);
            }
          });
    }
    return () ->
        entries.stream()
            .filter(LogEntryProto::hasStateMachineLogEntry)
            .map(entry -> entry.getStateMachineLogEntry().getLogData().toByteArray())
            .map(MetadataCodec::decodeChange)
            .iterator();
  }

  private static ClusterMetadata readHashed(Path snapshot) throws IOException {
    ClusterMetadataMessage.Builder message =
        ClusterMetadataMessage.parseFrom(MetadataFile.content(snapshot)).toBuilder();
    Metadata.Builder metadata = message.getMetadataBuilder();
    metadata
        .getShardsBuilderList()
        .forEach(shard -> shard.setStart(ByteString.copyFrom(start(shard.getShard()))));
    return MetadataCodec.decodeMetadata(message.build().toByteArray());
  }

  private static MetadataChange withRange(MetadataChange change) {
    return change instanceof CreateShard create
        ? new CreateShard(
            create.shard(), Key.of(start(create.shard())), create.replicas(), create.lastEpoch())
        : change;
  }

  /** A first key of its own for each hashed shard, which today's rules require. */
  private static byte[] start(int shard) {
    return new byte[shard];
  }

  private static boolean isGroup(Path folder) {
    return Files.isDirectory(folder.resolve("current"));
  }

  private static boolean isSnapshot(Path file) {
    return SimpleStateMachineStorage.SNAPSHOT_REGEX.matcher(file.toFile().getName()).matches();
  }

  private static long lastIndex(Path snapshot) {
    return SimpleStateMachineStorage.getTermIndexFromSnapshotFile(snapshot.toFile()).getIndex();
  }

  private static List<Path> list(Path directory) throws IOException {
    if (Files.notExists(directory)) {
      return List.of();
    }
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.toList();
    }
  }
}
