package io.cairn.node.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import com.google.protobuf.ByteString;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSettings;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.NodePlace;
import io.cairn.replication.core.metadata.Release;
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
import org.junit.jupiter.api.Test;

class OperatorChangeTest {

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
        new NodeMetadata(3, new UUID(0, 3), 1, List.of(), false, 1, Release.UNKNOWN, NodePlace.ANY);
    ClusterMetadata metadata =
        new ClusterMetadata(
            9,
            1,
            ClusterSettings.DEFAULTS,
            new TreeMap<>(Map.of(3, node)),
            new TreeMap<>(),
            new TreeSet<>(),
            FormerShards.NONE);
    ChangeRequest.Builder request = ChangeRequest.newBuilder();

    request.getRemoveNodeBuilder().setNodeId(3);
    assertThat(refusal(metadata, request)).contains("is running, but stands aside: stop it first.");
    request.getTransferBuilder().setTo(3);
    assertThat(refusal(metadata, request)).contains("stands aside: repair the cause first");
  }

  /** Returns the answer to a request while node 3 stands aside. */
  private String refusal(ClusterMetadata metadata, ChangeRequest.Builder request) {
    MetadataQuorum quorum =
        Reflection.newProxy(
            MetadataQuorum.class,
            (proxy, method, arguments) -> {
              assertThat(method.getName()).isEqualTo("current"); // nothing is proposed
              return metadata;
            });
    List<String> refusals = new ArrayList<>();
    StreamObserver<ChangeResponse> observer =
        new StreamObserver<>() {
          @Override
          public void onNext(ChangeResponse response) {}

          @Override
          public void onError(Throwable refused) {
            refusals.add(refused.getMessage());
          }

          @Override
          public void onCompleted() {}
        };
    new OperatorChange(quorum, Set.of(3), ResponseHeader.getDefaultInstance(), observer)
        .begin(request.build());
    assertThat(refusals).hasSize(1);
    return refusals.get(0);
  }
}
