package io.cairn.timing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.rig.load.Answer;
import io.cairn.rig.load.ConfirmedKeys;
import io.cairn.rig.load.Operations;
import io.cairn.rig.load.Timeline;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LanesTest {
  private static final Operations GONE =
      (number, answer) -> {
        throw new IllegalStateException("gone");
      };

  @Test
  void asManyAreUnderWayAsThereAreLanes() {
    List<Answer> underWay = new ArrayList<>();
    Lanes lanes = new Lanes(4, number -> true, (number, answer) -> underWay.add(answer));
    Timeline result = lanes.measure();
    lanes.start();
    assertThat(underWay).hasSize(4);
    underWay.get(2).succeeded();
    assertThat(underWay).hasSize(5);
    underWay.get(0).failed(new IllegalStateException("refused"));
    assertThat(underWay).hasSize(6);
    assertThat(lanes.failures()).isEqualTo(1);
    assertThat(lanes.firstFailureOrNull()).hasMessage("refused");
    assertThat(result.latencies().count()).isEqualTo(1);
  }

  @Test
  void answersThatComeAtOnceDoNotRecurse() throws Exception {
    Timeline result =
        Lanes.runWhile(1, number -> number < 1_000_000, (number, answer) -> answer.succeeded());
    assertThat(result.answered()).isEqualTo(1_000_000);
  }

  @Test
  void aServerThatIsGoneEndsThem() throws Exception {
    assertThat(Lanes.runWhile(2, number -> true, GONE).failed()).isEqualTo(200);
  }

  @Test
  void aCountedRunAllowsNoFailure() {
    assertThatThrownBy(() -> Lanes.run(2, 10, GONE)).hasRootCauseMessage("gone");
  }

  @Test
  void theLedgerKeepsTheConfirmedKeysOfSeveralRuns() throws Exception {
    ConfirmedKeys keys = new ConfirmedKeys();
    Operations puts =
        keys.puts(key ->
            key % 2 == 0
                ? CompletableFuture.completedFuture(key)
                : CompletableFuture.failedFuture(new IOException("key " + key)));
    Lanes.runWhile(1, number -> number < 400, puts);
    Lanes.runWhile(1, number -> number < 400, puts);
    assertThat(keys.numbers().stream()).hasSize(400).allMatch(key -> key % 2 == 0);
    assertThat(keys.failed()).isEqualTo(400);
  }
}
