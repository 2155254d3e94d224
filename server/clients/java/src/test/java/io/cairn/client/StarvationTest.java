package io.cairn.client;

import static io.cairn.client.ClientFixture.bytes;
import static io.cairn.client.ConsistencyLevel.EVENTUAL;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.Failure;
import io.cairn.client.internal.Uploads;
import io.cairn.v1.GetRequest;
import io.cairn.v1.PipelineLimits;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Writes that fail or wait must not hold up the reads that any replica answers. */
class StarvationTest {
  private static final byte[] KEY = bytes("key");

  @Test
  void theSearchForALeaderDoesNotTakeReadsToOtherNodes() throws IOException {
    try (ClientFixture fixture = ClientFixture.of(3, true)) {
      fixture.node().faults.add(FakeNode.refuse(Failure.NOT_SERVING));
      fixture.client.put(KEY, KEY);

      fixture.client.get(KEY, EVENTUAL);

      assertThat(fixture.node().requests).last().isInstanceOf(GetRequest.class);
    }
  }

  @Test
  void readsPassAStreamThatIsFullOfWrites() throws IOException {
    try (ClientFixture fixture = ClientFixture.of(1, true)) {
      fixture.node().limits =
          PipelineLimits.newBuilder().setMaxUnansweredBytes(1).setMaxMessageBytes(1 << 20).build();
      leaveUnanswered(fixture, 1, KEY);

      assertThat(fixture.client.async().get(KEY, EVENTUAL)).isCompleted();
    }
  }

  @Test
  void aLargeReadPassesLargeWrites() throws IOException {
    try (ClientFixture fixture = ClientFixture.of(1, false)) {
      leaveUnanswered(fixture, 2, new byte[(int) Uploads.FIRST_WINDOW_BYTES / 2]);

      assertThat(fixture.client.async().get(new byte[2 * Uploads.SMALL_BYTES], EVENTUAL))
          .isCompleted();
    }
  }

  @Test
  void writesDoNotUseUpTheOutstandingCallsOfReads() throws IOException {
    try (ClientFixture fixture = new ClientFixture(1, ClientFixture.options(30, 2, false))) {
      leaveUnanswered(fixture, 2, KEY);
      AsyncCairnClient async = fixture.client.async();

      for (int i = 0; i < 3; i++) { // more than the limit, so each must have returned its place
        assertThat(async.get(KEY, EVENTUAL)).isCompleted();
        assertThat(async.multiGet(List.of(KEY), EVENTUAL)).isCompleted();
        assertThat(async.scan(ScanOptions.all().at(EVENTUAL), entry -> {}).join()).isZero();
      }
      assertThat(async.put(KEY, KEY)).isCompletedExceptionally();
    }
  }

  private static void leaveUnanswered(ClientFixture fixture, int puts, byte[] value) {
    fixture.node().faults.addAll(Collections.nCopies(puts, fixture.node().silence()));
    for (int i = 0; i < puts; i++) {
      CompletableFuture<Long> put = fixture.client.async().put(KEY, value);
      assertThat(put).isNotDone();
    }
    assertThat(fixture.node().unanswered).hasSize(puts);
  }
}
