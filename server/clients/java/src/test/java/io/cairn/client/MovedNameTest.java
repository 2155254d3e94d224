package io.cairn.client;

import static io.cairn.client.ClientFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.condition.OS.LINUX;

import io.cairn.api.FailureStatus;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.io.TempDir;

/** A node's name gets a new address. Needs a JVM of its own, which reads a file instead of DNS. */
@EnabledOnOs(value = LINUX, disabledReason = "needs several loopback addresses")
class MovedNameTest {
  private static final String NAME = "movednod";

  @Test
  void theClientFollowsWhetherTheOldAddressRefusesIsSilentOrHasAnotherNode(@TempDir Path folder)
      throws Exception {
    Path output = folder.resolve("output");
    Process program =
        new ProcessBuilder(
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-Djdk.net.hosts.file=" + folder.resolve("hosts"),
                "-Dsun.net.inetaddr.ttl=600", // the JVM's cache, and gRPC's, outlast the test
                "-Dnetworkaddress.cache.ttl=600",
                "-cp",
                System.getProperty("java.class.path"),
                MovedNameTest.class.getName())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(program.waitFor()).as(Files.readString(output)).isZero();
    } finally {
      program.destroyForcibly();
    }
  }

  public static void main(String[] args) {
    try {
      move();
      System.exit(0);
    } catch (Throwable failure) {
      failure.printStackTrace(System.out);
      System.exit(1);
    }
  }

  private static void move() throws Exception {
    FakeNode node = new FakeNode();
    Server first = serve(node, 2, 0);
    int port = first.getPort();
    CairnClient client =
        CairnClient.builder().endpoints(NAME + ":" + port).deadline(Duration.ofSeconds(40)).build();
    client.put(bytes("key"), bytes("first"));

    first.shutdownNow().awaitTermination();
    serve(node, 3, port);
    client.put(bytes("key"), bytes("second"));

    node.faults.addAll(Collections.nCopies(1000, node.silence()));
    FakeNode third = new FakeNode();
    serve(third, 4, port);
    client.put(bytes("key"), bytes("third"));
    assertThat(third.applied).isOne();

    // Another node of the cluster now has the old address, as happens to pods.
    FailureStatus askTheName = FakeCluster.hint(third.address, 1, 1);
    third.faults.addAll(Collections.nCopies(1000, FakeNode.refuse(askTheName)));
    FakeNode fourth = new FakeNode();
    serve(fourth, 5, port);
    client.put(bytes("key"), bytes("fourth"));
    assertThat(fourth.applied).isOne();
  }

  /** Serves at 127.0.0.x, and gives the name that address. */
  private static Server serve(FakeNode node, int x, int port) throws IOException {
    InetAddress address = InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) x});
    Server server = node.serve(NettyServerBuilder.forAddress(new InetSocketAddress(address, port)));
    node.address = NAME + ":" + server.getPort();
    // Unlike DNS, Java finds a name in this file only in the same spelling.
    List<String> spellings = List.of("");
    for (int i = 0; i < NAME.length(); i++) {
      char c = NAME.charAt(i);
      spellings =
          spellings.stream()
              .flatMap(it -> Stream.of(it + c, it + Character.toUpperCase(c)))
              .toList();
    }
    Path hosts = Path.of(System.getProperty("jdk.net.hosts.file"));
    Path next = hosts.resolveSibling("next");
    Files.writeString(next, address.getHostAddress() + " " + String.join(" ", spellings) + "\n");
    Files.move(next, hosts, StandardCopyOption.ATOMIC_MOVE);
    return server;
  }
}
