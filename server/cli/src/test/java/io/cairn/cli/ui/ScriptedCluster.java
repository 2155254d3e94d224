package io.cairn.cli.ui;

import io.cairn.api.Capability;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.DescribeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeHealth;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.ShardStatus;
import io.cairn.v1.StatusRequest;
import io.cairn.v1.StatusResponse;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Three nodes that only describe themselves, in the states that a test chooses. Node 1 leads. */
final class ScriptedCluster implements AutoCloseable {
  enum State {
    UP,
    DOWN,
    /** Has restarted, and has no metadata yet. */
    STARTING
  }

  private static final List<Integer> IDS = List.of(1, 2, 3);
  private static final int VERSION = 7;

  private final Map<Integer, Server> servers = new TreeMap<>();
  private volatile List<State> states = List.of(State.UP, State.UP, State.UP);

  ScriptedCluster() throws IOException {
    for (int id : IDS) {
      InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
      servers.put(
          id, NettyServerBuilder.forAddress(address).addService(new Node(id)).build().start());
    }
  }

  void set(State first, State second, State third) {
    states = List.of(first, second, third);
  }

  String endpoints() {
    return servers.values().stream().map(ScriptedCluster::address).collect(Collectors.joining(","));
  }

  private static String address(Server server) {
    return "127.0.0.1:" + server.getPort();
  }

  private final class Node extends ClusterGrpc.ClusterImplBase {
    private final int id;
    private final ResponseHeader header;

    Node(int id) {
      this.id = id;
      header = ResponseHeader.newBuilder().setClusterId("shop").setNodeId("" + id).build();
    }

    @Override
    public void describe(DescribeRequest request, StreamObserver<DescribeResponse> observer) {
      State state = states.get(id - 1);
      DescribeResponse.Builder cluster =
          DescribeResponse.newBuilder().addAllCapabilities(Capability.names()).setHeader(header);
      if (state == State.UP) {
        cluster.setVersion(VERSION).setController(1).addAllMetadataMembers(IDS);
        servers.forEach((nodeId, server) ->
            cluster
                .addNodesBuilder()
                .setNodeId(nodeId)
                .setAlive(true)
                .setClientAddress(address(server)));
        cluster.addShardsBuilder().setLeader(1).addAllReplicas(IDS).addAllInSyncReplicas(IDS);
      }
      answer(state, cluster.build(), observer);
    }

    @Override
    public void status(StatusRequest request, StreamObserver<StatusResponse> observer) {
      List<State> all = states;
      State state = all.get(id - 1);
      StatusResponse.Builder status =
          StatusResponse.newBuilder()
              .setHeader(header)
              .setHealth(NodeHealth.NODE_HEALTH_SERVING)
              .addAllConfiguredMembers(IDS);
      status.getNetworkBuilder().setMetadataVersion(state == State.UP ? VERSION : 0);
      if (state == State.UP) {
        ShardStatus.Builder shard =
            status.addShardsBuilder().setRole(id == 1 ? "LEADER" : "FOLLOWER").setEstimatedKeys(50);
        for (int follower : id == 1 ? List.of(2, 3) : List.<Integer>of()) {
          shard
              .addFollowersBuilder()
              .setNodeId(follower)
              .setConnected(all.get(follower - 1) == State.UP);
        }
      }
      answer(state, status.build(), observer);
    }

    private static <T> void answer(State state, T response, StreamObserver<T> observer) {
      if (state == State.DOWN) {
        observer.onError(Status.UNAVAILABLE.asException());
      } else {
        observer.onNext(response);
        observer.onCompleted();
      }
    }
  }

  @Override
  public void close() {
    servers.values().forEach(Server::shutdownNow);
  }
}
