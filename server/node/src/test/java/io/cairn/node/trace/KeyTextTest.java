package io.cairn.node.trace;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class KeyTextTest {

  @Test
  void noKeyCanForgeALineOrEndItsQuotes() {
    ByteString key = ByteString.copyFromUtf8("a\n2027 INFO \"forged\"\033" + "é".repeat(50));
    assertThat(new KeyText(32).of(key))
        .isEqualTo("\"a\\x0a2027 INFO \\\"forged\\\"\\x1bééééé\"...");
    assertThat(KeyText.MASKED.of(ByteString.copyFromUtf8("a/\n\""))).isEqualTo("\"a/\\x0a\\\"\"");
  }
}
