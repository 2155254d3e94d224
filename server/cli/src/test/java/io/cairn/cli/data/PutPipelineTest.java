package io.cairn.cli.data;

import static io.cairn.replication.core.Utf8.bytes;
import static io.cairn.replication.core.Utf8.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.cli.rows.Row;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PutPipelineTest {

  private static final int MAX_ROWS = 100;

  private final List<String> sent = new ArrayList<>();
  private final List<CompletableFuture<Long>> answers = new ArrayList<>();
  private final List<Long> failedLines = new ArrayList<>();
  private boolean onlyTheRow = true;

  private final PutPipeline pipeline =
      new PutPipeline(
          row -> {
            sent.add(text(row.key()) + "=" + text(row.value()));
            CompletableFuture<Long> answer = new CompletableFuture<>();
            answers.add(answer);
            return answer;
          },
          MAX_ROWS,
          1 << 20,
          (line, failure) -> {
            failedLines.add(line);
            return onlyTheRow;
          });

  private void put(String key, int lineNumber) throws InterruptedException {
    Row row = new Row(bytes(key), bytes(Integer.toString(lineNumber)));
    pipeline.put(row, lineNumber);
  }

  @Test
  void ofRowsOfAKeyUnderWayOnlyTheLastIsSent() throws Exception {
    for (int line = 1; line <= MAX_ROWS - 1; line++) {
      put("same", line);
    }
    put("other", MAX_ROWS);
    assertThat(sent).containsExactly("same=1", "other=100");

    answers.get(0).complete(1L);
    assertThat(sent).containsExactly("same=1", "other=100", "same=99");
    assertThat(pipeline.confirmedRows()).isEqualTo(1);
    put("same", 101);

    answers.get(2).complete(2L);
    assertThat(pipeline.confirmedRows()).isEqualTo(99);
    assertThat(sent).last().isEqualTo("same=101");

    answers.get(1).complete(3L);
    answers.get(3).complete(4L);
    pipeline.awaitAnswers();
    assertThat(pipeline.confirmedRows()).isEqualTo(101);
    assertThat(sent).hasSize(4);
  }

  @Test
  void anEarlierRowCountsWhenTheLastOneIsRefused() throws Exception {
    for (int line = 1; line <= 4; line++) {
      put("same", line);
    }

    answers.get(0).complete(1L);
    answers.get(1).completeExceptionally(new IllegalArgumentException("too large"));
    answers.get(2).complete(2L);

    pipeline.awaitAnswers();
    assertThat(sent).containsExactly("same=1", "same=4", "same=3");
    assertThat(failedLines).containsExactly(4L);
    assertThat(pipeline.confirmedRows()).isEqualTo(3);
  }

  @Test
  void whenTheNodeIsGoneNothingElseIsSent() throws Exception {
    onlyTheRow = false;
    for (int line = 1; line <= 4; line++) {
      put("same", line);
    }

    answers.get(0).completeExceptionally(new IllegalStateException("no node"));

    pipeline.awaitAnswers();
    assertThat(sent).containsExactly("same=1");
    assertThat(failedLines).containsExactly(1L);
    assertThat(pipeline.confirmedRows()).isZero();
  }
}
