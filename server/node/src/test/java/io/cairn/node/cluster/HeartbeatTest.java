package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.cairn.replication.core.cluster.Heartbeat;
import io.cairn.replication.core.cluster.NodeUsage;
import io.cairn.replication.core.metadata.DiskHealth;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.record.Key;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class HeartbeatTest {

  @Test
  void aHeartbeatComesAsItWasSent() {
    LogEnd unmeasured = new LogEnd(2, 7, 4, 90);
    Heartbeat heartbeat =
        new Heartbeat(
            true,
            false,
            true,
            List.of(new LogEnd(0, 7, 3, 90), new LogEnd(1, 7, 0, 0), unmeasured),
            12,
            List.of(Key.EMPTY, Key.of(new byte[] {'m'})),
            List.of(new ProcessId(2, new UUID(5, 6), 4)),
            new NodeUsage(
                new Placement.Disk(100, 40),
                true,
                false,
                Map.of(
                    0, new Placement.ShardUsage(7, 900, Key.of(new byte[] {'g'}), 50, false, 120),
                    1, new Placement.ShardUsage(0, 0, null, 3, true, 0)),
                Set.of(1)),
            new DiskHealth.Report(true, 900));
    HeartbeatMessage message =
        new HeartbeatMessage(
            heartbeat, new MetadataDigests.Digest(17, -5), ByteString.copyFromUtf8("metadata"));
    assertThat(HeartbeatMessage.of(7, message.toMessage().getHeartbeat())).isEqualTo(message);
  }
}
