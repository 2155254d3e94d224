package io.cairn.replication.core.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.replica.CommitMark;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicaHistoryTest {

  /** The marked record is of epoch 3, and ends at offset 60. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          3:60,4:90      | false
          0:10,2:10,3:70 | false
          3:59,4:90      | true
          2:50,4:90      | true
          2:70,4:90      | true
          4:90,5:99      | false
          4:59           | true
          0:10           | false
          """)
  void aRecordIsLackingOnlyIfTheHistoryProvesIt(String history, boolean lacks) {
    assertThat(ReplicaHistory.parse(history).lacks(new CommitMark(3, 60))).isEqualTo(lacks);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0:10,1:10:7,3:20:8 | 3:25,4:90:9 | 0:10,1:10:7,3:25:8,4:90:9
          1:10,3:20,4:22:7   | 3:25,5:90   | 1:10,3:25,5:90
          1:10,3:20          | 4:80,5:90   | 4:80,5:90
          """)
  void aTrimmedLogContinuesTheSavedHistoryIfThatHasItsFirstEpoch(
      String saved, String logged, String whole) {
    ReplicaHistory history = ReplicaHistory.parse(saved).continuedBy(ReplicaHistory.parse(logged));

    assertThat(history.toText()).isEqualTo(whole);
    assertThat(ReplicaHistory.of(history.starts(), history.lastEpoch(), 90).epochEnds())
        .isEqualTo(history.epochEnds());
  }
}
