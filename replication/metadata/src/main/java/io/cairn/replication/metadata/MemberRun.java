package io.cairn.replication.metadata;

import io.cairn.replication.core.metadata.ClusterMetadata;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.jspecify.annotations.Nullable;

/**
 * The state machine and the folder of one {@link RatisMember}. Forwards its events, and reports at
 * most once that it has stopped.
 */
final class MemberRun implements MetadataStateMachine.Owner {
  private static final int LOOKS = 3;
  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  final AtomicBoolean ended = new AtomicBoolean();
  final MemberFolder folder;
  final MetadataStateMachine machine;
  private final MetadataStateMachine.Owner owner;
  private final Consumer<@Nullable Throwable> whenStopped;

  MemberRun(
      MemberFolder folder,
      RaftHardState hardState,
      MetadataStateMachine.Owner owner,
      Consumer<@Nullable Throwable> whenStopped) {
    this.folder = folder;
    this.owner = owner;
    this.whenStopped = whenStopped;
    machine = new MetadataStateMachine(this, hardState);
  }

  /** Names the damaged files. Ratis writes meanwhile, so only damage that persists counts. */
  List<String> findings() throws IOException {
    List<String> lasting = look();
    for (int look = 1; look < LOOKS && !lasting.isEmpty(); look++) {
      LockSupport.parkNanos(LOOK_NANOS);
      lasting.retainAll(look());
    }
    return lasting;
  }

  private List<String> look() throws IOException {
    SnapshotInfo used = machine.getLatestSnapshot();
    MemberInspection files = new MemberInspection(folder);
    List<String> found = new ArrayList<>(files.findings());
    if (found.isEmpty() && used != null && used.getIndex() > files.snapshotIndex()) {
      found.add(used.getFiles().get(0).getPath() + " is missing");
    }
    return found;
  }

  @Override
  public void onMetadata(ClusterMetadata metadata) {
    owner.onMetadata(metadata);
  }

  @Override
  public void onLeaderChanged() {
    owner.onLeaderChanged();
  }

  @Override
  public void onStopped(@Nullable Throwable cause) {
    if (ended.compareAndSet(false, true)) {
      whenStopped.accept(cause);
    }
  }
}
