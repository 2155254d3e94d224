package io.cairn.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CairnVersionTest {

  @Test
  void theBuildHasFilledInItsVersion() {
    assertThat(CairnVersion.version()).matches("\\d+\\.\\d+\\.\\d+(\\+[0-9a-f]{8,})?");
  }

  @ParameterizedTest
  @CsvSource({"1a2b3c4d, 0.5.0+1a2b3c4d", "${git.commit.id.abbrev}, 0.5.0", "'', 0.5.0"})
  void theCommitIsShownIfGitKnewIt(String commit, String shown) {
    Properties build = new Properties();
    build.setProperty("version", "0.5.0");
    build.setProperty("commit", commit);

    assertThat(CairnVersion.text(build)).isEqualTo(shown);
  }
}
