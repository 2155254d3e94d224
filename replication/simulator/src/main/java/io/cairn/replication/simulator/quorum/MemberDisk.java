package io.cairn.replication.simulator.quorum;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.quorum.FoundingRecord;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A member's data directory. Every change is durable at once. */
final class MemberDisk {

  final UUID storeId;
  final Set<Long> starts = new TreeSet<>();
  @Nullable FoundingRecord record;
  RaftModel.@Nullable Log log;
  boolean isDamaged;

  /** The newest known process of each node. It is kept outside the quorum's folder. */
  Map<Integer, ProcessId> newestStarts = Map.of();

  long newestStartsIndex;

  MemberDisk(UUID storeId) {
    this.storeId = storeId;
  }

  MemberDisk copy() {
    MemberDisk copy = new MemberDisk(storeId);
    copy.starts.addAll(starts);
    copy.record = record;
    copy.log = log;
    copy.isDamaged = isDamaged;
    copy.newestStarts = newestStarts;
    copy.newestStartsIndex = newestStartsIndex;
    return copy;
  }

  long registeredVersion(ProcessId process) {
    return newestStartOf(process) != 0 ? newestStartsIndex : 0;
  }

  long replacedVersion(ProcessId asker) {
    return newestStarts.containsKey(asker.nodeId()) && newestStartOf(asker) == 0
        ? newestStartsIndex
        : 0;
  }

  long newestStartOf(ProcessId asker) {
    ProcessId known = newestStarts.get(asker.nodeId());
    return known != null && known.storeId().equals(asker.storeId()) ? known.incarnation() : 0;
  }
}
