package io.cairn.node.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.FailureStatus;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ShardListsTest {

  @Test
  void zeroNamesTheOnlyShardWhateverItsNumber() {
    assertThat(ShardLists.problemOrNull(Set.of(0), Set.of(0))).isNull();
    assertThat(ShardLists.problemOrNull(Set.of(0), Set.of(3))).isNull();
  }

  @Test
  void aShardThatDoesNotExistIsNamed() {
    assertThat(ShardLists.problemOrNull(Set.of(0, 1), Set.of(0)))
        .extracting(FailureStatus::message)
        .asString()
        .startsWith("There is no shard 1:");
  }
}
