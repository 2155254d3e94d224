package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.data.NodeIdentity;
import org.junit.jupiter.api.Test;

class StartupBannerTest {

  @Test
  void theClusterHasTheIdOfTheHeadersAndItsRandomIdIsCalledSo() {
    assertThat(StartupBanner.cluster(new NodeIdentity("aa", "", 1, "s", 1, ""))).isEqualTo("aa");
    assertThat(StartupBanner.cluster(new NodeIdentity("aa", "shop", 1, "s", 1, "")))
        .isEqualTo("aa ('shop')");
    assertThat(StartupBanner.cluster(new NodeIdentity("aa", "shop", 1, "s", 1, "bb")))
        .isEqualTo("aa ('shop', random id bb)");
  }
}
