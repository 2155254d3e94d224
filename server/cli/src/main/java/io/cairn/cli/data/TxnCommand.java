package io.cairn.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.cli.rows.BadRowException;
import io.cairn.cli.rows.LineReader;
import io.cairn.cli.rows.RowInput;
import io.cairn.cli.rows.RowLimit;
import io.cairn.cli.rows.TupleKeys;
import io.cairn.cli.rows.WrongFileException;
import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Json;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.client.Condition;
import io.cairn.client.KeyRange;
import io.cairn.client.Tuple;
import io.cairn.client.Txn;
import io.cairn.client.TxnResult;
import io.cairn.client.VersionedValue;
import io.cairn.client.WriteOption;
import io.cairn.v1.Limits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code cairn txn}. */
@Command(
    name = "txn",
    description = {
      "Run an atomic transaction, read from stdin with one statement per line.",
      "  if KEY absent | present | version N | value VALUE",
      "  clear PREFIX | clear-all",
      "  put KEY VALUE",
      "  delete KEY",
      "  increment KEY [N]",
      "  get KEY",
      "If any `if` condition fails, nothing is written and the exit code is 1. A `get`"
          + " returns the value from before the writes.",
      "Keys and values are as `keys` and `scan` print them; a space in a key is \\x20,"
          + " except in a tuple."
    },
    footer = {
      "  printf 'if stock version 7\\nput stock 3\\nput order/7 book\\n' | cairn txn",
      "  echo 'increment (\"stock\", 7) -1' | cairn txn --tuple",
      "  cairn txn < moves.txt"
    })
public final class TxnCommand extends ClientCommand {
  /** A node accepts this many checks, gets and writes for each key of limits.max-keys. */
  private static final int STATEMENTS_PER_KEY = 4;

  /** A statement whose key is a tuple, which may have spaces: its verb, key and rest. */
  private static final Pattern WITH_TUPLE =
      Pattern.compile("(?s)(\\S++) (\\((?:[^\")]++|\"(?:[^\"\\\\]++|\\\\.)*+\")*+\\))(?: (.*))?");

  @Mixin BytesOption notation;
  @Mixin TtlOption ttl;
  @Mixin DataFormat format;

  private final Txn txn = new Txn();
  private final List<byte[]> gets = new ArrayList<>();

  /** The input line of each condition, to quote when that condition does not hold. */
  private final List<String> conditions = new ArrayList<>();

  private long statements;

  /** The size of the keys and values so far. */
  private long dataBytes;

  @Override
  protected void checkArguments() {
    notation.check();
  }

  private void readInput(Limits limits) {
    try {
      addAll(new LineReader(RowInput.open(shell().in(), null), RowLimit.maxBytes(limits)), limits);
    } catch (WrongFileException wrong) {
      throw CliException.usage("stdin " + wrong.getMessage());
    } catch (IOException failed) {
      throw CliException.failed("stdin cannot be read: " + failed.getMessage(), failed);
    }
  }

  private void addAll(LineReader lines, Limits limits) throws IOException {
    try {
      for (String line = lines.nextOrNull(); line != null; line = lines.nextOrNull()) {
        add(line);
        checkSize(limits);
      }
    } catch (BadRowException bad) {
      throw CliException.usage("Line " + lines.number() + ": " + bad.getMessage() + ".");
    }
  }

  private void checkSize(Limits limits) {
    long maxStatements = (long) STATEMENTS_PER_KEY * limits.getMaxKeysPerRequest();
    if (statements > maxStatements) {
      throw CliException.failed(
          "The transaction has more than %s, four times limits.max-keys; nothing was written."
              .formatted(Units.count(maxStatements, "statement")));
    }
    if (dataBytes > limits.getMaxMessageBytes()) {
      throw CliException.failed(
          "The transaction is larger than limits.max-message (%s); nothing was written."
              .formatted(Units.bytes(limits.getMaxMessageBytes())));
    }
  }

  private void add(String text) throws BadRowException {
    String[] words = words(text.stripTrailing());
    if (words[0].isEmpty() && words.length == 1) {
      return;
    }
    statements++;
    if (words[0].equals("clear-all") && words.length == 1) {
      txn.clear(KeyRange.all());
      return;
    }
    String rest = words.length == 3 ? words[2] : null;
    byte[] key = key(words.length > 1 ? words[1] : "");
    // An empty variable in a script must not select every key.
    if (key.length == 0 && words[0].equals("clear")) {
      throw new BadRowException(
          "'clear' is not followed by a prefix; 'clear-all' deletes every key");
    }
    if (key.length == 0) {
      throw new BadRowException(
          "'" + BadRowException.excerpt(words[0]) + "' is not followed by a key");
    }
    WriteOption[] options = ttl.with();
    switch (words[0]) {
      case "if" -> {
        txn.check(key, condition(rest));
        conditions.add(BadRowException.excerpt(text.strip()));
      }
      case "put" -> {
        // The value may end with spaces.
        int value = words[0].length() + words[1].length() + 2;
        txn.put(key, bytes(text.length() < value ? "" : text.substring(value)), options);
      }
      case "delete" -> txn.delete(alone(key, rest));
      case "increment" -> txn.increment(key, rest == null ? 1 : number(rest), options);
      case "clear" -> {
        byte[] prefix = alone(key, rest);
        txn.clear(isTuple(words[1]) ? Tuple.unpack(prefix).range() : KeyRange.prefix(prefix));
      }
      case "clear-all" -> throw new BadRowException("'clear-all' takes no prefix; 'clear' does");
      case "get" -> {
        txn.get(alone(key, rest));
        gets.add(key);
      }
      default ->
          throw new BadRowException(
              "'"
                  + BadRowException.excerpt(words[0])
                  + "' is none of if, clear, put, delete, increment, get");
    }
  }

  /** Returns up to three words: the verb, the key, and the rest. */
  private String[] words(String statement) {
    Matcher tuple = WITH_TUPLE.matcher(statement);
    if (tuple.matches()) {
      if (notation.hasTuples()) {
        return Stream.of(tuple.group(1), tuple.group(2), tuple.group(3))
            .filter(Objects::nonNull)
            .toArray(String[]::new);
      }
      notation.pointToTuples(tuple.group(2));
    }
    return statement.split(" ", 3);
  }

  private boolean isTuple(String key) {
    return notation.hasTuples() && TupleKeys.isMeant(key);
  }

  private byte[] key(String text) throws BadRowException {
    if (!isTuple(text)) {
      return bytes(text);
    }
    byte[] key = TupleKeys.parse(text).pack();
    dataBytes += key.length;
    return key;
  }

  private static byte[] alone(byte[] key, @Nullable String rest) throws BadRowException {
    if (rest != null) {
      throw new BadRowException(
          "'"
              + BadRowException.excerpt(rest)
              + "' is unexpected here; a space in a key is written \\x20");
    }
    return key;
  }

  private Condition condition(@Nullable String text) throws BadRowException {
    String[] words = (text == null ? "" : text).split(" ", 2);
    if (words.length == 1 && words[0].equals("absent")) {
      return Condition.absent();
    }
    if (words.length == 1 && words[0].equals("present")) {
      return Condition.present();
    }
    if (words.length == 2 && words[0].equals("version")) {
      return Condition.version(number(words[1]));
    }
    if (words[0].equals("value")) {
      return Condition.value(bytes(words.length == 2 ? words[1] : ""));
    }
    throw new BadRowException(
        "the key is not followed by absent, present, version N or value VALUE");
  }

  private byte[] bytes(String text) throws BadRowException {
    byte[] bytes = notation.lineNotation().read(text.getBytes(UTF_8));
    dataBytes += bytes.length;
    return bytes;
  }

  private static long number(String text) throws BadRowException {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new BadRowException("'" + BadRowException.excerpt(text) + "' is not a whole number");
    }
  }

  @Override
  protected int run(CairnClient client) {
    readInput(client.describe().getLimits());
    TxnResult result = client.txn(txn);
    for (int i = 0; i < result.found().size(); i++) {
      print(gets.get(i), result.found().get(i));
    }
    if (result.done()) {
      return ExitCode.OK;
    }
    shell().out().flush();
    say("Nothing is written: " + why(result));
    return ExitCode.FAILED;
  }

  private void print(byte[] key, @Nullable VersionedValue value) {
    if (value == null) {
      return;
    }
    if (format.isJson()) {
      println(Json.entry(key, value, notation));
    } else {
      shell().out().write(notation.formatOnOneLine(key));
      shell().out().write('\t');
      shell().out().write(notation.lineNotation().write(value.value()));
      shell().out().write('\n');
    }
  }

  private String why(TxnResult result) {
    int failed = result.failedCheck();
    if (failed == 0) {
      return "a condition does not hold.";
    }
    VersionedValue found = result.checked().isEmpty() ? null : result.checked().get(failed - 1);
    return "'"
        + conditions.get(failed - 1)
        + "' does not hold"
        + (result.checked().isEmpty()
            ? "."
            : found == null
                ? ": the key does not exist."
                : ": the key has version " + found.version() + ".");
  }
}
