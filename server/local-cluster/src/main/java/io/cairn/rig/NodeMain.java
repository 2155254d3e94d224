package io.cairn.rig;

import io.cairn.node.CairnNode;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.config.NodeConfigLoader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Runs the node of {@link Program#java}. It ends with the process that started it. */
final class NodeMain {
  private NodeMain() {}

  /**
   * Runs a node until SIGTERM, or until a byte arrives on stdin: Windows has no such signal.
   *
   * @param args the folder to delete if the parent process is gone, then settings as --name=value
   */
  public static void main(String[] args) throws InterruptedException {
    PrintStream out = System.out;
    System.setOut(System.err); // for what libraries print
    endWithParent(Path.of(args[0]));
    Map<String, String> settings = new HashMap<>();
    for (int i = 1; i < args.length; i++) {
      int equals = args[i].indexOf('=');
      settings.put(args[i].substring(2, equals), args[i].substring(equals + 1));
    }
    try {
      NodeConfig config = NodeConfigLoader.load(settings, Map.of(), null).config();
      CairnNode node = CairnNode.start(config);
      Runtime.getRuntime().addShutdownHook(new Thread(node::close));
      node.firstLines().forEach(out::println);
      out.flush();
      node.awaitTermination();
    } catch (RuntimeException | Error refused) {
      System.err.println(refused.getMessage());
    }
    Runtime.getRuntime().halt(1);
  }

  /** Ends this process when stdin closes. That pipe closes even if the parent is killed. */
  private static void endWithParent(Path folder) {
    Thread thread =
        new Thread(
            () -> {
              try {
                while (System.in.read() >= 0) {
                  new Thread(() -> System.exit(0), "cairn-stop").start();
                }
              } catch (IOException closed) {
                // also means that the parent is gone
              }
              LocalNodes.delete(folder);
              Runtime.getRuntime().halt(1);
            },
            "cairn-parent");
    thread.setDaemon(true);
    thread.start();
  }
}
