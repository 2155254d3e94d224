package io.cairn.cli.data;

import io.cairn.api.Printable;
import io.cairn.api.StrictUtf8;
import io.cairn.cli.rows.Notation;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Json;
import io.cairn.cli.shell.ReadLevelOption;
import io.cairn.client.CairnClient;
import io.cairn.client.VersionedValue;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code cairn get}. */
@Command(
    name = "get",
    description = {
      "Print the value of a key, followed by a newline.",
      "Exit code 1 if there is no such key."
    },
    footer = {
      "  cairn get greeting",
      "  cairn get --raw photo > photo.jpg         the bytes and nothing else",
      "  cairn get -o json greeting                with the version and time of the last change",
      "  cairn get --hex 00ff                      a key that is not text",
      "  cairn get --tuple '(\"user\", 7)'           a key of several parts",
      "  cairn get --max-staleness 2s greeting     from any replica, at most this old"
    })
public final class GetCommand extends KeyCommand {

  @Option(
      names = "--raw",
      order = 1,
      description = "Print the bytes unchanged, also to a terminal, and no line feed.")
  boolean raw;

  @Mixin ReadLevelOption consistency;

  @Override
  protected void checkArguments() {
    super.checkArguments();
    consistency.check();
  }

  @Override
  protected Duration maxStaleness() {
    return consistency.maxStaleness();
  }

  @Override
  protected int run(CairnClient client) {
    byte[] keyBytes = keyBytes(client, consistency.level());
    @Nullable VersionedValue value = client.get(keyBytes, consistency.level());
    if (value == null) {
      say("cairn: there is no key '" + Printable.line(key) + "'.");
      return ExitCode.FAILED;
    }
    if (format.isJson()) {
      println(Json.entry(keyBytes, value, notation));
      return ExitCode.OK;
    }
    byte[] shown = notation.format(value.value());
    if (raw || !shell().outputIsTerminal()) {
      shell().out().write(shown);
    } else {
      printForPeople(shown);
    }
    if (!raw) {
      shell().out().write('\n');
    }
    return ExitCode.OK;
  }

  private void printForPeople(byte[] value) {
    String text = StrictUtf8.decodeOrNull(value);
    if (text == null) {
      shell().out().write(Notation.ESCAPED.write(value));
    } else {
      shell().out().print(text);
    }
  }
}
