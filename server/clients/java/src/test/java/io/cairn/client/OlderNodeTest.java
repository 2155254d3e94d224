package io.cairn.client;

import static io.cairn.client.ClientFixture.bytes;
import static io.cairn.client.ConsistencyLevel.SESSION;
import static io.cairn.client.ConsistencyLevel.STRONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.cairn.api.Failure;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.GetRequest;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.Setting;
import io.cairn.v1.SplitShard;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** The client at nodes of earlier releases. Like those, a fake node skips what it does not know. */
@ParameterizedClass
@ValueSource(booleans = {true, false})
class OlderNodeTest extends FakeClusterTest {
  private static final DescribeResponse OF_149962E = DescribeResponse.getDefaultInstance();
  private static final DescribeResponse OF_01994544 =
      DescribeResponse.newBuilder()
          .setLevel(1)
          .addSettings(Setting.newBuilder().setName("read-lease"))
          .build();

  private static final byte[] FIRST_KEY = bytes("k05");
  private static final Duration TTL = Duration.ofSeconds(10);

  @Parameter boolean pipelining;

  @BeforeEach
  void start() throws IOException {
    use(ClientFixture.of(2, 2, 1, pipelining));
  }

  @Test
  void nothingThatTheNodeWouldMisreadIsSent() {
    fixture.nodes.forEach(each -> each.announced = OF_149962E);
    client.put(FIRST_KEY, bytes("first"));
    node.requests.clear();
    fixture.timer.hold = true; // a refusal needs no pause

    assertRefused(() -> client.putIf(FIRST_KEY, FIRST_KEY, Condition.absent()));
    assertRefused(() -> client.putIf(FIRST_KEY, new byte[100_000], Condition.absent()));
    assertRefused(() -> client.deleteIf(FIRST_KEY, Condition.value(FIRST_KEY)));
    assertRefused(() -> client.put(FIRST_KEY, FIRST_KEY, WriteOption.expireAfter(TTL)));
    assertRefused(() -> client.lock(FIRST_KEY, TTL));
    assertRefused(() -> client.keep(FIRST_KEY, FIRST_KEY, TTL));
    assertRefused(() -> client.increment(FIRST_KEY, 1));
    assertRefused(() -> client.setExpiry(FIRST_KEY, TTL));
    assertRefused(() -> client.removeExpiry(FIRST_KEY));
    assertThat(client.extendExpiry(FIRST_KEY, TTL)).as("falls back to a transaction").isTrue();
    assertRefused(() -> client.txn(new Txn().put(FIRST_KEY, FIRST_KEY)));
    assertRefused(() -> client.get(FIRST_KEY, SESSION));
    assertRefused(() -> client.exists(FIRST_KEY, SESSION));
    assertRefused(() -> client.multiGet(List.of(FIRST_KEY), SESSION));
    assertRefused(() -> client.scan(ScanOptions.all().at(SESSION)).hasNext());
    assertRefused(() -> client.keys(ScanOptions.all().at(SESSION)).hasNext());
    assertRefused(() -> client.scan(ScanOptions.all().atOneMoment()).hasNext());
    assertRefused(
        () -> client.keys(ScanOptions.in(KeyRange.prefix(FIRST_KEY)).atOneMoment()).hasNext());
    assertRefused(() -> client.watch(WatchOptions.key(FIRST_KEY)));
    assertRefused(() ->
        client.change(
            ChangeRequest.newBuilder().setSplitShard(SplitShard.getDefaultInstance()).build()));

    assertThat(node.requests)
        .as("only the plain reads with which a lock begins")
        .allMatch(
            sent -> sent instanceof GetRequest get && get.getConsistency() == STRONG.toWire());
    assertThat(client.get(FIRST_KEY)).extracting(VersionedValue::text).isEqualTo("first");
  }

  @Test
  void theReleaseThatAnnouncesNothingButHasSettingsGetsConditions() {
    node.announced = OF_01994544;

    assertThat(client.putIf(FIRST_KEY, FIRST_KEY, Condition.absent()).done()).isTrue();
    assertRefused(() -> client.put(FIRST_KEY, FIRST_KEY, WriteOption.keepExpiry()));
    assertRefused(() -> client.txn(new Txn().put(FIRST_KEY, FIRST_KEY, WriteOption.keepExpiry())));
  }

  @Test
  void sessionReadsAreStrongAfterAnAnswerWithoutPositionsUntilTheUpgrade() {
    node.announced = OF_01994544;
    client.get(FIRST_KEY, SESSION);
    client.multiGet(List.of(fixture.keyIn(0), fixture.keyIn(1)), STRONG);
    client.get(FIRST_KEY, SESSION);
    client.scan(ScanOptions.all().at(SESSION)).forEachRemaining(entry -> {});

    node.announced = OF_01994544.toBuilder().setLevel(2).build();
    fixture.nodes.get(1).announced = node.announced;
    node.faults.add(FakeNode.refuse(Failure.NOT_SERVING)); // so that the client fetches the map
    client.put(FIRST_KEY, FIRST_KEY);
    client.get(FIRST_KEY, SESSION);

    assertThat(node.requests)
        .filteredOn(GetRequest.class::isInstance)
        .extracting("consistency")
        .containsExactly(SESSION.toWire(), STRONG.toWire(), SESSION.toWire());
    assertThat(node.requests)
        .filteredOn(ScanRequest.class::isInstance)
        .extracting("consistency")
        .containsExactly(STRONG.toWire());
  }

  @Test
  void eachNodeIsJudgedByItself() {
    fixture.nodes.get(1).announced = OF_149962E;
    fixture.cluster.lead(1, 1);

    assertThat(client.putIf(fixture.keyIn(0), FIRST_KEY, Condition.absent()).done()).isTrue();
    assertRefused(() -> client.putIf(fixture.keyIn(1), FIRST_KEY, Condition.absent()));
  }

  @Test
  void aNodeIsAskedOnceForEachConnection() {
    FakeNode other = fixture.nodes.get(1);
    fixture.cluster.lead(1, 1);
    client.put(fixture.keyIn(1), FIRST_KEY);
    assertThat(other.describeCalls).isZero();

    for (int i = 0; i < 3; i++) {
      client.putIf(fixture.keyIn(1), FIRST_KEY, Condition.absent());
    }

    assertThat(other.describeCalls).isOne();
  }

  @Test
  void aRollbackIsNoticedThoughNoCallHasFailed() {
    byte[] tooLargeForTheStream = new byte[100_000];
    client.putIf(FIRST_KEY, tooLargeForTheStream, Condition.absent());

    node.announced = OF_149962E;
    Objects.requireNonNull(fixture.channels.get(node.address)).enterIdle();

    assertRefused(() -> client.putIf(FIRST_KEY, tooLargeForTheStream, Condition.absent()));
    assertRefused(() -> client.putIf(FIRST_KEY, FIRST_KEY, Condition.absent())); // opens a stream
    assertRefused(() -> client.putIf(FIRST_KEY, FIRST_KEY, Condition.absent()));
    assertThat(node.applied).isOne();
  }

  @Test
  void aRollbackBehindAProxyIsNoticedWhenACallBreaks() {
    client.putIf(FIRST_KEY, FIRST_KEY, Condition.absent());
    node.announced = OF_149962E;
    node.faults.add(FakeNode.breakBefore());

    client.get(
        FIRST_KEY, ConsistencyLevel.EVENTUAL); // continues at the other node, without a new map

    assertRefused(() -> client.putIf(FIRST_KEY, FIRST_KEY, Condition.absent()));
  }

  @Test
  void anUpgradeIsNoticed() {
    node.announced = OF_149962E;
    assertRefused(() -> client.putIf(FIRST_KEY, FIRST_KEY, Condition.absent()));

    node.announced = OF_01994544;
    Objects.requireNonNull(fixture.channels.get(node.address)).enterIdle();

    assertThat(client.putIf(FIRST_KEY, FIRST_KEY, Condition.absent()).done()).isTrue();
  }

  @Test
  void hashedShardsGetTheirKeysAndTheirOwnOffsets() {
    FakeNode other = fixture.nodes.get(1);
    fixture.cluster.isHashed = true;
    fixture.cluster.lead(1, 1);
    other.offset = 5_000;

    for (int i = 0; i < 20; i++) {
      client.put(bytes("key" + i), FIRST_KEY);
    }

    assertThat(node.requests.size() + other.requests.size()).as("no redirection").isEqualTo(20);
    assertThat(node.writeIds).isNotEmpty().allMatch(id -> id.getSeenOffset() < 5_000);
    assertThat(other.writeIds).last().matches(id -> id.getSeenOffset() > 5_000);
    assertRefused(() -> client.clear(KeyRange.all(), STRONG));
    assertRefused(() -> client.scan(ScanOptions.all()).hasNext());
  }

  private static void assertRefused(ThrowingCallable call) {
    assertThatExceptionOfType(CairnException.class)
        .isThrownBy(call)
        .withMessageContaining("needs a newer node")
        .matches(refusal -> refusal.reason() == Failure.UNIMPLEMENTED && !refusal.outcomeUnknown());
  }
}
