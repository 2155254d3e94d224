package io.cairn.cli.shell;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.TestJvm;
import java.nio.charset.StandardCharsets;
import java.util.List;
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
        TestJvm.command(List.of("-Dline.separator=\r\n"), Message.class)
            .redirectErrorStream(false)
            .start();
    assertThat(new String(java.getErrorStream().readAllBytes(), StandardCharsets.UTF_8))
        .endsWith("one\ntwo\\x0dthree\n");
  }
}
