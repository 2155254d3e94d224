package io.cairn.node.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfig;
import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class AddressBookTest {
  private final AddressBook book = new AddressBook(1, List.of(member(1), member(2), member(3)));
  private ClusterMetadata metadata = ClusterMetadata.empty();

  @Test
  void whatIsConfiguredComesFirstThenWhatIsRegisteredThenWhatTheNodeSays() {
    assertThat(book.addresses(metadata))
        .isEqualTo(Map.of(2, List.of("file2:7401"), 3, List.of("file3:7401")));
    register(2, "old2:7401");
    register(4, "old4:7401");
    book.onTold(2, "new2:7401");
    book.onTold(3, "file3:7401");
    book.onTold(9, "stranger:7401");
    assertThat(book.addresses(metadata))
        .isEqualTo(
            Map.of(
                2,
                List.of("file2:7401", "old2:7401", "new2:7401"),
                3,
                List.of("file3:7401"),
                4,
                List.of("old4:7401")));
  }

  @Test
  void aForgottenNodeIsNotCalled() {
    register(2, "old2:7401");
    agree(new NodeChange.Remove(2));
    assertThat(book.addresses(metadata)).containsOnlyKeys(3);
  }

  private static NodeConfig.Member member(int nodeId) {
    return new NodeConfig.Member(nodeId, new Address("file" + nodeId, 7401), 7402);
  }

  private void register(int nodeId, String address) {
    agree(
        new NodeChange.Register(
            new ProcessId(nodeId, new UUID(0, nodeId), 1),
            List.of(address, "clients"),
            metadata.version(),
            Release.UNKNOWN));
  }

  private void agree(MetadataChange change) {
    metadata = ((Applied) metadata.apply(change)).metadata();
  }
}
