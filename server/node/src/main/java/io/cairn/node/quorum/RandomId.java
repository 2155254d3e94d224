package io.cairn.node.quorum;

import io.cairn.node.config.CairnVersion;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.peer.ClusterIdCheck;
import io.cairn.node.peer.PeerCodec;
import io.cairn.replication.core.metadata.AssignId;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.quorum.MemberAnswer;
import io.cairn.replication.metadata.RatisMetadata;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Gets the cluster's random id for a member of the metadata quorum. The id names the Raft group, so
 * members of two clusters never vote for each other.
 *
 * <p>Founders that all know feature level 2 begin with an id. An older cluster agrees on one when
 * it reaches that level. Its members then change their group one by one, which is no worse for Raft
 * than a network partition.
 */
final class RandomId {
  private final DataDirectory directory;
  private final RatisMetadata metadata;

  RandomId(DataDirectory directory, RatisMetadata metadata) {
    this.directory = directory;
    this.metadata = metadata;
    metadata.useId(get());
  }

  /** Returns the id; empty if this node knows none. */
  String get() {
    return directory.identity().randomId();
  }

  /**
   * Returns the id with which to found a quorum; empty for none. Each founder finds the same,
   * because it is made of their store ids.
   *
   * @param answers those of all other founders
   */
  String ofFounders(Collection<MemberAnswer> answers) {
    String known =
        Stream.concat(Stream.of(get()), answers.stream().map(MemberAnswer::randomId))
            .filter(id -> !id.isEmpty())
            .findFirst()
            .orElse("");
    boolean mayChoose =
        CairnVersion.release().newestLevel() >= FeatureLevel.CLUSTER_ID
            && answers.stream()
                .allMatch(answer ->
                    answer.newestLevel() >= FeatureLevel.CLUSTER_ID
                        && answer.founding() == MemberAnswer.Founding.NOT_BEGUN);
    if (!known.isEmpty() || !mayChoose) {
      return known;
    }
    String stores =
        Stream.concat(
                Stream.of(directory.identity().storeId()),
                answers.stream().map(answer -> PeerCodec.text(answer.from().storeId())))
            .sorted()
            .collect(Collectors.joining());
    return PeerCodec.text(UUID.nameUUIDFromBytes(stores.getBytes(StandardCharsets.US_ASCII)));
  }

  /** Notes the id before the member starts with it. Does nothing if it is empty. */
  void note(String id) throws IOException {
    directory.noteRandomId(id);
    metadata.useId(get());
  }

  /** Takes the id that was agreed or heard. The controller proposes one if none was. */
  @SuppressWarnings("FutureReturnValueIgnored") // the next tick proposes again
  void tick() {
    ClusterMetadata agreed = metadata.current();
    String assigned = agreed.settings().randomId();
    ClusterIdCheck.note(directory, assigned);
    metadata.useId(get());
    if (get().isEmpty()
        && assigned.isEmpty()
        && agreed.level() >= FeatureLevel.CLUSTER_ID
        && metadata.isController()) {
      metadata.propose(new AssignId(PeerCodec.text(UUID.randomUUID())));
    }
  }
}
