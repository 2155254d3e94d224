package io.cairn.cli.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the cells that a spreadsheet would evaluate as formulas, and escapes them. */
final class Formulas {
  /**
   * The second part matters to a spreadsheet that divides the row at another delimiter. East Asian
   * ones also compute after a full-width sign.
   */
  private static final Pattern START = Pattern.compile("(^[\\s\"]*+|[,;]\"*+(?==))([-+=@－＋＝＠])");

  private static final Pattern NUMBER = Pattern.compile("[-+][\\d.,]*+([eE][-+]?\\d++)?");

  /** The backslash is doubled for a replacement string. */
  private static final HexFormat ESCAPES = HexFormat.of().withPrefix("\\\\x");

  private Formulas() {}

  static boolean isFormula(String cell) {
    // Most cells need no search.
    Matcher start = START.matcher(cell);
    return (cell.indexOf('=') < 0 ? start.lookingAt() : start.find())
        && !NUMBER.matcher(cell).matches();
  }

  /** Escapes the signs that begin a formula, in a cell in {@link Notation#ESCAPED}. */
  static String escape(String cell) {
    return isFormula(cell)
        ? START
            .matcher(cell)
            .replaceAll(start -> "$1" + ESCAPES.formatHex(start.group(2).getBytes(UTF_8)))
        : cell;
  }
}
