package io.cairn.cli.shell;

import io.cairn.api.StrictUtf8;
import io.cairn.cli.rows.BadRowException;
import io.cairn.cli.rows.Notation;
import java.util.Arrays;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for the notation of keys and values in arguments, files and output. */
public final class BytesOption {

  private static final char REPLACEMENT = '\uFFFD';

  @Option(
      names = "--hex",
      order = 81,
      description = "Keys and values are hex digits, in arguments, files and output.")
  boolean hex;

  @Option(
      names = "--base64",
      order = 82,
      description = "Keys and values are base64, in arguments, files and output.")
  boolean base64;

  @Option(
      names = "--escaped",
      order = 83,
      description =
          "Keys and values are written as `keys` and `scan` print them: \\t, \\n, \\\\ and \\xNN"
              + " mean tab, line feed, backslash and any byte.")
  boolean escaped;

  /** Refuses more than one of these options. */
  public void check() {
    if (Stream.of(hex, base64, escaped).filter(given -> given).count() > 1) {
      throw CliException.usage("Give only one of --hex, --base64 and --escaped.");
    }
  }

  public Notation notation() {
    if (hex) {
      return Notation.HEX;
    }
    if (base64) {
      return Notation.BASE64;
    }
    return escaped ? Notation.ESCAPED : Notation.PLAIN;
  }

  /**
   * Returns the bytes that an argument stands for.
   *
   * @param what the argument's name, for error messages
   */
  public byte[] parse(String what, String argument) {
    // Java replaces bytes that are invalid in the locale's encoding by U+FFFD, so the original is
    // lost.
    byte[] text = argument.indexOf(REPLACEMENT) >= 0 ? null : StrictUtf8.encodeOrNull(argument);
    if (text == null) {
      throw CliException.usage(
          what
              + " is not well-formed UTF-8; give it with --hex or --base64, or set a UTF-8 locale.");
    }
    try {
      return notation().read(text);
    } catch (BadRowException e) {
      throw CliException.usage(what + " '" + argument + "': " + e.getMessage() + ".");
    }
  }

  /**
   * Refuses an argument that was probably copied from the output of `keys` or `scan`, where a
   * backslash is written twice. Such an argument matches no key as it is, but does with --escaped.
   *
   * @param argument null if the option is not given
   * @param isThere returns true if a key matches the bytes
   */
  public void refusePrinted(String what, @Nullable String argument, Predicate<byte[]> isThere) {
    if (argument == null || notation() != Notation.PLAIN || argument.indexOf('\\') < 0) {
      return;
    }
    byte[] asGiven = parse(what, argument);
    byte[] asPrinted;
    try {
      asPrinted = Notation.ESCAPED.read(asGiven);
    } catch (BadRowException notPrinted) {
      return;
    }
    if (!Arrays.equals(asGiven, asPrinted) && !isThere.test(asGiven) && isThere.test(asPrinted)) {
      String escapedArgument = Notation.ESCAPED.text(asGiven);
      throw CliException.usage(
          ("There is no key '%s', but one that is printed like this. Add --escaped to use that one."
                  + " For a key with exactly these backslashes, use --escaped '%s'.")
              .formatted(argument, escapedArgument));
    }
  }

  /** Returns the bytes as the output shows them: unchanged if no notation option is given. */
  public byte[] format(byte[] bytes) {
    return notation().write(bytes);
  }

  /** Returns the bytes for a line or column: escaped as in TSV if no notation option is given. */
  public byte[] formatOnOneLine(byte[] bytes) {
    return (notation() == Notation.PLAIN ? Notation.ESCAPED : notation()).write(bytes);
  }
}
