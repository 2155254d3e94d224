package io.cairn.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.cli.shell.DataOut;
import io.cairn.cli.shell.Shell;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** Runs command lines in this process and keeps what they print. */
public final class TestShell {

  private final Map<String, String> environment;
  private InputStream input = InputStream.nullInputStream();
  private String terminals = "";

  public TestShell(Map<String, String> environment) {
    this.environment = environment;
  }

  public TestShell() {
    this(Map.of());
  }

  /** The result of a command. */
  public record Result(int exitCode, byte[] outBytes, String err) {
    public String out() {
      return new String(outBytes, StandardCharsets.UTF_8);
    }

    /** Returns the output of a command that must have succeeded. */
    public String ok() {
      assertThat(exitCode).as(err).isZero();
      return out();
    }
  }

  public TestShell withInput(InputStream stream) {
    input = stream;
    return this;
  }

  public TestShell withInput(byte[] bytes) {
    return withInput(new ByteArrayInputStream(bytes));
  }

  public TestShell withInput(String text) {
    return withInput(text.getBytes(StandardCharsets.UTF_8));
  }

  public TestShell withTerminals(String numbers) {
    terminals = numbers;
    return this;
  }

  public Result run(String... args) {
    return run(new ByteArrayOutputStream(), args);
  }

  /** Runs a command whose stdout the test observes while it is written. */
  public Result run(ByteArrayOutputStream out, String... args) {
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Shell shell =
        new Shell(
            input,
            new DataOut(out),
            new PrintStream(err, true, StandardCharsets.UTF_8),
            terminals,
            environment);
    int exitCode = Main.run(shell, args);
    return new Result(exitCode, out.toByteArray(), err.toString(StandardCharsets.UTF_8));
  }
}
