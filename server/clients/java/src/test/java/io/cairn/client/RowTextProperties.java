package io.cairn.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.api.Failure;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class RowTextProperties {

  /** The text is any sequence of UTF-16 code units, including unpaired surrogates. */
  @Property
  void textSurvivesOrIsRefused(@ForAll String text) {
    boolean wellFormed = StandardCharsets.UTF_16.newEncoder().canEncode(text);
    if (wellFormed) {
      assertThat(RowText.decode("value", RowText.encode("value", text))).isEqualTo(text);
    } else {
      assertThatThrownBy(() -> RowText.encode("value", text))
          .isInstanceOf(InvalidRequestException.class);
    }
  }

  @Property
  void bytesSurviveOrAreRefused(@ForAll byte[] bytes) {
    try {
      assertThat(RowText.encode("key", RowText.decode("key", bytes))).isEqualTo(bytes);
    } catch (InvalidRequestException e) {
      assertThat(e.reason()).isEqualTo(Failure.NOT_TEXT);
      assertThat(new String(bytes, StandardCharsets.UTF_8).getBytes(StandardCharsets.UTF_8))
          .matches(there -> !Arrays.equals(there, bytes));
    }
  }

  @Example
  void halfAPairIsRefusedAndAReplacementCharacterIsNot() {
    for (String half : new String[] {"a\uD83D", "\uDE00", "\uD83Dx", "\uDE00\uD83D"}) {
      assertThatThrownBy(() -> RowText.encode("key", half))
          .hasMessageStartingWith("The key has half a surrogate pair at position ");
    }
    assertThat(RowText.decode("key", RowText.encode("key", "\uFFFD\uD83D\uDE00")))
        .isEqualTo("\uFFFD\uD83D\uDE00");
    assertThatThrownBy(() -> RowText.decode("value", new byte[] {(byte) 0xFF, 1}))
        .hasMessage("The store holds a value that is not UTF-8 text: read it as bytes.");
    assertThatThrownBy(new VersionedValue(new byte[] {(byte) 0xFF}, 1, 0)::text)
        .isInstanceOf(InvalidRequestException.class);
  }
}
