package io.cairn.node;

import static io.cairn.node.TestNodes.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.reflect.Reflection;
import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.disk.DiskEngines;
import io.cairn.node.shard.Engines;
import io.cairn.replication.core.placement.Placement;
import io.cairn.storage.KeyValueStore;
import io.cairn.v1.Consistency;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutRequest;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.ScanResponse;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the error of a scan whose snapshot is revoked to free disk space. */
class RevokedScanTest {
  @TempDir Path directory;
  private final Random random = new Random(1);
  private final List<KeyValueStore> stores = new CopyOnWriteArrayList<>();

  @Test
  void aScanMayContinueAndASnapshotReadIsLost() throws InterruptedException {
    try (CairnNode node =
        CairnNode.start(
            TestNodes.config(directory, Map.of()),
            true,
            (opened, config) -> reportingNoRoom(new DiskEngines(opened, config)))) {
      ManagedChannel channel = TestNodes.narrowChannel(node);
      try {
        KvGrpc.KvBlockingStub kv = KvGrpc.newBlockingStub(channel);
        putAll(kv);
        Iterator<ScanResponse> scan = begin(kv, Consistency.CONSISTENCY_STRONG);
        Iterator<ScanResponse> moment = begin(kv, Consistency.CONSISTENCY_ONE_MOMENT);
        assertThat(stores.getFirst().openCursors()).hasSizeGreaterThanOrEqualTo(2);

        stores.getFirst().flush();
        putAll(kv);
        await().until(() -> stores.getFirst().openCursors().isEmpty());

        FailureStatus ofScan = TestNodes.failureOf(() -> scan.forEachRemaining(message -> {}));
        assertThat(ofScan.failure()).isEqualTo(Failure.OVERLOADED);
        assertThat(ofScan.message()).contains("overwritten data", "continue after its last key");
        FailureStatus ofMoment = TestNodes.failureOf(() -> moment.forEachRemaining(message -> {}));
        assertThat(ofMoment.failure()).isEqualTo(Failure.MOMENT_LOST);
        assertThat(ofMoment.message()).contains("overwritten data").doesNotContain("last key");
      } finally {
        TestNodes.close(channel);
      }
    }
  }

  /** Writes twice as much as readers may keep on a full disk. */
  private void putAll(KvGrpc.KvBlockingStub kv) {
    byte[] value = new byte[128 << 10];
    for (int key = 0; key < 128; key++) {
      random.nextBytes(value);
      kv.put(
          PutRequest.newBuilder()
              .setKey(bytes("k" + key))
              .setValue(ByteString.copyFrom(value))
              .build());
    }
  }

  private static Iterator<ScanResponse> begin(KvGrpc.KvBlockingStub kv, Consistency consistency) {
    Iterator<ScanResponse> scan =
        kv.scan(ScanRequest.newBuilder().setConsistency(consistency).build());
    scan.next();
    return scan;
  }

  /** The log measures the disk itself, so it still takes puts. */
  private Engines reportingNoRoom(Engines real) {
    return Reflection.newProxy(
        Engines.class,
        (proxy, method, arguments) -> {
          Object result = method.invoke(real, arguments);
          if (result instanceof KeyValueStore store) {
            stores.add(store);
          }
          return result instanceof Placement.Disk disk
              ? new Placement.Disk(disk.totalBytes(), 0)
              : result;
        });
  }
}
