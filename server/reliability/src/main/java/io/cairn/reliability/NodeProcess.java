package io.cairn.reliability;

import io.cairn.v1.Consistency;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.KvGrpc;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** A node that runs as {@code cairn start} in its own process, and a connection to it. */
final class NodeProcess implements AutoCloseable {
  private static final String LOOPBACK = "127.0.0.1";
  private static final int START_LIMIT_SECONDS = 60;

  private final Process process;
  private final Path log;
  private final ManagedChannel channel;

  private NodeProcess(Process process, Path log, ManagedChannel channel) {
    this.process = process;
    this.log = log;
    this.channel = channel;
  }

  /** Starts a node on any port; does not wait until it serves. */
  static NodeProcess start(
      Path cairn, Path dataDirectory, Path log, Map<String, String> environment)
      throws IOException {
    return start(cairn, dataDirectory, log, environment, freePort());
  }

  /**
   * Starts a node; does not wait until it serves.
   *
   * @param log the file to which the node's output is appended
   * @param environment added to the environment of this process
   */
  static NodeProcess start(
      Path cairn, Path dataDirectory, Path log, Map<String, String> environment, int port)
      throws IOException {
    return start(List.of(cairn.toString()), dataDirectory, log, environment, LOOPBACK, port);
  }

  /**
   * Starts a node at any address of this computer.
   *
   * @param cairn the command, optionally after a wrapper such as {@code ip netns exec}
   */
  static NodeProcess start(
      List<String> cairn,
      Path dataDirectory,
      Path log,
      Map<String, String> environment,
      String host,
      int port)
      throws IOException {
    List<String> command = new ArrayList<>(cairn);
    command.addAll(
        List.of(
            "start",
            "--data-dir",
            dataDirectory.toString(),
            "--listen",
            host + ":" + port,
            "--metrics-listen",
            "off"));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().putAll(environment);
    builder.redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()));
    builder.redirectErrorStream(true);
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    Process process = builder.start();
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(host, port).usePlaintext().directExecutor().build();
    return new NodeProcess(process, log, channel);
  }

  /**
   * Returns a free port below the range that Linux uses for outgoing connections. From that range,
   * a client that keeps trying a port without a listener can end up connected to itself. The node
   * could then no longer use the port.
   */
  static int freePort() throws IOException {
    while (true) {
      int port = ThreadLocalRandom.current().nextInt(16_384, 32_768);
      try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        return socket.getLocalPort();
      } catch (BindException e) {
        // the port is in use; try another one
      }
    }
  }

  /** Waits until the node answers a STRONG read. */
  void awaitServing() throws IOException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(START_LIMIT_SECONDS);
    KvGrpc.KvBlockingStub stub = KvGrpc.newBlockingStub(channel);
    ExistsRequest request =
        ExistsRequest.newBuilder()
            .setKey(Content.key(0))
            .setConsistency(Consistency.CONSISTENCY_STRONG)
            .build();
    while (true) {
      try {
        stub.withDeadlineAfter(2, TimeUnit.SECONDS).exists(request);
        return;
      } catch (StatusRuntimeException e) {
        if (!process.isAlive()) {
          throw new IOException(
              "the node ended with " + process.exitValue() + ":\n" + Files.readString(log));
        }
        if (System.nanoTime() > deadline) {
          throw new IOException(
              "the node did not serve within "
                  + START_LIMIT_SECONDS
                  + " s:\n"
                  + Files.readString(log),
              e);
        }
        channel.resetConnectBackoff();
        pauseMillis(100);
      }
    }
  }

  ManagedChannel channel() {
    return channel;
  }

  long pid() {
    return process.pid();
  }

  /** Waits for the process to end by itself. */
  boolean awaitEnd(int seconds) throws InterruptedException {
    return process.waitFor(seconds, TimeUnit.SECONDS);
  }

  /** kill -9; returns when the process is gone. */
  void killMinusNine() {
    process.destroyForcibly();
    process.onExit().join();
  }

  /** Asks the process to stop and waits for it. */
  void stop() throws InterruptedException {
    process.destroy();
    if (!process.waitFor(60, TimeUnit.SECONDS)) {
      throw new IllegalStateException("the node did not stop within 60 s");
    }
  }

  /** Sleeps. The time under load before a fault is part of the experiment. */
  static void pauseMillis(long millis) {
    try {
      TimeUnit.MILLISECONDS.sleep(millis);
    } catch (InterruptedException e) {
      throw new IllegalStateException("interrupted", e);
    }
  }

  @Override
  public void close() {
    channel.shutdownNow();
    killMinusNine();
  }
}
