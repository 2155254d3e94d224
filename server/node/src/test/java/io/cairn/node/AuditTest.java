package io.cairn.node;

import static io.cairn.node.TestNodes.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.api.Tokens;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.KeyRange;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.RemoveNode;
import io.cairn.v1.SplitShard;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnWrite;
import io.cairn.v1.WatchRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The audit log of a node. {@code RightsTest} has the entries that name users. */
@Timeout(60)
class AuditTest extends OwnNodeTest {
  private static final KeyRange SECRETS = KeyRange.newBuilder().setPrefix(bytes("se\"c/")).build();
  private static final ClearRequest CLEAR = ClearRequest.newBuilder().setRange(SECRETS).build();
  private static final TxnRequest TXN =
      TxnRequest.newBuilder().addWrites(TxnWrite.newBuilder().setClear(SECRETS)).build();

  @AutoClose private final LogLines log = LogLines.of("io.cairn.audit");

  @Test
  void aNodeWithoutAccessFileLogsGraveCallsWithTheirCallerAndNoOthers() throws Exception {
    start(Map.of("shown-key-bytes", "32"));
    kv.put(TestNodes.put("k", "v"));
    kv.clear(CLEAR);
    PipelineCaller stream = PipelineCaller.open(channel);
    stream.send(PipelineOperation.newBuilder().setId(1).setTxn(TXN));
    stream.next();
    assertThatThrownBy(
        () -> change(ChangeRequest.newBuilder().setRemoveNode(RemoveNode.getDefaultInstance())));
    ChangeFeedGrpc.newBlockingStub(channel).watch(WatchRequest.getDefaultInstance()).next();

    String keys = "all keys with the prefix \"se\\\"c/\"";
    assertThat(log.lines())
        .map(line -> line.replaceFirst("^\\(anybody\\) at 127.0.0.1:\\d+ ", ""))
        .map(line -> line.replaceFirst("(remove_node).*", "$1"))
        .containsExactly(
            "asks to clear " + keys,
            "asked to clear " + keys + ": OK",
            "asks to clear in a transaction " + keys,
            "asked to clear in a transaction " + keys + ": OK",
            "asks to change the cluster, remove_node",
            "asked to change the cluster, remove_node",
            "asks to watch all keys");
  }

  @Test
  void keysCanBeSwitchedOff(@TempDir Path folder) throws Exception {
    Path users =
        Files.writeString(
            folder.resolve("access.yaml"),
            """
            roles: {r: {write: [se]}}
            users:
              root: {roles: admin, tokens: '%s'}
              anonymous: {roles: [r, operator]}
            """
                .formatted(Tokens.hash("token")));
    start(Map.of("shown-key-bytes", "0", "access.file", users.toString()));
    kv.clear(CLEAR);
    kv.txn(TXN);
    change(ChangeRequest.newBuilder().setSplitShard(SplitShard.newBuilder().setAt(bytes("c/"))));
    assertThatThrownBy(() -> kv.put(TestNodes.put("c/1", "v"))).hasMessageContaining("\"c/1\"");

    assertThat(log.lines())
        .noneMatch(line -> line.contains("c/"))
        .anyMatch(line -> line.endsWith("asked to clear all keys with the prefix (hidden): OK"))
        .anyMatch(line -> line.contains("split_shard"))
        .anyMatch(line -> line.endsWith("may not write the key (hidden)"));
  }

  private void change(ChangeRequest.Builder change) {
    var _ = ClusterGrpc.newBlockingStub(channel).change(change.build());
  }
}
