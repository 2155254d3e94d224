package io.cairn.node.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.peer.AddressBook;
import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KnownNodesTest {

  @Test
  void whatTheMetadataNamedIsKnownAfterARestart(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("known-nodes");
    AddressBook book =
        new AddressBook(
            1, List.of(new NodeConfig.Member(2, new Address("configured", 7401), 7402)));
    KnownNodes before = new KnownNodes(file, book);
    assertThat(before.addresses()).containsExactly("configured:7401");
    before.onMetadata(
        ((Applied)
                ClusterMetadata.empty()
                    .apply(
                        new NodeChange.Register(
                            new ProcessId(4, new UUID(0, 4), 1),
                            List.of("new:7401", "clients"),
                            0,
                            Release.UNKNOWN)))
            .metadata());
    assertThat(before.addresses()).containsExactly("configured:7401", "new:7401");
    Files.write(file, new byte[] {-1, ':', '1', '\n', '#', '\n'}, StandardOpenOption.APPEND);
    assertThat(new KnownNodes(file, book).addresses())
        .containsExactly("configured:7401", "new:7401");
    assertThat(before.check()).hasSize(1);
    assertThat(before.check()).isEmpty();
  }
}
