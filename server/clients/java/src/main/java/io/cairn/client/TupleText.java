package io.cairn.client;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The text form of a {@link Tuple}, such as {@code ("user", 7, 0x00ff)}, and its parser. */
final class TupleText {

  private static final HexFormat HEX = HexFormat.of();

  /** The characters that JSON escapes with a letter, and those letters. */
  private static final String ESCAPED = "\"\\\b\f\n\r\t";

  private static final String LETTERS = "\"\\bfnrt";

  private static final Pattern SPACE = Pattern.compile("\\s*");
  private static final Pattern BYTES = Pattern.compile("0x(\\p{XDigit}*+)(?![\\w.])");
  private static final Pattern INTEGER = Pattern.compile("-?\\d++(?![\\w.])");
  private static final Pattern CODE_UNIT = Pattern.compile("u(\\p{XDigit}{4})");

  private final String text;
  private int position;

  private TupleText(String text) {
    this.text = text;
  }

  static String format(Object[] parts) {
    return Arrays.stream(parts).map(TupleText::formatPart).collect(joining(", ", "(", ")"));
  }

  private static String formatPart(Object part) {
    if (part instanceof String string) {
      return string.codePoints().mapToObj(TupleText::escaped).collect(joining("", "\"", "\""));
    }
    return part instanceof byte[] bytes ? "0x" + HEX.formatHex(bytes) : part.toString();
  }

  private static String escaped(int codePoint) {
    int known = ESCAPED.indexOf(codePoint);
    if (known >= 0) {
      return "\\" + LETTERS.charAt(known);
    }
    String plain = Character.toString(codePoint);
    return switch (Character.getType(codePoint)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          plain.chars().mapToObj(unit -> "\\u" + HEX.toHexDigits((char) unit)).collect(joining());
      default -> plain;
    };
  }

  /** Returns the parts. Spaces between them, and a comma after the last, are optional. */
  static List<Object> parse(String text) {
    return new TupleText(text).tuple();
  }

  private List<Object> tuple() {
    List<Object> parts = new ArrayList<>();
    if (!skips('(')) {
      throw expected("(");
    }
    boolean mayGoOn = true;
    while (!skips(')')) {
      if (!mayGoOn) {
        throw expected("a comma or )");
      }
      parts.add(part());
      mayGoOn = skips(',');
    }
    position = at(SPACE).end();
    if (position < text.length()) {
      throw expected("nothing after the )");
    }
    return parts;
  }

  private Object part() {
    if (skips('"')) {
      return restOfString();
    }
    Matcher bytes = at(BYTES);
    if (bytes.hasMatch()) {
      if (bytes.group(1).length() % 2 != 0) {
        throw expected("two hex digits for each byte");
      }
      position = bytes.end();
      return HEX.parseHex(bytes.group(1));
    }
    Matcher integer = at(INTEGER);
    if (!integer.hasMatch()) {
      throw expected("text in double quotes, an integer, or bytes such as 0x00ff");
    }
    try {
      long number = Long.parseLong(integer.group());
      position = integer.end();
      return number;
    } catch (NumberFormatException _) {
      throw expected("an integer from " + Long.MIN_VALUE + " to " + Long.MAX_VALUE);
    }
  }

  private String restOfString() {
    StringBuilder string = new StringBuilder();
    while (position < text.length()) {
      char each = text.charAt(position++);
      if (each == '"') {
        return string.toString();
      }
      string.append(each == '\\' ? restOfEscape() : each);
    }
    throw expected("a closing double quote");
  }

  private char restOfEscape() {
    Matcher unit = at(CODE_UNIT);
    if (unit.hasMatch()) {
      position = unit.end();
      return (char) HexFormat.fromHexDigits(unit.group(1));
    }
    int known = position < text.length() ? (LETTERS + "/").indexOf(text.charAt(position)) : -1;
    if (known < 0) {
      throw expected("an escape of JSON, such as \\\\, \\n or \\u0000");
    }
    position++;
    return (ESCAPED + "/").charAt(known);
  }

  /** Skips spaces, and then this character if it is the next. */
  private boolean skips(char wanted) {
    position = at(SPACE).end();
    boolean isNext = position < text.length() && text.charAt(position) == wanted;
    position += isNext ? 1 : 0;
    return isNext;
  }

  private Matcher at(Pattern pattern) {
    Matcher matcher = pattern.matcher(text).region(position, text.length());
    var _ = matcher.lookingAt();
    return matcher;
  }

  private IllegalArgumentException expected(String what) {
    return new IllegalArgumentException(
        "That is not a tuple such as (\"user\", 7, 0x00ff): %s, expected %s."
            .formatted(
                position < text.length() ? "at character " + (position + 1) : "at the end", what));
  }
}
