package io.cairn.benchmarks;

import com.google.protobuf.ByteString;
import io.cairn.node.CairnNode;
import io.cairn.node.config.NodeConfigLoader;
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
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

  private final TemporaryDirectory directory;
  private final List<CairnNode> nodes = new ArrayList<>();
  private final List<ChildProcess> processes = new ArrayList<>();

  /** The settings of each process, to start it again. Index 0 is node 1. */
  private final List<Map<String, String>> settings = new ArrayList<>();

  private final List<Integer> clientPorts = new ArrayList<>();

  private LocalCluster(TemporaryDirectory directory) {
    this.directory = directory;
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
    LocalCluster cluster = new LocalCluster(new TemporaryDirectory());
    try {
      List<Integer> ports = freePorts(3 * size);
      List<String> members = new ArrayList<>();
      for (int i = 0; i < size; i++) {
        members.add((i + 1) + "=127.0.0.1:" + ports.get(2 * i) + "/" + ports.get(2 * i + 1));
      }
      for (int nodeId = 1; nodeId <= size; nodeId++) {
        int clientPort = ports.get(2 * size + nodeId - 1);
        Map<String, String> settings = settings(cluster.directory, nodeId, clientPort);
        settings.putAll(more);
        if (size > 1) {
          settings.put("cluster.name", "benchmark");
          settings.put("cluster.members", String.join(",", members));
        }
        if (inProcesses) {
          cluster.settings.add(settings);
          cluster.startProcess(settings);
        } else {
          CairnNode node = start(settings);
          cluster.nodes.add(node);
          cluster.clientPorts.add(node.ports().client());
        }
      }
      cluster.leaderPort();
      return cluster;
    } catch (IOException | RuntimeException failed) {
      cluster.close();
      throw failed;
    }
  }

  private static Map<String, String> settings(
      TemporaryDirectory directory, int nodeId, int clientPort) {
    Map<String, String> settings = new HashMap<>();
    settings.put("data-dir", directory.resolve("node-" + nodeId).toString());
    settings.put("node-id", Integer.toString(nodeId));
    settings.put("listen", "127.0.0.1:" + clientPort);
    settings.put("metrics-listen", "off");
    return settings;
  }

  private static CairnNode start(Map<String, String> settings) {
    return CairnNode.start(NodeConfigLoader.load(settings, Map.of(), null).config());
  }

  /** Finds free ports. Keeps all open until the end, so that the OS cannot choose one twice. */
  private static List<Integer> freePorts(int count) throws IOException {
    List<ServerSocket> sockets = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
    }
    List<Integer> ports = sockets.stream().map(ServerSocket::getLocalPort).toList();
    for (ServerSocket socket : sockets) {
      socket.close();
    }
    return ports;
  }

  private void startProcess(Map<String, String> settings) {
    ChildProcess process = newProcess(settings);
    processes.add(process);
    clientPorts.add(process.port());
  }

  private static ChildProcess newProcess(Map<String, String> settings) {
    try {
      return ChildProcess.start(
          LocalCluster.class,
          settings.entrySet().stream()
              .map(setting -> setting.getKey() + "=" + setting.getValue())
              .toList());
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** The processes of the nodes, if they have their own. */
  List<ProcessHandle> processes() {
    return processes.stream().map(ChildProcess::handle).toList();
  }

  /** The addresses at which clients call the nodes, separated by commas. */
  String endpoints() {
    return clientPorts.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
  }

  /** Ends the process that leads the first shard, as {@code kill -9} does. */
  void killLeader() {
    processes.get(clientPorts.indexOf(leaderPort())).kill();
  }

  /** Ends all processes as {@code kill -9} does, and restarts them all at once on their data. */
  void killAndStartAgain() {
    processes.forEach(ChildProcess::kill);
    processes.clear();
    processes.addAll(settings.parallelStream().map(LocalCluster::newProcess).toList());
  }

  int size() {
    return clientPorts.size();
  }

  /**
   * Starts another node in a process of its own. It joins by itself.
   *
   * @return its id
   */
  int add() throws IOException {
    int nodeId = size() + 1;
    List<Integer> ports = freePorts(2);
    Map<String, String> added = new HashMap<>(settings.get(0));
    added.putAll(settings(directory, nodeId, ports.get(0)));
    added.put("peer-listen", "127.0.0.1:" + ports.get(1));
    settings.add(added);
    startProcess(added);
    return nodeId;
  }

  /** Stops a node as an operator does, and starts it again. */
  void restart(int nodeId) {
    ChildProcess old = processes.get(nodeId - 1);
    old.end();
    old.close();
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
    for (int port : clientPorts) {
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
      int port = clientPorts.get(i % clientPorts.size());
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

  /** Runs one node in its own process, until its input ends. */
  public static void main(String[] args) throws IOException {
    Map<String, String> settings = new HashMap<>();
    for (String arg : args) {
      int equals = arg.indexOf('=');
      settings.put(arg.substring(0, equals), arg.substring(equals + 1));
    }
    try (CairnNode node = start(settings)) {
      ChildProcess.serve(node.ports().client());
    }
  }

  /** Waits until all nodes are in sync. Returns the client port of the first shard's leader. */
  public int leaderPort() {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", clientPorts.get(0)).usePlaintext().build();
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
                      shard ->
                          shard.getLeader() > 0
                              && shard.getInSyncReplicasCount() == clientPorts.size());
          if (cluster.getShardsCount() > 0 && inSync) {
            int port = clientPorts.get(cluster.getShards(0).getLeader() - 1);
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
    processes.forEach(ChildProcess::end);
    processes.forEach(ChildProcess::close);
    directory.close();
  }
}
