package io.cairn.replication.core.record;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class OperationCursorTest {
  @Test
  void keepsNoRecordThatItHasReadToTheEnd() {
    byte[] put =
        Operation.put(Key.of(new byte[1]), Key.of(new byte[1 << 20]), Operation.NO_CLIENT, 0);
    OperationCursor cursor =
        new OperationCursor().wrap(LogRecord.of(LogRecord.Type.DATA, 1, 0, 0, 5, List.of(put)));
    assertThat(cursor.next()).isTrue();
    assertThat(cursor.next()).isFalse();
    assertThat(cursor.array().length).isZero();
  }
}
