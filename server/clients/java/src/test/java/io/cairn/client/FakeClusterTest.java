package io.cairn.client;

import static io.cairn.client.ClientFixture.bytes;

import io.cairn.v1.WriteId;
import org.junit.jupiter.api.AfterEach;

/** The base of tests of a client on a {@link ClientFixture}, which is closed after each test. */
@SuppressWarnings("NullAway.Init")
abstract class FakeClusterTest {
  static final byte[] KEY = bytes("key");
  static final byte[] VALUE = bytes("value");

  ClientFixture fixture;
  FakeCluster cluster;
  CairnClient client;

  /** The first node. */
  FakeNode node;

  void use(ClientFixture made) {
    fixture = made;
    cluster = made.cluster;
    client = made.client;
    node = made.node();
  }

  @AfterEach
  void closeFixture() {
    if (fixture != null) {
      fixture.close();
    }
  }

  FakeNode node(int number) {
    return fixture.nodes.get(number);
  }

  static WriteId id(long sequence, long seenOffset, int attempt) {
    return WriteId.newBuilder()
        .setClientId(ClientFixture.CLIENT_ID)
        .setSequence(sequence)
        .setSeenOffset(seenOffset)
        .setAttempt(attempt)
        .build();
  }
}
