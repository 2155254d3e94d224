package io.cairn.cli.cluster;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.DataOut;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.OutputForm;
import io.cairn.cli.shell.Table;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.v1.FollowerStatus;
import io.cairn.v1.Limits;
import io.cairn.v1.NodeHealth;
import io.cairn.v1.SecurityStatus;
import io.cairn.v1.ShardStatus;
import io.cairn.v1.StatusResponse;
import io.cairn.v1.TlsStatus;
import java.time.Instant;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code cairn status}. */
@Command(
    name = "status",
    description = {
      "Show the state of each node in --endpoints.",
      "Exit code 3 if a node does not respond, cannot serve reads and writes, or"
          + " reports a problem in its cluster."
    },
    footer = {
      "  cairn status",
      "  cairn status --endpoints a:7400,b:7400",
      "  cairn status -o json | jq .health",
      "  until cairn status > /dev/null 2>&1; do sleep 1; done      wait for a node"
    })
public final class StatusCommand extends ClientCommand {

  @Option(
      names = {"-o", "--output"},
      order = 80,
      paramLabel = "table|json",
      defaultValue = "table",
      description = "table (default), or json: the Status message of cairn.v1, one for each node.")
  OutputForm form;

  @Option(names = "--all", order = 1, description = "List every shard, also if there are many.")
  boolean all;

  /**
   * Asks each endpoint with its own client, because the given client uses only the first that
   * answers. The given client has already checked that all endpoints are well-formed.
   */
  @Override
  protected int run(CairnClient client) throws InvalidProtocolBufferException {
    int exitCode = ExitCode.OK;
    for (String endpoint : endpoints().split(",", -1)) {
      try (CairnClient one = connect(endpoint.trim())) {
        StatusResponse own = one.status();
        Diagnosis diagnosis = ClusterProblems.of(one.describe(), own);
        StatusResponse status =
            own.toBuilder().clearProblems().addAllProblems(diagnosis.sentences()).build();
        show(endpoint.trim(), status, diagnosis);
        if (status.getHealth() != NodeHealth.NODE_HEALTH_SERVING || status.getProblemsCount() > 0) {
          exitCode = ExitCode.UNHEALTHY;
        }
      } catch (CairnException e) {
        say("cairn: " + explain(e));
        exitCode = ExitCode.UNHEALTHY;
      }
    }
    return exitCode;
  }

  private void show(String endpoint, StatusResponse status, Diagnosis diagnosis)
      throws InvalidProtocolBufferException {
    DataOut out = shell().out();
    if (form == OutputForm.JSON) {
      out.println(JsonFormat.printer().alwaysPrintFieldsWithNoPresence().print(status));
      return;
    }
    out.println(
        "%s  %s, cairn %s, up %s"
            .formatted(
                endpoint,
                ClusterView.word(status.getHealth()),
                status.getVersion(),
                Units.millis(status.getUptimeMillis())));
    new StatusScreen(out, all).printProblems("  ", diagnosis);
    out.println("  data     " + status.getDataDirectory());
    out.println(
        "  disk     %s free of %s, %s; writes stop below %s"
            .formatted(
                Units.bytes(status.getDisk().getUsableBytes()),
                Units.bytes(status.getDisk().getTotalBytes()),
                status.getDisk().getFileSystem(),
                Units.bytes(status.getDisk().getReserveBytes())));
    Limits limits = status.getLimits();
    out.println(
        "  limits   key %s, value %s, message %s, in flight %s"
            .formatted(
                Units.bytes(limits.getMaxKeyBytes()),
                Units.bytes(limits.getMaxValueBytes()),
                Units.bytes(limits.getMaxMessageBytes()),
                Units.bytes(limits.getMaxInFlightBytes())));
    showSecurity(out, status.getSecurity());
    if (status.getBackups().hasLastCut()) {
      out.println("  backup   " + BackupLines.lastCut(status.getBackups().getLastCut()));
    }
    BackupLines.advice(status.getBackups()).forEach(advice -> out.println("  advice   " + advice));
    if (all || status.getShardsCount() <= StatusScreen.FEW_SHARDS) {
      showShards(out, status);
    } else {
      sumShards(out, status.getShardsList());
    }
  }

  private static void showSecurity(DataOut out, SecurityStatus security) {
    TlsStatus tls = security.getTls();
    if (security.hasTls()) {
      out.println(
          "  tls      %s, signed by %s, until %s"
              .formatted(
                  Fingerprints.name(tls.getSubject(), tls.getFingerprint()),
                  Fingerprints.name(tls.getIssuer(), tls.getIssuerFingerprint()),
                  Instant.ofEpochMilli(tls.getEndMillis())));
    }
    if (tls.getAuthoritiesCount() > 0) {
      out.println("  trusts   " + String.join("; ", Fingerprints.authorities(tls)));
    }
    security.getAdviceList().forEach(advice -> out.println("  advice   " + advice));
    if (!security.getAccessDigest().isEmpty()) {
      out.println("  access   file with SHA-256 " + security.getAccessDigest() + "...");
    }
  }

  private static void sumShards(DataOut out, List<ShardStatus> shards) {
    out.println(
        "  shards   %s, leads %s; about %s, logs %s, stores %s; --all lists them"
            .formatted(
                Units.count(shards.size()),
                Units.count(shards.stream().filter(one -> one.getRole().equals("LEADER")).count()),
                Units.count(shards.stream().mapToLong(ShardStatus::getEstimatedKeys).sum(), "key"),
                Units.bytes(shards.stream().mapToLong(ShardStatus::getLogBytes).sum()),
                Units.bytes(shards.stream().mapToLong(ShardStatus::getStoreBytes).sum())));
  }

  private static void showShards(DataOut out, StatusResponse status) {
    Table shards =
        new Table(
            "shard",
            "role",
            "leader",
            "in sync",
            "epoch",
            "log end",
            "committed",
            "applied",
            "flushed",
            "about keys",
            "log",
            "store");
    Table followers = new Table("follower", "of shard", "in sync", "connected", "behind this node");
    for (ShardStatus shard : status.getShardsList()) {
      shards.row(
          shard.getShard(),
          shard.getRole(),
          ClusterView.nodeOrDash(shard.getLeader()),
          ClusterView.list(shard.getInSyncReplicasList()),
          shard.getEpoch(),
          Units.count(shard.getLogEndOffset()),
          Units.count(shard.getHighWatermark()),
          Units.count(shard.getAppliedOffset()),
          Units.count(shard.getFlushedOffset()),
          Units.count(shard.getEstimatedKeys()),
          Units.bytes(shard.getLogBytes()),
          Units.bytes(shard.getStoreBytes()));
      for (FollowerStatus follower : shard.getFollowersList()) {
        new ClusterView.Follower(shard, follower).addTo(followers);
      }
    }
    shards.print(out);
    followers.print(out);
  }
}
