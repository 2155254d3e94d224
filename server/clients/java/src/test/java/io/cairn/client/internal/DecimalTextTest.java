package io.cairn.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DecimalTextTest {

  /** Stored keys have these texts, whatever a later JDK prints. */
  @Test
  void textsNeverChange() {
    for (String text :
        List.of(
            "0.0",
            "-0.0",
            "NaN",
            "-Infinity",
            "100.0",
            "0.001",
            "9.99E-4",
            "9999999.5",
            "1.0E7",
            "2.0E23",
            "1.70074590388775E18",
            "5.684341886080802E-14",
            "4.9E-324",
            "1.7976931348623157E308")) {
      assertThat(DecimalText.of(Double.parseDouble(text))).isEqualTo(text);
    }
  }

  /** Release 0.7 stored the text of Java 25. */
  @Test
  void textsAreThoseOfJava25() {
    for (int exponent = Double.MIN_EXPONENT - 52; exponent <= Double.MAX_EXPONENT; exponent++) {
      double power = Math.scalb(1.0, exponent);
      List.of(power, Math.nextUp(power), Math.nextDown(power)).forEach(DecimalTextTest::check);
    }
    Random random = new Random(1);
    for (int i = 0; i < 10_000; i++) {
      check(Double.longBitsToDouble(random.nextLong()));
      check(Float.intBitsToFloat(random.nextInt()));
      check(Double.parseDouble(random.nextInt(1_000) + "E" + random.nextInt(-30, 30)));
      check(i * Double.MIN_VALUE);
      check(i * Float.MIN_VALUE);
    }
  }

  private static void check(double number) {
    assertThat(DecimalText.of(number)).isEqualTo(Double.toString(number));
    assertThat(DecimalText.of((float) number)).isEqualTo(Float.toString((float) number));
  }
}
