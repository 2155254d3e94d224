package io.cairn.compare.process;

import io.cairn.compare.client.Client;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A client in its own process. It reads commands line by line. */
public final class ClientProcess {
  /** After this time without an answer, the client counts as hanging. */
  private static final long ANSWER_MINUTES = 15;

  private static final String ENDED = "";

  private final Child child;
  private final Writer input;
  private final BlockingQueue<String> answers = new LinkedBlockingQueue<>();

  ClientProcess(Child child) {
    this.child = child;
    this.input = child.process().outputWriter(StandardCharsets.UTF_8);
    Thread reader = new Thread(this::read, "answers");
    reader.setDaemon(true);
    reader.start();
  }

  public Child child() {
    return child;
  }

  private void read() {
    try (BufferedReader lines = child.process().inputReader(StandardCharsets.UTF_8)) {
      @Nullable String line;
      while ((line = lines.readLine()) != null) {
        if (line.startsWith(Client.MARK)) {
          answers.add(line.substring(Client.MARK.length()));
        }
      }
    } catch (IOException closed) {
      // the same as the end of the output
    }
    answers.add(ENDED);
  }

  /**
   * Sends a command and waits for its answer.
   *
   * @return the client's answer
   * @throws IOException if it failed or does not answer; the message has the end of its log
   */
  public String ask(String command) throws IOException, InterruptedException {
    return ask(command, 0);
  }

  /** Sends a command that is meant to take this long, and waits for its answer. */
  public String ask(String command, long workMillis) throws IOException, InterruptedException {
    tell(command);
    return answer(command, workMillis);
  }

  /** Sends a command without waiting for its answer. */
  public void tell(String command) throws IOException {
    child.requireAlive();
    input.write(command + "\n");
    input.flush();
  }

  /** Waits for the next answer. */
  public String answer(String command) throws IOException, InterruptedException {
    return answer(command, 0);
  }

  private String answer(String command, long workMillis) throws IOException, InterruptedException {
    String answer =
        answers.poll(workMillis + TimeUnit.MINUTES.toMillis(ANSWER_MINUTES), TimeUnit.MILLISECONDS);
    if (answer == null) {
      throw child.failure("does not answer \"" + command + "\"");
    }
    if (answer.equals(ENDED)) {
      child.kill(); // waits for its end, so that no further command waits for an answer
      throw child.failure("ended while it did \"" + command + "\"");
    }
    return answer;
  }
}
