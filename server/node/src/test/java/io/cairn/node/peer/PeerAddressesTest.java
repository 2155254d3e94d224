package io.cairn.node.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.inprocess.InProcessChannelBuilder;
import java.util.List;
import org.junit.jupiter.api.Test;

class PeerAddressesTest {

  @Test
  void anAddressThatIsRejectedDoesNotHideThoseAfterIt() {
    ManagedChannel unused = InProcessChannelBuilder.forName("unused").build().shutdownNow();
    PeerAddresses addresses =
        new PeerAddresses(
            2,
            List.of("first", "rejected", "last"),
            address -> {
              if (address.equals("rejected")) {
                throw new IllegalArgumentException("not an address");
              }
              return new PeerConnection(unused, () -> null);
            });

    assertThat(addresses.tryNext()).isFalse();
    assertThat(addresses.tryNext()).isFalse();
    assertThat(addresses.address()).isEqualTo("last");
    assertThat(addresses.tryNext()).isTrue();
    assertThat(addresses.address()).isEqualTo("first");
  }
}
