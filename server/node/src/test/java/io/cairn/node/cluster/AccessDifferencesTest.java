package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.peer.v1.AccessAnswer;
import java.util.List;
import org.junit.jupiter.api.Test;

class AccessDifferencesTest {
  private static final AccessAnswer NONE = file("", true);

  private final AccessDifferences differences = new AccessDifferences(1);

  @Test
  void onlyALastingDifferenceIsAProblem() {
    for (int change = 0; change < 2; change++) {
      for (int i = 0; i <= AccessDifferences.TOLERATED_COMPARISONS; i++) {
        assertThat(differences.problems()).isEmpty();
        differences.onCompared(2, file("new", false), file("old", false));
      }
      assertThat(differences.problems()).singleElement().asString().startsWith("Nodes 1 and 2");
      differences.onCompared(2, file("new", false), file("new", false));
    }
  }

  @Test
  void aMissingFileIsAProblemOnceTheOthersAreClosed() {
    differences.onCompared(2, file("first", true), NONE);
    assertThat(differences.problems()).isEmpty();
    differences.onCompared(2, file("closed", false), NONE);
    assertThat(differences.problems()).singleElement().asString().startsWith("Node 2 has no");
    differences.forgetAllBut(List.of(3));
    assertThat(differences.problems()).isEmpty();
  }

  private static AccessAnswer file(String digest, boolean isOpen) {
    return AccessAnswer.newBuilder().setDigest(digest).setOpen(isOpen).build();
  }
}
