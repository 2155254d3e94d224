package io.cairn.cli.shell;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.api.StrictUtf8;
import io.cairn.cli.rows.BadRowException;
import io.cairn.cli.rows.Notation;
import io.cairn.cli.rows.TupleKeys;
import java.util.Arrays;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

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

  @Option(
      names = "--tuple",
      order = 83,
      description =
          "Keys are tuples, such as '(\"user\", 7, 0x00ff)', in arguments, files and output. A prefix"
              + " matches whole parts. The three options above then apply to values and other keys.")
  boolean tuple;

  /** Null unless this is part of a command. */
  @Spec(Spec.Target.MIXEE)
  @Nullable CommandSpec command;

  private boolean hasPointedToTuples;

  /** Refuses more than one notation. */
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

  /** Returns the notation of a line or column: escaped as in TSV if no option is given. */
  public Notation lineNotation() {
    return notation() == Notation.PLAIN ? Notation.ESCAPED : notation();
  }

  public boolean hasTuples() {
    return tuple;
  }

  /** True if {@link #parse} reads this argument as a tuple. */
  public boolean isTuple(String argument) {
    return tuple
        && !argument.isEmpty()
        && (notation() == Notation.PLAIN || TupleKeys.isMeant(argument));
  }

  /**
   * Returns the key that an argument stands for.
   *
   * @param what the argument's name, for error messages
   */
  public byte[] parse(String what, String argument) {
    if (!isTuple(argument)) {
      if (notation() == Notation.PLAIN && argument.startsWith("(")) {
        pointToTuples(argument);
      }
      return parseValue(what, argument);
    }
    utf8(what, argument);
    try {
      return TupleKeys.parse(argument).pack();
    } catch (BadRowException e) {
      throw wrong(what, argument, e);
    }
  }

  /** Says once that a key is read as text, if it looks like a tuple. */
  public void pointToTuples(String key) {
    Shell shell = shellOrNull();
    if (!tuple && !hasPointedToTuples && shell != null && TupleKeys.isTuple(key)) {
      hasPointedToTuples = true;
      shell.err().println("cairn: " + key + " is read as text; add --tuple if it is a tuple.");
    }
  }

  /** Like {@link #parse}, for a value, which is never a tuple. */
  public byte[] parseValue(String what, String argument) {
    try {
      return notation().read(utf8(what, argument));
    } catch (BadRowException e) {
      throw wrong(what, argument, e);
    }
  }

  private static CliException wrong(String what, String argument, BadRowException why) {
    return CliException.usage(what + " '" + argument + "': " + why.getMessage() + ".");
  }

  private static byte[] utf8(String what, String argument) {
    // Java replaces bytes that are invalid in the locale's encoding by U+FFFD, so the original is
    // lost.
    byte[] text = argument.indexOf(REPLACEMENT) >= 0 ? null : StrictUtf8.encodeOrNull(argument);
    if (text == null) {
      throw CliException.usage(
          what
              + " is not well-formed UTF-8; give it with --hex or --base64, or set a UTF-8 locale.");
    }
    return text;
  }

  /**
   * Refuses an argument that was probably copied from the output of `keys` or `scan`, where a
   * backslash is written twice. Such an argument matches no key as it is, but does with --escaped.
   *
   * @param argument null if the option is not given
   * @param isThere returns true if a key matches the bytes
   */
  public void refusePrinted(String what, @Nullable String argument, Predicate<byte[]> isThere) {
    if (argument == null || tuple || notation() != Notation.PLAIN || argument.indexOf('\\') < 0) {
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

  /** Returns a value as the output shows it: unchanged if no notation option is given. */
  public byte[] format(byte[] value) {
    return notation().write(value);
  }

  /**
   * Returns a key for a line or column. Without an option, only a terminal gets tuples, because a
   * script may pass the line back with --escaped.
   */
  public byte[] formatOnOneLine(byte[] key) {
    if (tuple) {
      return TupleKeys.write(key, lineNotation()).getBytes(UTF_8);
    }
    Shell shell = shellOrNull();
    return notation() == Notation.PLAIN && shell != null && shell.outputIsTerminal()
        ? TupleKeys.forPeople(key).getBytes(UTF_8)
        : lineNotation().write(key);
  }

  private @Nullable Shell shellOrNull() {
    return command == null ? null : ((CommandWithHelp) command.userObject()).shell();
  }
}
