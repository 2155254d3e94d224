package io.cairn.node.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import com.google.protobuf.ByteString;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSettings;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.NodeLocation;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.record.Key;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ChangeResponse;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.SplitShard;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class OperatorChangeTest {
  private static final Key M = Key.of(new byte[] {'m'});

  /** A script may divide the first shard right after it has started the nodes. */
  @Test
  void aClusterWithoutShardsSaysWhatToWaitFor() {
    SplitShard split = SplitShard.newBuilder().setAt(ByteString.copyFromUtf8("m")).build();
    assertThat(refusal(ClusterMetadata.empty(), ChangeRequest.newBuilder().setSplitShard(split)))
        .contains("The cluster has no shards yet: wait until all of its first nodes run.");
  }

  @Test
  void aNodeThatStandsAsideIsNotTakenForStopped() {
    NodeMetadata node =
        new NodeMetadata(
            3, new UUID(0, 3), 1, List.of(), false, 1, Release.UNKNOWN, NodeLocation.ANY);
    ClusterMetadata metadata = withOnly(node);
    ChangeRequest.Builder request = ChangeRequest.newBuilder();

    request.getRemoveNodeBuilder().setNodeId(3);
    assertThat(refusal(metadata, request)).contains("is running, but stands aside: stop it first.");
    request.getTransferBuilder().setTo(3);
    assertThat(refusal(metadata, request)).contains("stands aside: repair the cause first");
  }

  /** The leader's split names the shard's version, so a script's loop could starve it. */
  @Test
  void aRepeatedSplitRequestLeavesTheShardAsItIs() {
    ClusterMetadata planned = after(oneShard(), new SplitChange.PlanSplit(0, M));
    assertThat(splitAtM(planned, planned)).isEqualTo(planned);
  }

  @Test
  void aSplitIsPlannedAgainIfThisNodeHasMissedItsCancellation() {
    ClusterMetadata planned = after(oneShard(), new SplitChange.PlanSplit(0, M));
    ClusterMetadata cancelled = after(planned, new SplitChange.PlanSplit(0, null));
    assertThat(splitAtM(planned, cancelled).shards().values())
        .extracting(shard -> shard.keys().splitAt())
        .containsExactly(M);
  }

  private static ClusterMetadata oneShard() {
    NodeMetadata node =
        new NodeMetadata(
            1, new UUID(0, 1), 1, List.of(), true, 1, Release.UNKNOWN, NodeLocation.ANY);
    return after(withOnly(node), new ReplicaChange.CreateShard(0, List.of(1), 0));
  }

  private static ClusterMetadata withOnly(NodeMetadata node) {
    return new ClusterMetadata(
        9,
        1,
        ClusterSettings.DEFAULTS,
        new TreeMap<>(Map.of(node.nodeId(), node)),
        new TreeMap<>(),
        new TreeSet<>(),
        FormerShards.NONE);
  }

  private static ClusterMetadata after(ClusterMetadata before, MetadataChange change) {
    return ((ChangeResult.Applied) before.apply(change)).metadata();
  }

  /** Returns the quorum's metadata after a request to a node that has seen {@code known}. */
  private ClusterMetadata splitAtM(ClusterMetadata known, ClusterMetadata agreed) {
    ClusterMetadata[] newest = {agreed};
    MetadataQuorum quorum =
        Reflection.newProxy(
            MetadataQuorum.class,
            (proxy, method, arguments) -> {
              if (method.getName().equals("current")) {
                return known;
              }
              newest[0] = after(newest[0], (MetadataChange) arguments[0]);
              return CompletableFuture.completedFuture(new ChangeResult.Applied(newest[0]));
            });
    ChangeRequest.Builder request = ChangeRequest.newBuilder();
    request.getSplitShardBuilder().setAt(ByteString.copyFromUtf8("m"));
    assertThat(answer(quorum, request)).isEqualTo("version " + newest[0].version());
    return newest[0];
  }

  private String refusal(ClusterMetadata metadata, ChangeRequest.Builder request) {
    MetadataQuorum quorum =
        Reflection.newProxy(
            MetadataQuorum.class,
            (proxy, method, arguments) -> {
              assertThat(method.getName()).isEqualTo("current"); // nothing is proposed
              return metadata;
            });
    return answer(quorum, request);
  }

  /** Returns the answer to a request while node 3 stands aside. */
  private String answer(MetadataQuorum quorum, ChangeRequest.Builder request) {
    List<String> answers = new ArrayList<>();
    StreamObserver<ChangeResponse> observer =
        new StreamObserver<>() {
          @Override
          public void onNext(ChangeResponse response) {
            answers.add("version " + response.getVersion());
          }

          @Override
          public void onError(Throwable refused) {
            answers.add(refused.getMessage());
          }

          @Override
          public void onCompleted() {}
        };
    new OperatorChange(quorum, Set.of(3), ResponseHeader.getDefaultInstance(), observer)
        .begin(request.build());
    assertThat(answers).hasSize(1);
    return answers.getFirst();
  }
}
