package io.cairn.node.kv.commit;

import static io.cairn.node.kv.commit.CommandCalls.mayBeMisread;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.v1.TxnPut;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnWrite;
import org.junit.jupiter.api.Test;

class CommandCallsTest {

  private static TxnRequest put(boolean keepsExpiry) {
    return TxnRequest.newBuilder()
        .addWrites(TxnWrite.newBuilder().setPut(TxnPut.newBuilder().setKeepExpiry(keepsExpiry)))
        .build();
  }

  @Test
  void noPartKeepsAnExpiryWhileAnotherNodeMayRunAnOlderRelease() {
    assertThat(mayBeMisread(put(true), 1, 3)).isTrue();
    assertThat(mayBeMisread(put(false), 1, 3)).isFalse();
    assertThat(mayBeMisread(put(true), 2, 3)).isFalse();
    assertThat(mayBeMisread(put(true), 1, 1)).isFalse();
  }
}
