package io.cairn.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.cli.TestShell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigShowTest {

  @Test
  void itRefusesTheFilesThatAStartWouldButNotThoseOfAnotherMachine(@TempDir Path folder)
      throws IOException {
    Path access = folder.resolve("access.yaml");
    String[] show = {"config", "show", "--access.file", access.toString()};
    assertThat(new TestShell().run(show).err()).isEmpty();

    Files.writeString(access, "users:\n  anonymous:\n    roles: monitor");
    assertThat(new TestShell().run(show).err()).contains("end it with a line break");
  }

  @Test
  void aFlagThatIsGivenTwiceIsRefused() {
    assertThat(new TestShell().run("config", "show", "--data-dir=a", "--data-dir=b").err())
        .contains("--data-dir", "once");
  }
}
