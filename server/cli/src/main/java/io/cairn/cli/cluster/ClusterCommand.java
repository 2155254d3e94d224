package io.cairn.cli.cluster;

import io.cairn.cli.shell.BaseCommand;
import picocli.CommandLine.Command;

/** {@code cairn cluster}: the group of its subcommands. */
@Command(
    name = "cluster",
    description = {
      "Manage a cluster: its nodes, the replicas of each shard, and their leaders.",
      "NODE is the node-id of a node. SHARD is the number of a shard, from 0."
    },
    subcommands = {
      ClusterStatusCommand.class,
      ClusterVerifyCommand.class,
      ClusterAddCommand.class,
      ClusterRemoveCommand.class,
      ClusterReplaceCommand.class,
      ClusterCancelAddCommand.class,
      ClusterTransferCommand.class,
      ClusterDrainCommand.class,
      ClusterBalanceCommand.class,
      ClusterSplitCommand.class,
      ClusterSetCommand.class,
      ClusterUpgradeCommand.class,
      ClusterForgetCommand.class,
      ClusterForceLeaderCommand.class
    },
    footer = {
      "  cairn cluster status                health, leaders and replication lag",
      "  cairn cluster add 4                 node 4, which already runs, copies every shard",
      "  cairn cluster replace 3 4           node 4 replaces node 3",
      "  cairn cluster drain 4               move everything off node 4, to decommission it"
    })
public final class ClusterCommand extends BaseCommand {}
