package io.cairn.reliability.faults;

import com.google.protobuf.ByteString;
import io.cairn.reliability.bed.Keys;
import io.cairn.reliability.bed.Member;
import io.cairn.reliability.bed.Roles;
import io.cairn.reliability.load.Registers;
import io.cairn.v1.AddReplicas;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DrainNode;
import io.cairn.v1.RemoveNode;
import io.cairn.v1.SetSetting;
import io.cairn.v1.SplitShard;
import io.cairn.v1.TransferLeadership;
import io.grpc.Status;
import java.io.IOException;

/** Changes that an operator may make at any time. They harm no node, so no call may fail. */
final class OperatorFaults {
  private static final int MAX_SHARDS = 24;

  private OperatorFaults() {}

  /** Asks for another leader of the key's shard. The cluster may refuse it at that moment. */
  static void transfer(Site site, Trial trial, String key) {
    int shard = site.roles().shard(key).getShard();
    ask(
        site,
        trial,
        "another leader of shard " + shard,
        ChangeRequest.newBuilder().setTransfer(TransferLeadership.newBuilder().addShards(shard)));
  }

  private static void ask(Site site, Trial trial, String what, ChangeRequest.Builder change) {
    Status status = site.roles().change(change);
    trial.tell(status.isOk() ? what : what + " is refused: " + status.getDescription());
  }

  /** Transfers the leadership of single shards, and then of all at once. */
  static void transferSome(Site site, Trial trial) {
    for (int i = 0; i < 3; i++) {
      transfer(site, trial, trial.anyOf(site.homes()));
      trial.pause(100, 1_000);
    }
    ask(
        site,
        trial,
        "other leaders of all shards",
        ChangeRequest.newBuilder().setTransfer(TransferLeadership.newBuilder()));
  }

  /** Changes the read lease, or turns it off. */
  static void changeLease(Site site, Trial trial) {
    String lease = 200 * trial.random().nextInt(4) + "ms";
    ask(
        site,
        trial,
        "a read lease of " + lease,
        ChangeRequest.newBuilder()
            .setSetSetting(SetSetting.newBuilder().setName("read-lease").setValue(lease)));
  }

  /** Splits a shard at one of the keys under test, unless there are enough shards already. */
  static void split(Site site, Trial trial) {
    if (site.roles().newest().getShardsCount() < MAX_SHARDS) {
      String at = Registers.anyPlace(site.homes().size(), trial.random());
      trial.tell("a shard is divided at " + at);
      var _ = site.roles().change(splitAt(at));
      if (trial.random().nextBoolean()) {
        transfer(site, trial, at);
      }
      awaitSplit(site, at);
    }
  }

  static ChangeRequest.Builder splitAt(String key) {
    return ChangeRequest.newBuilder()
        .setSplitShard(SplitShard.newBuilder().setAt(ByteString.copyFromUtf8(key)));
  }

  /** Asks for a split until a shard begins at this key. */
  static void awaitSplit(Site site, String key) {
    site.cluster()
        .await(
            "a shard from " + key,
            60,
            () ->
                site.roles().hasShardAt(key)
                    || (site.roles().change(splitAt(key)).isOk() && site.roles().hasShardAt(key)));
  }

  /** Splits off a shard with the cold keys, and waits until the cluster merges it again. */
  static void merge(Site site, Trial trial) {
    trial.tell("an unused shard is made, and merged");
    awaitSplit(site, Keys.COLD);
    site.roles().set("merge-after", "500ms");
    if (trial.random().nextBoolean()) {
      trial.pause(0, 3_000);
      transfer(site, trial, trial.anyOf(site.homes()));
    }
    site.cluster()
        .await("the end of the unused shard", 90, () -> !site.roles().hasShardAt(Keys.COLD));
    site.roles().set("merge-after", "0");
  }

  /**
   * Adds a node, waits until it holds all shards, and drains it. Sometimes kills a leader
   * meanwhile. The cluster moves replicas by itself at the same time.
   */
  static void addAndDrain(Site site, Trial trial) throws IOException {
    trial.awaitRecovery();
    Roles roles = site.roles();
    Member spare = site.cluster().spare();
    int id = spare.id();
    trial.tell("node " + id + " is added");
    spare.start();
    site.cluster()
        .await(
            "the new node",
            60,
            () ->
                roles.newest().getNodesList().stream()
                    .anyMatch(node -> node.getNodeId() == id && node.getAlive()));
    roles.insistOn(
        ChangeRequest.newBuilder().setAddReplicas(AddReplicas.newBuilder().setNodeId(id)));
    if (trial.random().nextBoolean()) {
      trial.pause(0, 500);
      Member victim = trial.anyOf(site.cluster().members());
      trial.begin("kill -9 of node " + victim.id(), victim.id());
      victim.kill();
      trial.pause(0, 4_000);
      victim.start();
    }
    site.cluster().await("the new node in sync", 90, () -> isInSync(roles, id, true));
    trial.pause(0, 2_000);
    roles.awaitWell();
    trial.tell("and drained");
    roles.insistOn(ChangeRequest.newBuilder().setDrainNode(DrainNode.newBuilder().setNodeId(id)));
    site.cluster().await("the new node without shards", 60, () -> isInSync(roles, id, false));
    spare.stop();
    roles.insistOn(ChangeRequest.newBuilder().setRemoveNode(RemoveNode.newBuilder().setNodeId(id)));
    spare.wipe();
    trial.requireNone("the new node", spare.takeComplaints());
  }

  private static boolean isInSync(Roles roles, int id, boolean inAll) {
    return roles.newest().getShardsList().stream()
        .allMatch(shard -> shard.getInSyncReplicasList().contains(id) == inAll);
  }
}
