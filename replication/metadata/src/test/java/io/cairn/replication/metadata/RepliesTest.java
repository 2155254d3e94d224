package io.cairn.replication.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeChange;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.protocol.Message;
import org.junit.jupiter.api.Test;

class RepliesTest {
  private ClusterMetadata metadata = ClusterMetadata.empty();

  @Test
  void onlyTheLatestRepliesKeepTheirVersionOfTheMetadata() {
    Replies replies = new Replies(() -> metadata);
    ChangeResult refused = metadata.apply(new NodeChange.Remove(7));
    Message refusal = replies.of(refused);
    metadata = ((ChangeResult.Applied) metadata.apply(Changes.register(1, metadata))).metadata();
    List<Message> made = new ArrayList<>();
    for (int i = 0; i < 1_500; i++) {
      ChangeResult result = metadata.apply(Changes.minInsyncReplicas(1 + i % 2));
      metadata = ((ChangeResult.Applied) result).metadata();
      made.add(replies.of(result));
    }

    assertThat(read(made.getFirst())).isEqualTo(new ChangeResult.Applied(metadata));
    assertThat(((ChangeResult.Applied) read(made.get(1_000))).metadata().version())
        .isEqualTo(metadata.version() - 499);
    assertThat(read(refusal)).isInstanceOf(ChangeResult.Refused.class).isEqualTo(refused);
  }

  private static ChangeResult read(Message reply) {
    return MetadataCodec.decodeResult(reply.getContent().toByteArray());
  }
}
