package io.cairn.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ReplicaDigestTest {
  @Test
  void aNodeThatLacksTheCallIsToBeUpgraded() throws Exception {
    String name = InProcessServerBuilder.generateName();
    Server older = InProcessServerBuilder.forName(name).build().start();
    ManagedChannel channel = InProcessChannelBuilder.forName(name).build();
    try (ReplicaDigest call = ReplicaDigest.ask(2, channel, 0, 1)) {
      assertThat(call.awaitEnd(60_000, Duration.ofMinutes(1))).isTrue();
      assertThat(call.obstacle()).contains("older release", "upgrade it");
    } finally {
      channel.shutdownNow();
      older.shutdownNow();
    }
  }
}
