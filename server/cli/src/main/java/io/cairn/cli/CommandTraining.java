package io.cairn.cli;

import io.cairn.cli.demo.DemoNodes;
import io.cairn.cli.shell.Shell;
import io.cairn.rig.LocalCluster;
import io.cairn.rig.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The training run of the commands' AOT cache. A JVM loads all classes of its cache at the start,
 * so the node runs in another process, and its classes stay out.
 */
final class CommandTraining {
  private static final long POLL_MILLIS = 50;

  private CommandTraining() {}

  /**
   * Runs the commands that are clients of a node.
   *
   * @param args the JVM options of the node, and last a folder for its data
   */
  public static void main(String[] args) throws IOException {
    TrainingShell.haltOnFailure();
    Main.prepareCommand().run();
    var _ = Shell.ofProcess();
    List<String> nodeOptions = new ArrayList<>(List.of(args));
    Path folder = Path.of(nodeOptions.removeLast()).resolve("node");
    nodeOptions.add("-XX:TieredStopAtLevel=1");
    try (LocalCluster node =
        new LocalCluster(Program.java(nodeOptions, folder), folder, POLL_MILLIS)) {
      node.start("training", 1, DemoNodes.SMALL);
      TrainingShell shell = new TrainingShell(node.endpoints());
      shell.run("version");
      shell.run("get --help");
      shell.runShortCommands();
      shell.runBulkCommands(folder);
    }
    System.exit(0);
  }
}
