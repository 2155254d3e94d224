package io.cairn.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.cairn.cli.shell.DataOut;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Shell;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.channels.Pipe;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests commands whose output cannot be written. */
class DataOutTest {

  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  /**
   * Runs a command whose stdout is broken. With a buffer of one byte, the write fails in the middle
   * of the command; with a large buffer, at its end.
   */
  private String run(String reason, int bufferBytes, String... args) {
    OutputStream broken =
        new OutputStream() {
          @Override
          public void write(int b) throws IOException {
            throw new IOException(reason);
          }
        };
    Shell shell =
        new Shell(
            InputStream.nullInputStream(),
            new DataOut(new BufferedOutputStream(broken, bufferBytes)),
            new PrintStream(err, true, StandardCharsets.UTF_8),
            "",
            Map.of());
    assertThat(Main.run(shell, args)).isEqualTo(ExitCode.FAILED);
    return err.toString(StandardCharsets.UTF_8);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"version", "--version", "--help", "help start", "put --help", "completion"})
  void aReaderThatIsGoneIsNoFailureToTalkAbout(String commandLine) throws IOException {
    String[] args = commandLine.split(" ", -1);
    Pipe pipe = Pipe.open();
    pipe.source().close();
    try (Pipe.SinkChannel sink = pipe.sink()) {
      String reason =
          String.valueOf(catchThrowable(() -> sink.write(ByteBuffer.allocate(1))).getMessage());

      assertThat(run(reason, 1, args)).isEmpty();
      assertThat(run(reason, 1 << 20, args)).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"version", "--help", "config show"})
  void aFullDiskIsToldOnce(String commandLine) {
    String sentence = "cairn: cannot write to stdout: No space left on device.";

    assertThat(run("No space left on device", 1, commandLine.split(" ", -1)).lines())
        .containsExactly(sentence);
    err.reset();
    assertThat(run("No space left on device", 1 << 20, commandLine.split(" ", -1)).lines())
        .containsExactly(sentence);
  }
}
