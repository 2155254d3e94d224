package io.cairn.cli.cluster;

import io.cairn.cli.shell.DataOut;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.StatusResponse;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A cluster without nodes: a test fills in its metadata, and what each node answers. */
class DescribedCluster {
  final DescribeResponse.Builder agreed =
      DescribeResponse.newBuilder().setController(1).addAllMetadataMembers(List.of(1, 2, 3));
  final Map<Integer, StatusResponse.Builder> running = new TreeMap<>();
  final Map<Integer, String> silent = new TreeMap<>();

  ClusterView view() {
    Map<Integer, StatusResponse> statuses = new TreeMap<>();
    running.forEach((nodeId, status) -> statuses.put(nodeId, status.build()));
    return new ClusterView(agreed.build(), statuses, silent);
  }

  /** Returns what {@code cairn cluster status} prints. */
  String status(boolean all, Integer... named) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    new StatusScreen(new DataOut(out), all)
        .print(view(), ClusterProblems.of(view()), List.of(named));
    return out.toString(StandardCharsets.UTF_8);
  }
}
