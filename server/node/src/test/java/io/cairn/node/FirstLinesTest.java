package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.data.NodeIdentity;
import org.junit.jupiter.api.Test;

class FirstLinesTest {

  @Test
  void theClusterHasNoOtherIdThanInTheStatus() {
    assertThat(FirstLines.cluster(new NodeIdentity("aa", "", 1, "s", 1))).isEqualTo("aa");
    assertThat(FirstLines.cluster(new NodeIdentity("aa", "shop", 1, "s", 1))).isEqualTo("'shop'");
    assertThat(FirstLines.cluster(new NodeIdentity("aa", "shop", 1, "s", 1, "bb"))).isEqualTo("bb");
  }
}
