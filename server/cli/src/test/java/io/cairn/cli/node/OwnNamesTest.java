package io.cairn.cli.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.cli.Main;
import io.cairn.replication.core.TestJvm;
import io.cairn.replication.core.TestPorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("cluster")
@Tag("drawn")
class OwnNamesTest {

  @Test
  void aMemberWaitsUntilItsNameResolves(@TempDir Path folder) throws Exception {
    Path hosts = Files.writeString(folder.resolve("hosts"), "127.0.0.1 localhost\n");
    Path log = folder.resolve("log");
    List<Integer> ports = TestPorts.take(2);
    Process node =
        TestJvm.command(
                List.of(
                    "-XX:TieredStopAtLevel=1",
                    "--add-opens=java.base/java.lang.reflect=ALL-UNNAMED",
                    "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
                    "-Djava.io.tmpdir=" + folder,
                    "-Djdk.net.hosts.file=" + hosts),
                Main.class,
                "start",
                "--data-dir=" + folder.resolve("data"),
                "--listen=late.test:0",
                "--metrics-listen=off",
                "--insecure=true",
                "--node-id=1",
                "--cluster.name=test",
                "--cluster.members=1=late.test:" + ports.get(0) + "/" + ports.get(1))
            .redirectOutput(log.toFile())
            .start();
    try {
      awaitLine(node, log, "knows no host late.test yet");
      Files.writeString(hosts, "127.0.0.1 late.test\n", StandardOpenOption.APPEND);
      awaitLine(node, log, "This node is the controller");
    } finally {
      node.destroyForcibly().waitFor();
    }
  }

  private static void awaitLine(Process node, Path log, String text) {
    await().until(() -> !node.isAlive() || Files.readString(log).contains(text));
    assertThat(log).content().contains(text);
  }
}
