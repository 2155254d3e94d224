package io.cairn.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.config.Setting.Kind;
import org.junit.jupiter.api.Test;

class ValuesTest {
  @Test
  void daysAreReadAndPrintedAsHours() {
    assertThat(Values.format(Kind.DURATION, Values.parse(Kind.DURATION, "7d"))).isEqualTo("168h");
  }
}
