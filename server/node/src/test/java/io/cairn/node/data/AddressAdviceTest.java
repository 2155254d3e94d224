package io.cairn.node.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfigLoader;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Opens no socket and looks up no name. */
class AddressAdviceTest {
  private static final String ELSEWHERE = "203.0.113.7";

  /** Like a name, it shows only when it is resolved that it means loopback. */
  private static final String DISGUISED = "[::ffff:7f00:101]";

  @Test
  void anAddressOfAnotherMachineIsNotMistakenForATakenPort() {
    assertThat(AddressAdvice.cure("listen", new Address(ELSEWHERE, 7400), "taken"))
        .contains("not an address of this machine", "NAT", "listen to 0.0.0.0:7400");
    for (String own : List.of("127.0.1.1", "0.0.0.0")) {
      assertThat(AddressAdvice.cure("listen", new Address(own, 7400), "taken")).isEqualTo("taken");
    }
  }

  @Test
  void loopbackIsAWarningOnlyIfAMemberIsRemote() {
    assertThat(warnings(ELSEWHERE))
        .singleElement()
        .asString()
        .contains("127.0.1.1", "/etc/hosts", "peer-listen");
    assertThat(warnings(DISGUISED)).isEmpty();
  }

  private static List<String> warnings(String others) {
    String members =
        "1=" + DISGUISED + ":7401/7402,2=" + others + ":7411/7412,3=" + others + ":7421/7422";
    Map<String, String> flags =
        Map.of(
            "node-id",
            "1",
            "insecure",
            "true",
            "listen",
            "0.0.0.0:7400",
            "cluster.name",
            "test",
            "cluster.members",
            members);
    return AddressAdvice.warnings(NodeConfigLoader.load(flags, Map.of(), null).config());
  }
}
