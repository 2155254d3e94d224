package io.cairn.reliability;

import io.cairn.api.Forwarding;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.NodeProcess;
import io.cairn.v1.Consistency;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.KvGrpc;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** A node that runs as {@code cairn start} in its own process, and a connection to it. */
final class RunningNode implements AutoCloseable {
  private static final String LOOPBACK = "127.0.0.1";
  private static final int START_LIMIT_SECONDS = 60;

  private final NodeProcess process;
  private final Path log;
  private final ManagedChannel channel;

  /**
   * Starts a node; does not wait until it serves.
   *
   * @param cairn the command, optionally after a wrapper such as {@code ip netns exec}
   * @param environment added to the environment of this process
   */
  RunningNode(
      List<String> cairn,
      Path data,
      Path log,
      Map<String, String> environment,
      String host,
      int port) {
    ProcessBuilder command = new ProcessBuilder(new ArrayList<>(cairn));
    command.command().add("start");
    command.environment().putAll(environment);
    Map<String, String> settings =
        Map.of("data-dir", data.toString(), "listen", host + ":" + port, "metrics-listen", "off");
    process = new NodeProcess(command, settings, log);
    this.log = log;
    channel =
        NettyChannelBuilder.forAddress(host, port)
            .usePlaintext()
            .directExecutor()
            // The checks ask what this very node has.
            .intercept(MetadataUtils.newAttachHeadersInterceptor(Forwarding.headers(false)))
            .build();
  }

  /** Starts a node on a port of the loopback address. */
  static RunningNode start(
      Path cairn, Path data, Path log, Map<String, String> environment, int port) {
    return new RunningNode(List.of(cairn.toString()), data, log, environment, LOOPBACK, port);
  }

  static RunningNode start(Path cairn, Path data, Path log, Map<String, String> environment) {
    return start(cairn, data, log, environment, freePort());
  }

  static int freePort() {
    return LocalNodes.freePorts(1).get(0);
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
        if (!process.handle().isAlive()) {
          throw new IOException("the node has ended:\n" + NodeProcess.read(log));
        }
        if (System.nanoTime() - deadline > 0) {
          throw new IOException("the node does not serve in time:\n" + NodeProcess.read(log), e);
        }
        channel.resetConnectBackoff();
        pauseMillis(100);
      }
    }
  }

  ManagedChannel channel() {
    return channel;
  }

  NodeProcess process() {
    return process;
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
    process.close();
  }
}
