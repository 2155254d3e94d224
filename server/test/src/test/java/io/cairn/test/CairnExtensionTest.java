package io.cairn.test;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.client.CairnClient;
import io.cairn.client.DistributedKVStore;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The annotation inside another, with one instance for all tests, and on a method. */
@CairnExtensionTest.SevenKeys
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CairnExtensionTest {

  @Retention(RetentionPolicy.RUNTIME)
  @CairnTest(settings = "limits.max-keys=7")
  @interface SevenKeys {}

  private final CairnCluster ofClass;

  CairnExtensionTest(CairnCluster ofClass) {
    this.ofClass = ofClass;
  }

  @RepeatedTest(2)
  void aTestMayCloseItsStore(DistributedKVStore store, CairnClient client, CairnCluster cluster) {
    try (store) {
      store.put("key", "value");

      assertThat(cluster).isSameAs(ofClass);
      assertThat(client.status().getLimits().getMaxKeysPerRequest()).isEqualTo(7);
    }
  }

  @Test
  @CairnTest(settings = "limits.max-keys=9")
  void aMethodGetsTheNodesThatItAsksFor(CairnClient client) {
    assertThat(client.status().getLimits().getMaxKeysPerRequest()).isEqualTo(9);
  }
}
