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
 * Gets the cluster's random id for a member of the metadata quorum. The id tells apart clusters of
 * the same name. It names the Raft group, so members of two clusters never vote for each other.
 *
 * <p>The <i>founders</i>, the members that start a new cluster together, begin with an id if all of
 * them run a release that supports ids (feature level 2). An older cluster has none until an
 * upgrade raises it to that level. Its controller then proposes an id through Raft, and each member
 * moves to the group of that name when it learns the id. Members of the old and the new group
 * cannot talk to each other meanwhile, which is no worse for Raft than a network partition.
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
   * Returns the id with which to found a quorum; empty for none. If any founder already has an id,
   * that id is used. Otherwise the id is a hash of the random store ids of the founders' data
   * directories, so each founder computes the same one. No id is chosen if a founder is too old to
   * support it, or has already begun without one.
   *
   * @param answers what all other founders have answered about themselves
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

  /** Saves the id in the data directory, before the member starts with it. Ignores an empty id. */
  void note(String id) throws IOException {
    directory.noteRandomId(id);
    metadata.useId(get());
  }

  /**
   * Adopts the id that the metadata names, or that this node has saved from another node's
   * response. If the cluster has none although its feature level allows one, the controller
   * proposes one.
   */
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
