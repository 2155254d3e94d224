package io.cairn.replication.metadata;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.metadata.legacy.FirstRules;
import io.cairn.replication.metadata.legacy.HashedShards;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/** Reads the files of a member of the metadata quorum that does not run. It changes nothing. */
public final class QuorumFiles {
  /** The advice if no sound copy of the metadata is left. */
  public static final String CURE =
      "Keep this data directory: put the files back as they were, or read its keys with `cairn backup"
          + " salvage` and restore them into an empty one";

  private QuorumFiles() {}

  /** Returns the file that says how far the log in a member's directory must reach. */
  public static Path promises(Path directory) {
    return directory.resolve(RaftHardState.MARK);
  }

  /**
   * Returns the newest metadata that the member knew. Its last changes may not have been agreed.
   *
   * @param directory the member's directory; the metadata is empty if there is none
   * @param hashed true for a cluster of release 0.1 with hashed shards. They have no ranges, so
   *     their first keys in the result mean nothing.
   * @throws IOException if a file is damaged; the message is for people
   */
  public static ClusterMetadata read(Path directory, boolean hashed) throws IOException {
    return read(directory, hashed, false);
  }

  /** Like {@link #read}, but leaves out the changes that are not known to be agreed. */
  public static ClusterMetadata readAgreed(Path directory) throws IOException {
    return read(directory, false, true);
  }

  /** Returns how many members the quorum had when this one last ran; 0 if that is not known. */
  public static int memberCount(Path directory) throws IOException {
    DamageReport findings = new DamageReport();
    Path group = groupOrNull(directory, findings);
    byte[] bytes =
        group == null ? null : findings.readOrNull(new MemberFolder(directory, group).members());
    return bytes == null
        ? 0
        : LogEntryProto.parseFrom(bytes).getConfigurationEntry().getPeersCount();
  }

  private static @Nullable Path groupOrNull(Path directory, DamageReport findings)
      throws IOException {
    return findings.list(directory).stream().filter(QuorumFiles::isGroup).findFirst().orElse(null);
  }

  private static ClusterMetadata read(Path directory, boolean hashed, boolean onlyAgreed)
      throws IOException {
    ClusterMetadata metadata = ClusterMetadata.empty();
    DamageReport findings = new DamageReport();
    Path group = groupOrNull(directory, findings);
    if (group == null) {
      return metadata;
    }
    SnapshotFiles snapshots = new SnapshotFiles(group, findings);
    Path snapshot = snapshots.newestOrNull();
    if (!findings.all().isEmpty()
        && !new MemberInspection(new MemberFolder(directory, group)).isWhole()) {
      throw new IOException(findings.all().get(0));
    }
    try {
      if (snapshot != null) {
        metadata =
            hashed
                ? HashedShards.decode(MetadataFile.content(snapshot))
                : MetadataFile.read(snapshot);
      }
      Iterable<MetadataChange> log =
          changes(group.resolve("current"), snapshots.end().getIndex(), onlyAgreed);
      boolean overruled = FirstRules.wereOverruled(log);
      for (MetadataChange logged : log) {
        MetadataChange change = hashed && !overruled ? HashedShards.withRange(logged) : logged;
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
  static Iterable<MetadataChange> changes(Path logDirectory, long afterIndex, boolean onlyAgreed)
      throws IOException {
    List<LogEntryProto> entries = new LogFiles(logDirectory, new DamageReport()).after(afterIndex);
    long agreed =
        entries.stream()
            .mapToLong(entry -> entry.getMetadataEntry().getCommitIndex())
            .reduce(-1, Math::max);
    return () ->
        entries.stream()
            .filter(entry -> !onlyAgreed || entry.getIndex() <= agreed)
            .filter(LogEntryProto::hasStateMachineLogEntry)
            .map(entry -> entry.getStateMachineLogEntry().getLogData().toByteArray())
            .map(MetadataCodec::decodeChange)
            .iterator();
  }

  private static boolean isGroup(Path folder) {
    return Files.isDirectory(folder.resolve("current"));
  }
}
