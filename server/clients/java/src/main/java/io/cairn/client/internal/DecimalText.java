package io.cairn.client.internal;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.List;
import java.util.function.Predicate;

/**
 * The text of a floating-point number in a stored key: the shortest decimal that parses back to the
 * number, laid out as in {@code 0.25} and {@code 1.7E18}. Java 25 prints the same, but stored keys
 * cannot follow the JDK, whose text has changed before. Internal.
 */
public final class DecimalText {

  /** The fewest digits that are printed, and so the fewest among which the closest is chosen. */
  private static final int MIN_DIGITS = 2;

  /** Any decimal of this many digits survives the trip through a normal double. */
  private static final int EXACT_DOUBLE_DIGITS = 15;

  /**
   * The rounding modes to try. Below a power of two the gap is half as wide, so the closest decimal
   * may fall outside it.
   */
  private static final List<RoundingMode> ROUNDINGS =
      List.of(RoundingMode.HALF_EVEN, RoundingMode.UP);

  private DecimalText() {}

  public static String of(double number) {
    double size = Math.abs(number);
    int digits = size < Double.MIN_NORMAL ? MIN_DIGITS : EXACT_DOUBLE_DIGITS;
    return text(number, digits, decimal -> decimal.doubleValue() == size);
  }

  public static String of(float number) {
    return text(number, MIN_DIGITS, decimal -> decimal.floatValue() == Math.abs(number));
  }

  private static String text(double number, int minDigits, Predicate<BigDecimal> parsesBack) {
    if (Double.isNaN(number)) {
      return "NaN";
    }
    String sign = Math.copySign(1, number) < 0 ? "-" : "";
    if (Double.isInfinite(number)) {
      return sign + "Infinity";
    }
    BigDecimal exact = new BigDecimal(Math.abs(number));
    for (int digits = minDigits; ; digits++) {
      for (RoundingMode rounding : ROUNDINGS) {
        BigDecimal decimal = exact.round(new MathContext(digits, rounding));
        if (parsesBack.test(decimal)) {
          return sign + layout(decimal.stripTrailingZeros());
        }
      }
    }
  }

  private static String layout(BigDecimal decimal) {
    int exponent = decimal.precision() - decimal.scale() - 1;
    return exponent >= -3 && exponent < 7
        ? withFraction(decimal)
        : withFraction(decimal.scaleByPowerOfTen(-exponent)) + "E" + exponent;
  }

  private static String withFraction(BigDecimal decimal) {
    return decimal.setScale(Math.max(1, decimal.scale())).toPlainString();
  }
}
