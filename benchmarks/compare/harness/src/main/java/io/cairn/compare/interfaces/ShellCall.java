package io.cairn.compare.interfaces;

import io.cairn.compare.interfaces.Cluster.Product;
import io.cairn.timing.Turn;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * One get or put for each process, with {@code cairn} or {@code valkey-cli}.
 *
 * @param distribution that of another build; null for this one
 */
record ShellCall(Cluster cluster, boolean isGet, @Nullable Path distribution) implements Contender {
  @Override
  public String label() {
    return cluster.product() == Product.VALKEY
        ? "valkey-cli"
        : distribution == null ? "cairn" : "cairn of the other checkout";
  }

  @Override
  public Turn takeTurn(Stage stage, long millis) throws IOException, InterruptedException {
    String endpoint = stage.endpoints(cluster);
    boolean isValkey = cluster.product() == Product.VALKEY;
    Object tool = isValkey ? "valkey-cli" : stage.launcher(distribution);
    String script =
        isValkey ? "exec \"$1\" -e -u \"redis://$2\" " : "CAIRN_ENDPOINTS=$2 exec \"$1\" ";
    String put = script + (isValkey ? "set" : "put") + " greeting hello";
    stage.once(cluster + " is greeted", () -> Commands.expect("", put, tool, endpoint));
    long endNanos = System.nanoTime() + millis * 1_000_000;
    return Commands.time(
        stage.processes(cluster),
        () -> {
          long calls = 0;
          do {
            Commands.expect(
                isGet ? "hello" : "", isGet ? script + "get greeting" : put, tool, endpoint);
            calls++;
          } while (System.nanoTime() - endNanos < 0);
          return calls;
        });
  }
}
