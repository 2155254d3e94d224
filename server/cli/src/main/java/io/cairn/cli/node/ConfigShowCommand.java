package io.cairn.cli.node;

import io.cairn.cli.shell.BaseCommand;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Json;
import io.cairn.cli.shell.OutputForm;
import io.cairn.node.access.Security;
import io.cairn.node.config.ConfigException;
import io.cairn.node.config.LoadedConfig;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code cairn config show}. */
@Command(
    name = "show",
    modelTransformer = NodeSettings.class,
    description = {
      "Show each setting, its value, and where the value comes from: flag, environment, file or default.",
      "Accepts and validates the flags of `cairn start`, but starts no node. Also checks the TLS files and the access file, if it can read them."
    },
    footer = {
      "  cairn config show",
      "  cairn config show --config cairn.yaml --listen 0.0.0.0:7400",
      "  cairn config show -o json"
    })
final class ConfigShowCommand extends BaseCommand {

  @Option(
      names = "--config",
      order = 0,
      paramLabel = "<file>",
      description = "The configuration file, YAML. Default: $CAIRN_CONFIG, else none.")
  @Nullable Path config;

  @Option(
      names = {"-o", "--output"},
      order = 80,
      paramLabel = "table|json",
      defaultValue = "table",
      description = "table (default), or json: one object per setting and line.")
  OutputForm form;

  @Override
  public Integer call() {
    LoadedConfig loaded = NodeSettings.load(spec, shell(), config);
    loaded.warnings().forEach(warning -> say("cairn: " + warning));
    try {
      Security.checkFiles(loaded.config());
    } catch (ConfigException unusable) {
      throw CliException.usage(String.join("\ncairn: ", unusable.problems()));
    }
    String row = "%-28s %-24s %s";
    if (form == OutputForm.TABLE) {
      println(row.formatted("setting", "value", "from"));
    }
    for (LoadedConfig.Value value : loaded.values()) {
      println(
          form == OutputForm.TABLE
              ? row.formatted(
                  value.setting().key(),
                  value.value().isEmpty() ? "-" : value.value(),
                  value.source())
              : Json.object(json -> {
                json.name("setting").value(value.setting().key());
                json.name("value").value(value.value());
                json.name("source").value(value.source());
              }));
    }
    return ExitCode.OK;
  }
}
