package io.cairn.client;

import static io.cairn.client.ClientFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.cairn.api.Capability;
import io.cairn.api.Failure;
import io.cairn.v1.DescribeResponse;
import java.io.IOException;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The client refuses a node that would skip parts of its requests. */
class OlderNodeTest extends FakeClusterTest {
  private static final byte[] FIRST_KEY = bytes("k05");

  @BeforeEach
  void start() throws IOException {
    use(ClientFixture.of(2, 2, 1, true));
  }

  /** Releases 0.1 and 0.2 announce nothing, 0.3 ten capabilities, and 0.4 twelve. */
  @ParameterizedTest
  @ValueSource(ints = {0, 10, 12})
  void aNodeBeforeRelease05GetsNoRequestUntilItIsUpgraded(int capabilities) {
    announce(Capability.names().subList(0, capabilities));

    fixture.timer.hold = true; // the timer of a watch runs for ever
    assertRefused(() -> client.watch(WatchOptions.key(FIRST_KEY)));
    fixture.timer.hold = false;
    assertRefused(() -> client.describe());
    assertRefused(() -> client.get(FIRST_KEY));
    assertRefused(() -> client.putIf(FIRST_KEY, FIRST_KEY, Condition.absent()));
    assertRefused(() -> client.clear());
    assertRefused(() -> client.scan(ScanOptions.all()).hasNext());
    assertThat(node.requests).isEmpty();

    announce(Capability.names());
    assertThat(client.putIf(FIRST_KEY, FIRST_KEY, Condition.absent()).done()).isTrue();
  }

  @Test
  void aNodeOfRelease07GetsNoBoundsToIgnore() {
    announce(Capability.names().subList(0, Capability.names().indexOf("PAGES")));
    client.put(FIRST_KEY, FIRST_KEY); // opens the stream
    node.requests.clear();

    assertThatExceptionOfType(CairnException.class)
        .isThrownBy(() -> client.tryIncrement(FIRST_KEY, 1, Bounds.atMost(5)))
        .withMessageContaining("lacks PAGES")
        .matches(refusal -> refusal.reason() == Failure.UNIMPLEMENTED && !refusal.outcomeUnknown());
    assertThat(node.requests).isEmpty();
  }

  private void announce(List<String> capabilities) {
    DescribeResponse announced =
        DescribeResponse.newBuilder().addAllCapabilities(capabilities).build();
    fixture.nodes.forEach(each -> each.announced = announced);
  }

  private static void assertRefused(ThrowingCallable call) {
    assertThatExceptionOfType(CairnException.class)
        .isThrownBy(call)
        .withMessageContaining("is older than Cairn 0.5: upgrade the cluster")
        .matches(refusal -> refusal.reason() == Failure.UNIMPLEMENTED && !refusal.outcomeUnknown());
  }
}
