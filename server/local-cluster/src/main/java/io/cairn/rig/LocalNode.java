package io.cairn.rig;

import com.google.protobuf.ByteString;
import io.cairn.api.Forwarding;
import io.cairn.api.GrpcProviders;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.Consistency;
import io.cairn.v1.DescribeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.KvGrpc;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A node that runs as a child process on this machine, and can be started, paused, stopped and
 * killed. Each start is a new process with the same data and addresses. Any thread may query or end
 * the node, but only one at a time may wait for its output.
 */
public final class LocalNode implements AutoCloseable {
  private static final Pattern CLIENT_ADDRESS = Pattern.compile("clients (\\S+:\\d+)");
  private static final int STOP_SECONDS = 120;
  private static final Duration START_LIMIT = Duration.ofSeconds(60);

  private final Program program;
  private final Map<String, String> settings;
  private final Path logFile;

  // Guarded by this
  private @Nullable Run run;
  private @Nullable ManagedChannel channel;
  private boolean closed;
  private boolean paused;

  /**
   * While the node is paused: a shell that resumes the node if this JVM dies. A paused node could
   * not notice that its parent is gone, and would never end.
   */
  private @Nullable Process guard;

  /** One process of the node, and the lines that were read from its standard output. */
  private record Run(Process process, List<String> printed) {}

  /**
   * Creates a node without starting it.
   *
   * @param settings names and values as in the configuration file, with at least {@code listen}
   * @param logFile all processes append their log to it
   */
  public LocalNode(Program program, Map<String, String> settings, Path logFile) {
    this.program = program;
    this.settings = new LinkedHashMap<>(settings);
    this.logFile = logFile;
  }

  public int id() {
    return Integer.parseInt(settings.getOrDefault("node-id", "1"));
  }

  /** The configured address for clients. */
  public String address() {
    return Objects.requireNonNull(settings.get("listen"));
  }

  Map<String, String> settings() {
    return settings;
  }

  /** Starts the node, or resumes it. Returns its address for clients when it accepts calls. */
  public String start() {
    launch();
    return awaitAddress();
  }

  /** Starts the node or resumes it, unless it runs. Returns at once. */
  public synchronized void launch() {
    if (closed) {
      throw new IllegalStateException("Cairn node " + id() + " is closed.");
    }
    resume();
    if (!isRunning()) {
      ProcessBuilder command = program.command();
      List<String> words = new ArrayList<>(command.command());
      settings.forEach((name, value) -> words.add("--" + name + "=" + value));
      command.command(words).redirectError(ProcessBuilder.Redirect.appendTo(logFile.toFile()));
      run = new Run(spawn(command), new ArrayList<>());
    }
  }

  /** Waits until the node accepts calls, and returns the address that it has printed. */
  public String awaitAddress() {
    for (int index = 0; ; index++) {
      Matcher address = CLIENT_ADDRESS.matcher(awaitLine(index));
      if (address.find()) {
        return address.group(1);
      }
    }
  }

  /**
   * Returns a line of the node's standard output, counted from 0.
   *
   * @throws NotStartedException if the node ends first
   */
  public String awaitLine(int index) {
    Run current = run();
    try {
      while (current.printed().size() <= index) {
        String line = current.process().inputReader().readLine();
        if (line == null) {
          throw new IOException("its output has ended");
        }
        current.printed().add(line);
      }
      return current.printed().get(index);
    } catch (IOException ended) {
      throw new NotStartedException(this, ended);
    }
  }

  /** Waits until this very node answers a STRONG read of the key, so it leads the key's shard. */
  public void awaitServing(ByteString key) {
    ExistsRequest read =
        ExistsRequest.newBuilder()
            .setKey(key)
            .setConsistency(Consistency.CONSISTENCY_STRONG)
            .build();
    Function<ManagedChannel, Object> question =
        to -> KvGrpc.newBlockingStub(to).withDeadlineAfter(2, TimeUnit.SECONDS).exists(read);
    if (!Waits.until(START_LIMIT, 100, () -> askOrNull(question) != null || !isRunning())) {
      throw new NotInTimeException("the node does not serve in time:\n" + log());
    }
    if (!isRunning()) {
      throw new NotStartedException(this, null);
    }
  }

  /** Returns the metadata that this node knows; null if it does not answer. */
  public @Nullable DescribeResponse describeOrNull() {
    return askOrNull(to ->
        ClusterGrpc.newBlockingStub(to)
            .withDeadlineAfter(1, TimeUnit.SECONDS)
            .describe(DescribeRequest.getDefaultInstance()));
  }

  /** True if the node passes its health check. */
  public boolean isReady() {
    HealthCheckResponse health =
        askOrNull(to ->
            HealthGrpc.newBlockingStub(to)
                .withDeadlineAfter(5, TimeUnit.SECONDS)
                .check(HealthCheckRequest.getDefaultInstance()));
    return health != null && health.getStatus() == HealthCheckResponse.ServingStatus.SERVING;
  }

  private <T> @Nullable T askOrNull(Function<ManagedChannel, T> question) {
    ManagedChannel to;
    synchronized (this) {
      if (!isRunning()) {
        return null;
      }
      to = channel();
    }
    try {
      return question.apply(to);
    } catch (StatusRuntimeException noAnswer) {
      Status.Code code = noAnswer.getStatus().getCode();
      if (code == Status.Code.UNAUTHENTICATED || code == Status.Code.PERMISSION_DENIED) {
        throw noAnswer; // waiting does not help
      }
      to.resetConnectBackoff();
      return null;
    }
  }

  /** A connection that ends with the process. The node passes none of its calls on to others. */
  public synchronized ManagedChannel channel() {
    if (run == null) {
      throw doesNotRun();
    }
    if (channel == null) {
      GrpcProviders.complete();
      channel =
          NettyChannelBuilder.forTarget("dns:///" + address())
              .usePlaintext()
              .directExecutor()
              .intercept(MetadataUtils.newAttachHeadersInterceptor(Forwarding.headers(false)))
              .build();
    }
    return channel;
  }

  /** True if its process runs and is not paused. */
  public synchronized boolean isRunning() {
    return run != null && handle().isAlive() && !paused;
  }

  /** True from a start until {@link #kill} or {@link #stop}, even if the process has ended. */
  public synchronized boolean isStarted() {
    return run != null;
  }

  public synchronized boolean hasEndedByItself() {
    return run != null && !handle().isAlive();
  }

  public ProcessHandle handle() {
    return run().process().toHandle();
  }

  /** Returns the log of all its processes; empty before the first start. */
  public String log() {
    try {
      return Files.exists(logFile)
          ? new String(Files.readAllBytes(logFile), StandardCharsets.UTF_8)
          : "";
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Makes the process hang. Its connections stay open. */
  public synchronized void pause() {
    if (!isRunning()) {
      throw doesNotRun();
    }
    if (WindowsProcesses.isWindows()) {
      WindowsProcesses.endWithThisProcess(handle());
      WindowsProcesses.suspend(handle());
    } else {
      String pid = Long.toString(handle().pid());
      guard = spawn(new ProcessBuilder("sh", "-c", "read -r end; kill -CONT $0", pid));
      signal("STOP");
    }
    paused = true;
  }

  /** Resumes the process if it is paused. */
  public synchronized void resume() {
    if (!paused) {
      return;
    }
    if (WindowsProcesses.isWindows()) {
      WindowsProcesses.resume(handle());
    } else {
      signal("CONT");
    }
    endPause();
  }

  private void endPause() {
    paused = false;
    if (guard != null) {
      guard.destroyForcibly();
      guard = null;
    }
  }

  /**
   * Sends a signal such as HUP; not on Windows. It uses the shell's built-in {@code kill}, because
   * small container images have no other.
   */
  public void signal(String name) {
    Process kill =
        spawn(new ProcessBuilder("sh", "-c", "kill -s $0 $1", name, Long.toString(handle().pid())));
    if (kill.onExit().join().exitValue() != 0) {
      throw new IllegalStateException("kill -s " + name + " ended with " + kill.exitValue());
    }
  }

  /** Returns false if the process still runs after that time. */
  public boolean awaitEnd(int seconds) {
    return run()
        .process()
        .onExit()
        .thenApply(ended -> true)
        .completeOnTimeout(false, seconds, TimeUnit.SECONDS)
        .join();
  }

  /**
   * Stops the node gracefully, and returns its exit code. On Windows this works only for a node
   * that was started with {@link Program#java}.
   */
  public int stop() {
    Process process = run().process();
    if (process.supportsNormalTermination()) {
      // Process.destroy would also close the input, which tells NodeMain that its parent died.
      process.toHandle().destroy();
    } else {
      askToStop(process);
    }
    if (!awaitEnd(STOP_SECONDS)) {
      throw new IllegalStateException("The node did not stop within " + STOP_SECONDS + " s.");
    }
    kill();
    return process.exitValue();
  }

  private static void askToStop(Process process) {
    try {
      process.getOutputStream().write('\n');
      process.getOutputStream().flush();
    } catch (IOException ended) {
      // It has stopped already.
    }
  }

  /** Kills the process with SIGKILL, if there is one. Returns when it is gone. */
  public synchronized void kill() {
    if (run != null) {
      if (WindowsProcesses.isWindows()) {
        WindowsProcesses.killChildren(handle()); // cairn.cmd stays as the parent of Java
      }
      run.process().destroyForcibly().onExit().join();
      run = null;
    }
    if (channel != null) {
      channel.shutdown(); // answers that the node has sent still arrive
      channel = null;
    }
    endPause();
  }

  /** Kills the node, and prevents further starts. */
  @Override
  public synchronized void close() {
    closed = true;
    kill();
  }

  private synchronized Run run() {
    if (run == null) {
      throw doesNotRun();
    }
    return run;
  }

  private IllegalStateException doesNotRun() {
    return new IllegalStateException("Cairn node " + id() + " does not run.");
  }

  private static Process spawn(ProcessBuilder command) {
    try {
      return command.start();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Thrown if a node ends before it accepts calls. The message contains its log. */
  public static final class NotStartedException extends IllegalStateException {
    private static final long serialVersionUID = 1L;
    private final int nodeId;

    private NotStartedException(LocalNode node, @Nullable Throwable cause) {
      super("Cairn node " + node.id() + " did not start:\n" + node.log(), cause);
      nodeId = node.id();
    }

    public int nodeId() {
      return nodeId;
    }
  }
}
