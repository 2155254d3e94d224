package io.cairn.cli.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class LineEndsTest {
  static final class Message {
    public static void main(String[] args) {
      Shell.ofProcess().err().printf("one%ntwo\rthree%n");
    }
  }

  @Test
  void theLineEndOfWindowsIsNotEscapedButALoneReturnIs() throws Exception {
    Process java =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Dline.separator=\r\n",
                "-cp",
                System.getProperty("java.class.path"),
                Message.class.getName())
            .start();
    assertThat(new String(java.getErrorStream().readAllBytes(), StandardCharsets.UTF_8))
        .endsWith("one\ntwo\\x0dthree\n");
  }
}
