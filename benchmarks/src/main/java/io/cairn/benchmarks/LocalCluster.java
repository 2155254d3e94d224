package io.cairn.benchmarks;

import com.google.protobuf.ByteString;
import io.cairn.node.CairnNode;
import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfigLoader;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.NodeProcess;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.DescribeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.ShardStatus;
import io.cairn.v1.StatusRequest;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Nodes on this machine that hold the same shard, all in this process or each in its own. */
public final class LocalCluster implements AutoCloseable {
  private static final long START_SECONDS = 60;
  private static final int STOP_SECONDS = 60;
  private static final int ANSWER_SECONDS = 5;

  private final List<String> jvm = new ArrayList<>(JvmFlags.read());
  private final TemporaryDirectory directory = new TemporaryDirectory();
  private final List<CairnNode> nodes = new ArrayList<>();
  private final List<NodeProcess> processes = new ArrayList<>();

  /** The settings of each node. Index 0 is node 1. */
  private final List<Map<String, String>> settings = new ArrayList<>();

  private LocalCluster() throws IOException {
    jvm.addAll(List.of("-Xmx1g", "-XX:+UseParallelGC"));
  }

  public static LocalCluster start(int size, boolean inProcesses) throws IOException {
    return start(size, inProcesses, Map.of());
  }

  /**
   * Starts a cluster and waits until all nodes are in sync.
   *
   * @param more further settings of each node
   */
  static LocalCluster start(int size, boolean inProcesses, Map<String, String> more)
      throws IOException {
    LocalCluster cluster = new LocalCluster();
    try {
      cluster.settings.addAll(LocalNodes.cluster("benchmark", size, cluster.directory(), more));
      for (Map<String, String> own : cluster.settings) {
        if (inProcesses) {
          cluster.processes.add(cluster.newProcess(own));
        } else {
          cluster.nodes.add(CairnNode.start(NodeConfigLoader.load(own, Map.of(), null).config()));
        }
      }
      cluster.leaderPort();
      return cluster;
    } catch (RuntimeException failed) {
      cluster.close();
      throw failed;
    }
  }

  /** Starts a node in its own process, and waits until it accepts calls. */
  private NodeProcess newProcess(Map<String, String> own) {
    Path log = directory.resolve("node-" + own.get("node-id") + ".log");
    ProcessBuilder java = NodeProcess.java(jvm, directory());
    java.environment().putIfAbsent("MALLOC_ARENA_MAX", "2"); // as bin/cairn does
    NodeProcess process = new NodeProcess(java, own, log);
    process.awaitAddress();
    return process;
  }

  List<Integer> clientPorts() {
    return settings.stream()
        .map(own -> Address.parse(Objects.requireNonNull(own.get("listen"))).port())
        .toList();
  }

  /** The processes of the nodes, if they have their own. */
  List<ProcessHandle> processes() {
    return processes.stream().map(NodeProcess::handle).toList();
  }

  /** Returns the line with this beginning that the first process printed at its start. */
  String firstLine(String beginning) {
    for (int index = 0; ; index++) {
      String line = processes.get(0).awaitLine(index);
      if (line.startsWith(beginning)) {
        return line;
      }
    }
  }

  /** The addresses at which clients call the nodes, separated by commas. */
  String endpoints() {
    return clientPorts().stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
  }

  /** Ends a node's process as {@code kill -9} does. */
  void kill(int nodeId) {
    processes.get(nodeId - 1).close();
  }

  /** Ends all processes as {@code kill -9} does, and restarts them all at once on their data. */
  void killAndStartAgain() {
    processes.forEach(NodeProcess::close);
    processes.clear();
    processes.addAll(settings.parallelStream().map(this::newProcess).toList());
  }

  int size() {
    return settings.size();
  }

  /**
   * Starts another node in a process of its own. It joins by itself.
   *
   * @return its id
   */
  int add() {
    int nodeId = size() + 1;
    settings.add(LocalNodes.joining(settings.get(0), nodeId, directory()));
    processes.add(newProcess(settings.get(nodeId - 1)));
    return nodeId;
  }

  /** Stops a node as an operator does, and starts it again. */
  void restart(int nodeId) {
    processes.get(nodeId - 1).stop();
    startAgain(nodeId);
  }

  void startAgain(int nodeId) {
    processes.set(nodeId - 1, newProcess(settings.get(nodeId - 1)));
  }

  /** Requests a cluster change, and retries until a node accepts it. */
  void change(ChangeRequest request) {
    ask(nodes -> nodes.change(request));
  }

  DescribeResponse describe() {
    return ask(nodes -> nodes.describe(DescribeRequest.getDefaultInstance()));
  }

  /** Returns the shard statuses reported by the first node that answers. */
  List<ShardStatus> statuses() {
    return ask(nodes -> nodes.status(StatusRequest.getDefaultInstance())).getShardsList();
  }

  /** True if every node passes its health check, so that the next node may be restarted. */
  boolean isReady() {
    for (int port : clientPorts()) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
      try {
        HealthCheckResponse health =
            HealthGrpc.newBlockingStub(channel)
                .withDeadlineAfter(ANSWER_SECONDS, TimeUnit.SECONDS)
                .check(HealthCheckRequest.getDefaultInstance());
        if (health.getStatus() != HealthCheckResponse.ServingStatus.SERVING) {
          return false;
        }
      } catch (StatusRuntimeException notYet) {
        return false;
      } finally {
        channel.shutdownNow();
      }
    }
    return true;
  }

  /** Asks one node after the other until one answers, because any of them may be stopped. */
  private <T> T ask(Function<ClusterGrpc.ClusterBlockingStub, T> question) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(START_SECONDS);
    for (int i = 0; ; i++) {
      int port = clientPorts().get(i % size());
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
      try {
        return question.apply(
            ClusterGrpc.newBlockingStub(channel)
                .withDeadlineAfter(ANSWER_SECONDS, TimeUnit.SECONDS));
      } catch (StatusRuntimeException notThis) {
        if (System.nanoTime() - deadline > 0) {
          throw new IllegalStateException(
              "no node has answered for " + START_SECONDS + " s", notThis);
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
      } finally {
        channel.shutdownNow();
      }
    }
  }

  /** Holds the data of all nodes. */
  Path directory() {
    return directory.resolve("");
  }

  /** Waits until all nodes are in sync. Returns the client port of the first shard's leader. */
  public int leaderPort() {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", clientPorts().get(0)).usePlaintext().build();
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(START_SECONDS);
    try {
      while (System.nanoTime() - deadline < 0) {
        if (Thread.interrupted()) {
          throw new IllegalStateException("interrupted while the nodes were starting");
        }
        try {
          DescribeResponse cluster =
              ClusterGrpc.newBlockingStub(channel).describe(DescribeRequest.getDefaultInstance());
          boolean inSync =
              cluster.getShardsList().stream()
                  .allMatch(
                      shard -> shard.getLeader() > 0 && shard.getInSyncReplicasCount() == size());
          if (cluster.getShardsCount() > 0 && inSync) {
            int port = clientPorts().get(cluster.getShards(0).getLeader() - 1);
            if (cluster.getShardsCount() > 1 || serves(port)) {
              return port;
            }
          }
        } catch (StatusRuntimeException notYet) {
          // asks again until the deadline
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
      }
    } finally {
      channel.shutdownNow();
    }
    throw new IllegalStateException("the nodes were not in sync after " + START_SECONDS + " s");
  }

  /**
   * True if the node answers a get. A new leader answers only after it has applied the first record
   * of its epoch.
   */
  private static boolean serves(int port) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    try {
      KvGrpc.newBlockingStub(channel)
          .get(GetRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());
      return true;
    } catch (StatusRuntimeException notYet) {
      return false;
    } finally {
      channel.shutdownNow();
    }
  }

  /** Closes all nodes at the same time, because a leader waits until another node takes over. */
  private void closeNodes() {
    ExecutorService threads = Executors.newCachedThreadPool();
    nodes.forEach(node -> threads.execute(node::close));
    threads.shutdown();
    try {
      threads.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    closeNodes();
    processes.forEach(NodeProcess::close);
    directory.close();
  }
}
